// Package pods implements the Kubernetes faults: evicting or deleting pods, draining or losing
// machines, and pausing the operator. A machine is what Kubernetes calls a node.
package pods

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// Kubernetes is what these faults need of a cluster.
type Kubernetes interface {
	// Pod returns the pod of a node, or the zero Pod if it has none at the moment.
	Pod(node string) Pod
	// Evict asks for the eviction of a pod, or only whether it is allowed. The error wraps
	// ErrProtected if a disruption budget forbids it.
	Evict(ctx context.Context, p Pod, dryRun bool) error
	// Delete deletes a pod with the shortest grace period.
	Delete(ctx context.Context, p Pod) error
	// Cordon keeps the scheduler from placing nodes on a machine.
	Cordon(ctx context.Context, machine string) (Undo, error)
	// Isolate cuts a machine off from the cluster. The error wraps ErrProtected if that would hit
	// pods that are not the run's.
	Isolate(ctx context.Context, machine string) (Undo, error)
	// ReachesAPI reports whether a machine can connect to the API server.
	ReachesAPI(ctx context.Context, machine string) (bool, error)
	// Operator returns the running processes of the operator, each with a name of its own.
	Operator(ctx context.Context) ([]fault.Host, error)
}

// Pod is a pod as the API server describes it.
type Pod struct {
	Name, UID     string
	Machine       string // empty until the pod is scheduled
	Unschedulable bool   // the scheduler has found no machine for it
}

// Undo reverts a change. It may be called again after an error.
type Undo func(context.Context) error

// ErrProtected reports that a pod or machine must not be hit now. The fault is skipped.
var ErrProtected = errors.New("protected")

const needs = "`--cluster kubernetes`"

// machineTargets are the targets of faults that hit the machine of one node.
var machineTargets = []string{fault.Leader, fault.One}

// kubernetesOf returns what runs the nodes of a cluster, or nil if that is not Kubernetes.
func kubernetesOf(c fault.Cluster) Kubernetes {
	if on, ok := c.(interface{ Kubernetes() Kubernetes }); ok {
		return on.Kubernetes()
	}
	return nil
}

func onKubernetes(c fault.Cluster) error {
	if kubernetesOf(c) == nil {
		return errors.New("it needs --cluster kubernetes")
	}
	return nil
}

// victim is a node as it was before a fault.
type victim struct {
	fault.Host
	pod Pod
}

// outage is the common part of faults that take nodes down until Kubernetes brings them back.
type outage struct {
	planned history.PlannedFault
	victims []victim // taken on the board, and not yet seen to run again
	undo    []Undo
}

// take takes the nodes that a target means.
func (o *outage) take(ctx context.Context, c fault.Cluster, target string, r *rand.Rand) error {
	aimed := o.planned
	aimed.Target = target
	hosts, err := fault.TakeHosts(ctx, c, aimed, "down", r)
	for _, h := range hosts {
		o.victims = append(o.victims, victim{h, kubernetesOf(c).Pod(h.Node)})
	}
	return err
}

// takeMachines takes the planned nodes and all that share a machine with them, and returns the
// machines. If one of these nodes cannot be taken, it takes none.
func (o *outage) takeMachines(ctx context.Context, c fault.Cluster, r *rand.Rand) (machines []string, err error) {
	if err := o.take(ctx, c, o.planned.Target, r); err != nil {
		return nil, err
	}
	for _, v := range o.victims {
		machines = lists.AddOnce(machines, v.pod.Machine)
	}
	for _, node := range c.Nodes() {
		if !slices.Contains(machines, kubernetesOf(c).Pod(node).Machine) {
			continue
		}
		if err := o.take(ctx, c, node, r); err != nil || !slices.Contains(o.nodes(), node) {
			o.release(c, o.nodes()...)
			return nil, err
		}
	}
	return machines, nil
}

// change does something to each machine, and keeps how to undo it.
func (o *outage) change(ctx context.Context, machines []string, do func(context.Context, string) (Undo, error)) error {
	for _, machine := range machines {
		undo, err := do(ctx, machine)
		if err != nil {
			return fmt.Errorf("machine %s: %w", machine, err)
		}
		o.undo = append(o.undo, undo)
	}
	return nil
}

// revert undoes what change did.
func (o *outage) revert(ctx context.Context) error {
	for ; len(o.undo) > 0; o.undo = o.undo[1:] {
		if err := o.undo[0](ctx); err != nil {
			return err
		}
	}
	return nil
}

// giveUp ends a fault that has not hit any node. ErrProtected makes it a skipped fault.
func (o *outage) giveUp(ctx context.Context, c fault.Cluster, why error) (history.Evidence, error) {
	if !errors.Is(why, ErrProtected) {
		return history.Evidence{Nodes: o.nodes()}, why
	}
	o.release(c, o.nodes()...)
	return fault.Skip(why.Error()), o.revert(ctx)
}

func (o *outage) release(c fault.Cluster, nodes ...string) {
	for _, node := range nodes {
		c.Board().Release(node, o.planned.ID)
	}
	o.victims = slices.DeleteFunc(o.victims, func(v victim) bool { return slices.Contains(nodes, v.Node) })
}

func (o *outage) nodes() []string {
	names := lists.Map(o.victims, func(v victim) string { return v.Node })
	slices.Sort(names)
	return names
}

// Heal undoes what was done to machines, and waits until the nodes run again.
func (o *outage) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	e := history.Evidence{Nodes: o.nodes()}
	began := time.Now()
	if err := o.revert(ctx); err != nil {
		return e, err
	}
	if len(e.Nodes) == 0 {
		return fault.Skip("no node was hit"), nil
	}
	if err := sched.Each(ctx, len(e.Nodes), func(i int) error {
		_, err := lifecycle.Start(ctx, c, e.Nodes[i])
		return err
	}); err != nil {
		return e, err
	}
	var places []string
	for _, node := range e.Nodes {
		pod := kubernetesOf(c).Pod(node)
		places = append(places, fmt.Sprintf("%s in pod %s on %s at %s", node, pod.Name, pod.Machine, c.Peer(node).Addr()))
	}
	o.release(c, e.Nodes...)
	e.Proven, e.Applied = true, time.Since(began)
	e.Measures = map[string]float64{"started_ms": fault.Milliseconds(e.Applied)}
	e.Summary = fmt.Sprintf("started within %.0f ms: %s", e.Measures["started_ms"], strings.Join(places, "; "))
	return e, nil
}

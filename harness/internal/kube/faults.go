//go:build linux

package kube

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"net/http"
	"net/netip"
	"slices"

	"rift/harness/internal/podagent"
	"rift/internal/base/container/kubectl"
	"rift/internal/base/remote"
	"rift/nemesis"
)

var _ nemesis.Kubernetes = (*Hosts)(nil)

// Pod returns the pod of a node, or the zero Pod.
func (h *Hosts) Pod(node string) nemesis.Pod {
	n := h.state(node)
	if !n.present {
		return nemesis.Pod{}
	}
	return nemesis.Pod{
		Name: n.pod.Name, UID: n.pod.UID, Machine: n.pod.Spec.NodeName,
		Unschedulable: n.pod.Condition("PodScheduled").Reason == "Unschedulable",
	}
}

// Evict evicts a pod or, with dryRun, only checks that this is allowed.
func (h *Hosts) Evict(ctx context.Context, p nemesis.Pod, dryRun bool) error {
	options, err := deleteOptions(p)
	if err != nil {
		return err
	}
	if dryRun {
		options["dryRun"] = []string{"All"}
	}
	eviction := kubectl.Object{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": kubectl.Object{"name": p.Name}, "deleteOptions": options}
	err = h.api.Post(ctx, h.api.Path("v1", "pods", p.Name, "eviction"), eviction, nil)
	if kubectl.Code(err) == http.StatusTooManyRequests {
		return fmt.Errorf("%w: %w", nemesis.ErrProtected, err)
	}
	return err
}

// Delete deletes a pod with a grace period of a second. Without any, its successor could start
// while it still runs.
func (h *Hosts) Delete(ctx context.Context, p nemesis.Pod) error {
	options, err := deleteOptions(p)
	if err != nil {
		return err
	}
	options["gracePeriodSeconds"] = 1
	return h.api.Delete(ctx, h.api.Path("v1", "pods", p.Name), options)
}

// deleteOptions returns the options that limit a deletion to one pod, and spare its successor.
func deleteOptions(p nemesis.Pod) (kubectl.Object, error) {
	if p.Name == "" { // its path would be that of all pods
		return nil, fmt.Errorf("%w: the pod is already gone", nemesis.ErrProtected)
	}
	return kubectl.Object{"preconditions": kubectl.Object{"uid": p.UID}}, nil
}

// Cordon keeps the nodes' pods off a machine, using a pod with anti-affinity. Unlike cordoning the
// machine itself, this expires with the run's lease and leaves other pods alone.
func (h *Hosts) Cordon(ctx context.Context, machine string) (nemesis.Undo, error) {
	name := fmt.Sprintf("%s-cordon-%08x", h.options.Tag, crc32.ChecksumIEEE([]byte(machine)))
	undo := func(ctx context.Context) error {
		if err := h.api.Delete(ctx, h.api.Path("v1", "pods", name), kubectl.Object{"gracePeriodSeconds": 0}); err != nil {
			return err
		}
		return h.reschedule(ctx)
	}
	return undo, h.createOwn(ctx, "cordon", values{"Name": name, "Machine": machine, "Labels": h.labels()})
}

// reschedule deletes the nodes' pods that have found no machine, so that new ones are tried at
// once. The end of the pod that repelled them does not wake the scheduler.
func (h *Hosts) reschedule(ctx context.Context) error {
	for _, n := range h.nodes {
		if p := h.Pod(n.name); p.Unschedulable {
			if err := h.Delete(ctx, p); err != nil {
				return err
			}
		}
	}
	return nil
}

// Isolate cuts a machine off from its cluster, unless it has pods that are not the run's.
func (h *Hosts) Isolate(ctx context.Context, machine string) (nemesis.Undo, error) {
	var pods kubectl.List[kubectl.Pod]
	if err := h.api.Get(ctx, "/api/v1/pods?fieldSelector=spec.nodeName%3D"+machine, &pods); err != nil {
		return nil, err
	}
	for _, p := range pods.Items {
		daemon := len(p.OwnerReferences) > 0 && p.OwnerReferences[0].Kind == "DaemonSet"
		own := p.Namespace == h.api.Namespace && !p.CreationTimestamp.Before(h.lease.CreationTimestamp)
		if !own && !daemon && !p.Finished() {
			return nil, fmt.Errorf("%w: it also runs pod %s in namespace %s", nemesis.ErrProtected, p.Name, p.Namespace)
		}
	}
	kubelet, err := h.kubelet(ctx, machine)
	if err != nil {
		return nil, err
	}
	m, err := h.agent(machine)
	if err != nil {
		return nil, err
	}
	cut, err := podagent.Isolate.Call(ctx, m, podagent.Isolation{Table: h.options.Tag + "-lost", Kubelet: kubelet})
	return func(context.Context) error { return cut.Close() }, err
}

// kubelet returns the address of a machine's kubelet.
func (h *Hosts) kubelet(ctx context.Context, machine string) (netip.AddrPort, error) {
	var about kubectl.Node
	if err := h.api.Get(ctx, "/api/v1/nodes/"+machine, &about); err != nil {
		return netip.AddrPort{}, err
	}
	pod, err := h.awaitAgentPod(ctx, machine)
	return netip.AddrPortFrom(pod.Status.HostIP, about.Status.DaemonEndpoints.KubeletEndpoint.Port), err
}

// ReachesAPI reports whether a machine can connect to the API server.
func (h *Hosts) ReachesAPI(ctx context.Context, machine string) (bool, error) {
	m, err := h.agent(machine)
	if err != nil {
		return false, err
	}
	return podagent.ReachesAPI.Call(ctx, m, remote.None{})
}

// Operator returns the first process of each container that may be the operator's. In a pod with
// several such containers, they are named POD/CONTAINER.
func (h *Hosts) Operator(ctx context.Context) (hosts []nemesis.Host, err error) {
	namespace := cmp.Or(h.spec.OperatorNamespace, h.api.Namespace)
	pods, err := h.list(ctx, namespace, h.spec.Operator)
	if err != nil {
		return nil, err
	}
	for _, p := range pods {
		containers := p.MainContainers()
		if p.Finished() || slices.ContainsFunc(containers, func(c string) bool { return startedIn(p, c) == "" }) {
			continue
		}
		for _, c := range containers {
			found, err := h.find(ctx, p, c)
			if err != nil {
				return nil, fmt.Errorf("container %s in operator pod %s: %w", c, p.Name, err)
			}
			if len(containers) > 1 {
				found.Node += "/" + c
			}
			hosts = append(hosts, found)
		}
	}
	if len(hosts) == 0 {
		return nil, fmt.Errorf("kubernetes.operator: no running pod in namespace %s has the labels %s", namespace, h.spec.Operator)
	}
	return hosts, nil
}

// list returns the pods of a namespace that have some labels. No labels select no pods.
func (h *Hosts) list(ctx context.Context, namespace string, labels kubectl.Labels) ([]kubectl.Pod, error) {
	if len(labels) == 0 {
		return nil, nil
	}
	var pods kubectl.List[kubectl.Pod]
	err := h.api.Get(ctx, "/api/v1/namespaces/"+namespace+"/pods?"+labels.Query(), &pods)
	return pods.Items, err
}

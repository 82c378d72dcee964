package pods

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
)

const removalProof = "the exit is observed through the process's pidfd, and the pod disappears from the API; after the heal a process is running in a new pod"

// Evict evicts pods.
var Evict = fault.Kind{
	Name:     "evict",
	Doc:      "Evicts nodes' pods, subject to their disruption budget.",
	Targets:  fault.NodeTargets,
	Class:    faultclass.Crashes,
	Harmless: true, Remote: true,
	Effects: []history.Effect{history.EffectExit},
	How:     "the Eviction API, with the pods' full grace period",
	Needs:   needs,
	Proof:   removalProof,
	Draw:    fault.DrawDown,
	New:     newRemoval("evicted", evict),
	Able:    onKubernetes,
}

// Delete deletes pods.
var Delete = fault.Kind{
	Name:     "delete-pod",
	Doc:      "Deletes nodes' pods, regardless of their disruption budget.",
	Targets:  fault.NodeTargets,
	Class:    faultclass.Crashes,
	Harmless: true, Remote: true,
	Effects: []history.Effect{history.EffectExit},
	How:     "a deletion with a grace period of one second",
	Needs:   needs,
	Proof:   removalProof,
	Draw:    fault.DrawDown,
	New:     newRemoval("deleted", Kubernetes.Delete),
	Able:    onKubernetes,
}

// removeTime limits how long pods may take to terminate. The default grace period is 30 seconds.
const removeTime = 2 * time.Minute

// remover asks Kubernetes to remove a pod.
type remover func(Kubernetes, context.Context, Pod) error

func evict(k Kubernetes, ctx context.Context, p Pod) error { return k.Evict(ctx, p, false) }

// removal removes pods, which their controller then replaces.
type removal struct {
	outage
	did    string // for the summary: "evicted"
	remove remover
	limit  time.Duration // bounds Inject
}

func newRemoval(did string, remove remover) func(history.PlannedFault) (fault.Fault, error) {
	return func(p history.PlannedFault) (fault.Fault, error) {
		return &removal{outage{planned: p}, did, remove, removeTime}, fault.Check(p, fault.NodeTargets, nil)
	}
}

// Inject removes the pods, and waits until they are gone.
func (f *removal) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	if err := f.take(ctx, c, f.planned.Target, r); err != nil {
		return history.Evidence{}, err
	}
	if len(f.victims) == 0 {
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	return f.removeAll(ctx, c)
}

// removeAll removes the pods of the claimed nodes, and releases those that are protected.
func (f *removal) removeAll(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	// A removal cannot be undone, and Heal must not mistake the old process for the new one.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), f.limit)
	defer cancel()
	began := time.Now()
	var spared []string
	for _, v := range slices.Clone(f.victims) {
		err := f.remove(kubernetesOf(c), ctx, v.pod)
		if errors.Is(err, ErrProtected) && len(f.victims) > 1 {
			spared = append(spared, v.Node)
			f.release(c, v.Node)
		} else if err != nil {
			return f.giveUp(ctx, c, fmt.Errorf("pod %s: %w", v.pod.Name, err))
		}
	}
	e := history.Evidence{Nodes: f.nodes(), Proven: f.awaitGone(ctx, c)}
	e.Summary = f.did + " " + fault.Named(f.planned.Target, e.Nodes)
	if e.Proven {
		e.Applied = time.Since(began)
		e.Measures = map[string]float64{"ended_ms": fault.Milliseconds(e.Applied)}
		e.Summary += fmt.Sprintf("; process and pod gone within %.0f ms", e.Measures["ended_ms"])
	} else {
		e.Summary += fmt.Sprintf(", but a process or pod still exists after %s", f.limit)
	}
	if len(spared) > 0 {
		e.Summary += "; the disruption budget protected " + fault.Joined(spared)
	}
	return e, nil
}

// awaitGone reports whether the victims' processes and pods are gone before the context ends.
func (f *removal) awaitGone(ctx context.Context, c fault.Cluster) bool {
	const interval = 10 * time.Millisecond
	remains := func(v victim) bool {
		h, up := c.Host(v.Node)
		return up && h == v.Host || kubernetesOf(c).Pod(v.Node).UID == v.pod.UID
	}
	for slices.ContainsFunc(f.victims, remains) {
		if !fault.Wait(ctx, interval) {
			return false
		}
	}
	return true
}

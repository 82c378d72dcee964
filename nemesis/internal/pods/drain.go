package pods

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
)

// Drain drains a machine.
var Drain = fault.Kind{
	Name:     "drain",
	Doc:      "Drains a machine as for maintenance: evicts all nodes from it and keeps them off. Other pods stay.",
	Targets:  machineTargets,
	Class:    faultclass.Crashes,
	Harmless: true, Remote: true,
	Effects: []history.Effect{history.EffectExit},
	How:     "a pod on the machine whose anti-affinity repels the nodes' pods, then the Eviction API",
	Needs:   needs,
	Proof:   "as for evict; each new pod is on another machine or unschedulable",
	Draw:    fault.DrawAimed,
	New: func(p history.PlannedFault) (fault.Fault, error) {
		return &drain{removal{outage{planned: p}, "evicted", evict, removeTime}}, fault.Check(p, machineTargets, nil)
	},
	Able: onKubernetes,
}

type drain struct{ removal }

// Inject cordons the machines, evicts their nodes, and checks where they are rescheduled.
func (f *drain) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	machines, err := f.takeMachines(ctx, c, r)
	if err != nil {
		return history.Evidence{}, err
	}
	if len(machines) == 0 {
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), f.limit)
	defer cancel()
	k := kubernetesOf(c)
	if err := k.Evict(ctx, f.victims[0].pod, true); err != nil {
		return f.giveUp(ctx, c, err)
	}
	if err := f.change(ctx, machines, k.Cordon); err != nil {
		return f.giveUp(ctx, c, err)
	}
	e, err := f.removeAll(ctx, c)
	if err != nil || !e.Proven {
		return e, err
	}
	e.Summary = fmt.Sprintf("drained %s: %s", fault.Joined(machines), e.Summary)
	for _, node := range e.Nodes {
		// A busy control plane may need longer than fault.ProofTime to create and place a pod.
		pod := k.Pod(node)
		for pod.Machine == "" && !pod.Unschedulable && fault.Wait(ctx, 10*time.Millisecond) {
			pod = k.Pod(node)
		}
		switch {
		case slices.Contains(machines, pod.Machine):
			e.Proven = false
			e.Summary += fmt.Sprintf("; but %s came back to %s", node, pod.Machine)
		case pod.Machine != "":
			e.Summary += fmt.Sprintf("; %s moved to %s", node, pod.Machine)
		case pod.Unschedulable:
			e.Summary += fmt.Sprintf("; %s cannot be scheduled", node)
		default:
			e.Proven = false
			e.Summary += fmt.Sprintf("; but the scheduler has not seen a new pod for %s", node)
		}
	}
	return e, nil
}

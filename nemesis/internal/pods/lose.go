package pods

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// Lose takes a machine out of its cluster.
var Lose = fault.Kind{
	Name:     "lose-node",
	Doc:      "Loses a machine without warning: its nodes die, and its kubelet stops reporting.",
	Targets:  machineTargets,
	Class:    faultclass.Crashes,
	Harmless: true, Remote: true,
	Effects: []history.Effect{history.EffectExit, history.EffectKill},
	How:     "an nftables table drops the machine's packets, except those of the kubelet's port; then SIGKILL to its nodes",
	Needs:   needs + ", and a machine that runs only DaemonSets besides the run's pods",
	Proof:   "the machine can connect to the API server before and after the fault, but not during it; the exits are observed through pidfds",
	Draw:    fault.DrawAimed,
	New: func(p history.PlannedFault) (fault.Fault, error) {
		return &loss{outage: outage{planned: p}}, fault.Check(p, machineTargets, nil)
	},
	Able: onKubernetes,
}

type loss struct {
	outage
	machines []string // that were cut off
}

// Inject cuts the machines off before it kills their nodes, so that no peer notices the exits.
func (f *loss) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	machines, err := f.takeMachines(ctx, c, r)
	if err != nil {
		return history.Evidence{}, err
	}
	if len(machines) == 0 {
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeTime)
	defer cancel()
	k := kubernetesOf(c)
	if err := expectReach(ctx, k, machines, true); err != nil {
		return f.giveUp(ctx, c, err)
	}
	began := time.Now()
	if err := f.change(ctx, machines, k.Isolate); err != nil {
		return f.giveUp(ctx, c, err)
	}
	f.machines = machines
	e := history.Evidence{Nodes: f.nodes()}
	if err := sched.Each(ctx, len(f.victims), func(i int) error {
		_, err := lifecycle.Kill(ctx, c, f.victims[i].Host)
		return err
	}); err != nil {
		return e, err
	}
	e.Applied = time.Since(began)
	if err := expectReach(ctx, k, machines, false); err != nil {
		return e, err
	}
	e.Proven = true
	e.Measures = map[string]float64{"ended_ms": fault.Milliseconds(e.Applied)}
	e.Summary = fmt.Sprintf("cut off %s and killed %s within %.0f ms; the API server was unreachable from there",
		fault.Joined(machines), fault.Named(f.planned.Target, e.Nodes), e.Measures["ended_ms"])
	return e, nil
}

// Heal connects the machines again, and waits until their nodes run.
func (f *loss) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if err := f.revert(ctx); err != nil {
		return history.Evidence{}, err
	}
	if err := expectReach(ctx, kubernetesOf(c), f.machines, true); err != nil {
		return history.Evidence{}, err
	}
	return f.outage.Heal(ctx, c)
}

// expectReach checks that all machines reach the API server, or that none does.
func expectReach(ctx context.Context, k Kubernetes, machines []string, want bool) error {
	return sched.Each(ctx, len(machines), func(i int) error {
		switch reaches, err := k.ReachesAPI(ctx, machines[i]); {
		case err != nil || reaches == want:
			return err
		case reaches:
			return fmt.Errorf("%s can still reach the API server", machines[i])
		}
		return fmt.Errorf("%s cannot reach the API server", machines[i])
	})
}

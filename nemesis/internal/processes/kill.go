// Package processes implements the faults that kill, restart or pause the processes of nodes. Start
// with Kill, then read Pause and stopFault.
package processes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// Kill kills nodes.
var Kill = fault.Kind{
	Name:      "kill",
	Doc:       "Kills nodes with SIGKILL, and restarts them with their existing data.",
	Targets:   fault.NodeTargets,
	Class:     faultclass.Crashes,
	Simulated: true,
	Harmless:  true,
	Exclusive: true,
	Effects:   []history.Effect{history.EffectExit, history.EffectKill, history.EffectDown},
	How:       "SIGKILL to all of a node's processes, from outside; its container or namespace and its data remain",
	Proof:     "the exit is observed through the process's pidfd; a new process is running after the heal",
	Draw:      fault.DrawDown,
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, fault.NodeTargets, nil); err != nil {
			return nil, err
		}
		return &kill{planned: p}, nil
	},
}

type kill struct {
	planned history.PlannedFault
	down    []string // nodes that it has killed and not yet started
}

// Inject kills all nodes at once. It does not rely on the cluster's report, but observes the exits
// through pidfds that were opened beforehand.
func (k *kill) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	hosts, err := fault.TakeHosts(ctx, c, k.planned, board.Killed, r)
	if err != nil {
		return history.Evidence{}, err
	}
	if len(hosts) == 0 {
		return fault.SkipTarget(c, k.planned.Target), nil
	}
	for _, h := range hosts {
		k.down = append(k.down, h.Node)
	}
	e := history.Evidence{Nodes: slices.Clone(k.down), Proven: true}
	took := make([]time.Duration, len(hosts))
	err = sched.Each(ctx, len(hosts), func(i int) (err error) {
		took[i], err = lifecycle.Kill(ctx, c, hosts[i])
		return err
	})
	if errors.Is(err, lifecycle.ErrEndedBefore) && len(hosts) == 1 {
		c.Board().Release(hosts[0].Node, k.planned.ID)
		k.down = nil
		return fault.Skip(err.Error()), nil
	}
	if err != nil {
		return e, err
	}
	slowest := fault.Milliseconds(slices.Max(took))
	e.Applied = slices.Max(took)
	e.Measures = map[string]float64{"ended_ms": slowest}
	e.Summary = fmt.Sprintf("killed %s; exited within %.1f ms", fault.Named(k.planned.Target, e.Nodes), slowest)
	return e, nil
}

// Heal starts the nodes again. Those that it could not start remain for the next call.
func (k *kill) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if len(k.down) == 0 {
		return fault.Skip("nothing was killed"), nil
	}
	nodes := k.down
	took, left, err := lifecycle.Restore(ctx, c, k.planned.ID, nodes, func(node string) (time.Duration, error) {
		return lifecycle.Start(ctx, c, node)
	})
	k.down = left
	e := history.Evidence{Nodes: nodes, Proven: err == nil, Applied: took}
	if err != nil {
		return e, err
	}
	slowest := fault.Milliseconds(took)
	e.Measures = map[string]float64{"started_ms": slowest}
	e.Summary = fmt.Sprintf("started %s; running within %.1f ms%s", fault.Joined(nodes), slowest, lifecycle.StayDown(c.Board(), nodes))
	return e, nil
}

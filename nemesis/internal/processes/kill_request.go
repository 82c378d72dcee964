package processes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis/internal/commands"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
	"rift/nemesis/internal/proc"
)

// interrupt is Inject for a system that does not name its unfinished snapshots. It times one
// snapshot, and kills the node part of the way through the next. A kill that missed the request is
// tried again.
func (k *killSnapshot) interrupt(ctx context.Context, c fault.Cluster, s Snapshotter, r *rand.Rand) (history.Evidence, error) {
	node := k.down[0]
	e := history.Evidence{Nodes: []string{node}, Measures: make(map[string]float64)}
	fault.InForce(ctx) // a blocked node would write no snapshot
	const maxRequests = 4 * snapshotTries
	for kills, requests := 0, 0; kills < snapshotTries && requests < maxRequests; requests++ {
		usual, err := timeSnapshot(ctx, s, node)
		if err != nil && kills == 0 {
			c.Board().Release(node, k.planned.ID)
			k.down = nil
			return fault.Skip(fmt.Sprintf("%s did not write a snapshot: %v", node, err)), nil
		}
		if err != nil {
			break
		}
		h, up := c.Host(node)
		if !up {
			return e, fmt.Errorf("kill %s: it had already exited", node)
		}
		after := time.Duration((0.1 + 0.6*r.Float64()) * float64(usual))
		killed, cut, err := killDuring(ctx, c, s, h, after)
		if err != nil {
			return e, err
		}
		if !killed {
			continue // it was faster this time
		}
		kills++
		e.Measures["kills"] = float64(kills)
		if e.Proven = cut; cut {
			e.Summary = fmt.Sprintf("killed %s on attempt %d, %.1f ms into a request for a snapshot, which was cut off; the one before took %.1f ms",
				fault.Named(k.planned.Target, e.Nodes), kills, fault.Milliseconds(after), fault.Milliseconds(usual))
			return e, nil
		}
		if _, err := lifecycle.Start(ctx, c, node); err != nil {
			return e, err
		}
	}
	e.Summary = fmt.Sprintf("no kill of %s cut off a request for a snapshot (%.0f tried)", node, e.Measures["kills"])
	return e, nil
}

// timeSnapshot requests snapshots until one succeeds, and returns how long that one took.
func timeSnapshot(ctx context.Context, s Snapshotter, node string) (time.Duration, error) {
	const between = 50 * time.Millisecond // a node that has just started needs time
	ctx, cancel := context.WithTimeout(ctx, snapshotTime)
	defer cancel()
	for {
		began := time.Now()
		err := s.Snapshot(ctx, node)
		if took := time.Since(began); err == nil || !sched.Sleep(ctx, between) {
			return took, err
		}
	}
}

// killDuring requests a snapshot, and kills the node after a time unless it has responded by then.
// cut reports whether the node had got the request, and never completed its response.
func killDuring(ctx context.Context, c fault.Cluster, s Snapshotter, h fault.Host, after time.Duration) (killed, cut bool, err error) {
	// A small snapshot takes less time than the cluster needs for a kill.
	processes, err := proc.HoldFamily(ctx, h.Machine, h.PID)
	if err != nil {
		return false, false, fmt.Errorf("kill %s: %w", h.Node, err)
	}
	defer processes.Close()
	asking, cancel := context.WithTimeout(ctx, snapshotTime+fault.ProofTime)
	defer cancel()
	responded := make(chan error, 1)
	go func() { responded <- s.Snapshot(asking, h.Node) }()
	timer := time.NewTimer(after)
	defer timer.Stop()
	select {
	case <-responded:
		return false, false, nil
	case <-timer.C:
	}
	if err = errors.Join(processes.Signal(unix.SIGKILL), c.Kill(context.WithoutCancel(ctx), h.Node)); err != nil {
		err = fmt.Errorf("kill %s: %w", h.Node, err)
		cancel()
	}
	failed := <-responded
	return true, failed != nil && !errors.Is(failed, commands.ErrNotSent) && asking.Err() == nil, err
}

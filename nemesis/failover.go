package nemesis

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/members"
)

// Failovers tells a [Runner] how a cluster reacts to the loss of a node.
type Failovers interface {
	// StandIn returns the node that a fault should hit in place of the leader, if the cluster names
	// none. Otherwise it returns "".
	StandIn(history.PlannedFault) string
	// Await returns once the cluster has replaced the nodes that an active fault has hit, or if it
	// does not need them. It returns false if it has waited in vain.
	Await(ctx context.Context, fault int) bool
}

// takesNodes reports whether a kind of fault keeps nodes from the others until it is healed.
func takesNodes(k Kind) bool {
	return slices.Contains(k.Effects, history.EffectDown) || slices.Contains(k.Effects, history.EffectCut)
}

// aimed returns the context for injecting a fault. Faults that watch or change who leads get no
// stand-in for the leader.
func (r *Runner) aimed(ctx context.Context, a *activeFault) context.Context {
	p := a.planned
	if r.Failovers == nil || BaseOf(p.Kind) == members.LeaderKill.Name || BaseOf(p.Kind) == members.Transfer.Name || !p.UntilFailover && !needsLeader(p.Target) {
		return ctx
	}
	if node := r.Failovers.StandIn(p); node != "" {
		return fault.WithStandIn(ctx, node)
	}
	return ctx
}

func needsLeader(target string) bool { return leaderless[target] != "" }

// keep keeps a fault in force until a time. If it is to last until a failover, the plan's clock
// stops for that halfway, so that clients meet the cluster both before and after it.
func (r *Runner) keep(ctx context.Context, a *activeFault, until time.Duration) {
	if half := time.Duration(a.planned.For / 2); a.planned.UntilFailover && r.Failovers != nil && !a.skipped {
		r.keepUntil(ctx, until-half)
		began := r.Record.Now()
		r.pacing.mu.Lock()
		r.postpone(func() {
			if !r.Failovers.Await(ctx, a.planned.ID) && ctx.Err() == nil {
				a.inVain = max(r.Record.Now()-began, time.Millisecond)
			}
		})
		r.pacing.mu.Unlock()
		until += r.Record.Now() - began
	}
	r.keepUntil(ctx, until)
}

// addWait adds to the evidence of a heal that the fault has waited in vain, if it has.
func addWait(a *activeFault, e *history.Evidence) {
	if a.inVain == 0 {
		return
	}
	measures := map[string]float64{history.MeasureNoFailover: fault.Milliseconds(a.inVain)}
	maps.Copy(measures, e.Measures)
	e.Measures, e.Summary = measures, fmt.Sprintf("%s; it had waited %s for a failover in vain", e.Summary, a.inVain.Round(time.Second))
}

// limitWait returns a context that ends when a trigger has waited for long enough. The wait for a
// new leader, or for a fault that may follow one, stops with the plan's clock.
func (r *Runner) limitWait(ctx context.Context, t history.Trigger) (context.Context, context.CancelFunc) {
	within := time.Duration(t.Within)
	if t.On != history.OnLeader && t.On != history.OnFault {
		return sched.WithTimeout(ctx, within)
	}
	const step = 100 * time.Millisecond
	clock := func() time.Duration { return r.Record.Now() - r.Delay() }
	ctx, cancel := context.WithCancel(ctx)
	end := clock() + within
	stop := sched.Start(ctx, func(ctx context.Context) {
		defer cancel()
		for left := within; left > 0 && sched.Sleep(ctx, left); {
			if left = end - clock(); left > 0 {
				left = max(left, step)
			}
		}
	})
	return ctx, stop
}

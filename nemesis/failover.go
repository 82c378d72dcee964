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

// A progressWaiter is a [Failovers] that can wait until the cluster acknowledges a write. It
// returns false if the cluster should have done so, and has not.
type progressWaiter interface {
	AwaitProgress(ctx context.Context) bool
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
// stops for that halfway, so that clients meet the cluster both before and after it. It also stops
// while the majority after a storm has yet to serve.
func (r *Runner) keep(ctx context.Context, a *activeFault, until time.Duration) {
	progress, _ := r.Failovers.(progressWaiter)
	switch p := a.planned; {
	case a.skipped || r.Failovers == nil:
	case p.Lane == history.MajorityLane && progress != nil:
		until += r.stopClock(ctx, &a.stalled, func() bool { return progress.AwaitProgress(ctx) })
	case p.UntilFailover:
		r.keepUntil(ctx, until-time.Duration(p.For/2))
		until += r.stopClock(ctx, &a.inVain, func() bool { return r.Failovers.Await(ctx, p.ID) })
	}
	r.keepUntil(ctx, until)
}

// stopClock stops the plan's clock while wait runs, and returns for how long. If wait reports that
// it was in vain, it also stores that time.
func (r *Runner) stopClock(ctx context.Context, inVain *time.Duration, wait func() bool) time.Duration {
	began := r.Record.Now()
	r.pacing.mu.Lock()
	defer r.pacing.mu.Unlock()
	r.postpone(func() {
		if !wait() && ctx.Err() == nil {
			*inVain = max(r.Record.Now()-began, time.Millisecond)
		}
	})
	return r.Record.Now() - began
}

// addWait adds to the evidence of a heal that the fault has waited in vain, if it has.
func addWait(a *activeFault, e *history.Evidence) {
	measure, what, waited := history.MeasureNoFailover, "a failover", a.inVain
	if a.stalled > 0 {
		measure, what, waited = history.MeasureNoProgress, "a write on the other nodes", a.stalled
	}
	if waited == 0 {
		return
	}
	measures := map[string]float64{measure: fault.Milliseconds(waited)}
	maps.Copy(measures, e.Measures)
	e.Measures, e.Summary = measures, fmt.Sprintf("%s; it had waited %s for %s in vain", e.Summary, waited.Round(time.Second), what)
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

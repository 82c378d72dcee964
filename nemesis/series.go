package nemesis

import (
	"context"
	"errors"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
)

// A series is a fault, and the faults that follow it in its lane with "then".
type series struct {
	faults []history.PlannedFault
	lane   int
	node   string // of the event of the fault before its first; "" if there is none
	hit    string // likewise, of its first

	rest <-chan struct{} // closed when the faults after the first are done; nil until they begin
	err  error           // of those

	untilNext context.Context // ends when the second fault is injected; nil until that waits
	injected  func()          // ends that of the series before; may be nil
}

// splitSeries divides the faults of a lane into series.
func splitSeries(faults []history.PlannedFault, lane int) (all []*series) {
	for _, p := range faults {
		if len(all) == 0 || !p.Trigger.Follows() {
			all = append(all, &series{lane: lane})
		}
		last := all[len(all)-1]
		last.faults = append(last.faults, p)
	}
	return all
}

// beforeInjection must be called just before the first fault of a series is injected, with the node
// of its event. It may be called again.
func (r *Runner) beforeInjection(ctx context.Context, s *series, node string) {
	r.endRoutine(s.faults[0])
	if s.hit = node; s.injected != nil {
		s.injected()
	}
	if len(s.faults) > 1 && !s.faults[1].Trigger.SinceHeal {
		r.armNext(ctx, s)
	}
}

// keepFirst keeps the first fault of a series in force until a time, and heals it.
func (r *Runner) keepFirst(ctx context.Context, s *series, a *activeFault, until time.Duration) error {
	lasting := ctx
	if a.planned.UntilNext && s.untilNext != nil {
		lasting = s.untilNext
	}
	r.keep(lasting, a, until)
	if f, ok := a.fault.(fault.Prolonger); ok {
		f.Prolong(lasting, r.Cluster)
	}
	if ctx.Err() == nil {
		r.armNext(ctx, s)
	}
	return r.heal(ctx, a)
}

// armNext makes the second fault of a series wait for its event, and returns when it does. It does
// nothing the second time.
func (r *Runner) armNext(ctx context.Context, s *series) {
	if len(s.faults) == 1 || s.rest != nil {
		return
	}
	// The two faults may overlap, so the history needs another process for the second.
	next := &series{faults: s.faults[1:], lane: r.newLanes(1), node: s.hit}
	s.untilNext, next.injected = context.WithCancel(ctx)
	ready, armed := context.WithCancel(ctx)
	s.rest = sched.Go(ctx, func() {
		defer armed()
		err := r.runTriggered(ctx, ctx, next, armed)
		armed() // it may have ended before it waited
		s.err = errors.Join(err, next.wait(ctx))
	})
	sched.Join(ctx, ready.Done())
}

// wait returns when the faults after the first are healed. Its error reports failed heals.
func (s *series) wait(ctx context.Context) error {
	if s.rest != nil {
		sched.Join(ctx, s.rest)
	}
	return s.err
}

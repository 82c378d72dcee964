package nemesis

import (
	"context"
	"errors"

	"rift/harness/history"
	"rift/internal/base/sched"
)

// A series is a fault, and the faults that follow it in its lane with "then".
type series struct {
	faults []history.PlannedFault
	lane   int
	node   string // of the event of the fault before its first; "" if there is none

	rest <-chan struct{} // closed when the faults after the first are done; nil until they begin
	err  error           // of those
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

// armNext makes the second fault of a series wait for its event on a node, and returns when it
// does. It must be called just before the first is injected, and does nothing the second time.
func (r *Runner) armNext(ctx context.Context, s *series, node string) {
	if len(s.faults) == 1 || s.rest != nil {
		return
	}
	// The two faults may overlap, so the history needs another process for the second.
	next := &series{faults: s.faults[1:], lane: r.newLanes(1), node: node}
	ready, armed := context.WithCancel(ctx)
	s.rest = sched.Go(ctx, func() {
		defer armed()
		err := r.runTriggered(ctx, ctx, next, armed)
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

package harness

import (
	"context"
	"errors"

	"rift/harness/history"
	"rift/internal/base/sched"
)

// Updates gives a run in a simulation the parts of its [Spec] only when it needs them. Until then,
// runs that differ in those parts are the same, and can share a snapshot.
type Updates interface {
	// Load is called at the end of the set-up, or before it. It sets the plan, the operations, the
	// known points, and the fields of the test that only concern those.
	Load(ctx context.Context, s *Spec) error
	// Change waits for the next change of the main phase.
	Change(ctx context.Context) (history.Change, error)
}

// load completes the spec, if that is due. It is called first before the set-up, and then after it.
func (r *run) load(ctx context.Context, first bool) error {
	if r.Updates == nil || first != r.LoadFirst {
		return nil
	}
	err := r.Updates.Load(ctx, &r.Spec)
	r.sample = &keySample{picked: make(map[string]bool), applies: r.Test.Brief.Sampled}
	r.record.Tap(r.sample.note)
	r.configureFaults()
	return err
}

// runFaults injects the faults of the main phase, and those that changes add, until the context
// ends. It calls failed as soon as one cannot be healed, and returns when all have ended.
func (r *run) runFaults(ctx context.Context, failed func()) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	run := func(faults []history.PlannedFault) error {
		err := r.faults.Run(ctx, faults)
		if err != nil {
			stop()
			failed()
		}
		return err
	}
	_, planned := splitAtStart(r.Plan.Faults)
	if r.Updates == nil {
		return run(planned)
	}
	var follow func(faults []history.PlannedFault) error
	follow = func(faults []history.PlannedFault) (later error) {
		var own error
		done := sched.Go(ctx, func() { own = run(faults) })
		if change, err := r.Updates.Change(ctx); err == nil { // it fails only when the context ends
			if change.Branch != nil {
				r.faults.SetBranch(change.Branch)
			}
			r.sample.applies = r.sample.applies || change.Sampled
			later = follow(change.Faults)
		}
		sched.Join(ctx, done)
		return errors.Join(own, later)
	}
	return follow(planned)
}

package fix

import (
	"context"

	"rift/harness/history"
	"rift/internal/harness/finding"
	"rift/internal/harness/trial"
)

// A Guard is a simulated test that fails if a fixed bug comes back.
type Guard struct {
	Test     history.Test // with its faults as a plan
	Symptoms []finding.Symptom
	Bug      *Bug // nil if it is not known; then any fault that takes effect makes a try count
	Tries    int  // with other timing, which a build should pass
}

// Check puts a build to the test. It stops at the first violation, and keeps that run.
func (g Guard) Check(ctx context.Context, p *trial.Pool, b *trial.Build) (Result, error) {
	t, err := newTest(p, g.Test, g.Symptoms)
	if err != nil {
		return Result{}, err
	}
	t.new = b
	own, err := t.try(ctx, b, g.Test)
	if err != nil {
		return Result{}, err
	}
	if result := trial.Classify(own.Report, g.Symptoms); result == trial.Failed || result == trial.FailedOtherwise {
		err = t.keep(ctx, result, own, g.Test)
		t.noteSameSeed(t.examples[result])
		return t.result(t.count().against(g.Tries)), err
	}
	if g.Bug != nil {
		t.bug = g.Bug
	} else {
		t.assume(own)
	}
	const spare = 3 // for the tries that do not count
	err = t.run(ctx, own, goal{
		limit:    spare * g.Tries,
		compares: func(counts) bool { return false },
		reached:  func(c counts) bool { return c.violated() || c.passed >= g.Tries || c.stuck(true) },
	})
	return t.result(t.count().against(g.Tries)), err
}

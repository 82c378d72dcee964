package fix

import (
	"context"
	"encoding/json"

	"rift/harness/history"
	"rift/internal/search/trial"
)

// A Guard is a simulated test that fails if a fixed bug comes back.
type Guard struct {
	Test    history.Test // with its faults as a plan
	Subject Subject
	Bug     json.RawMessage // see [Subject]; nil if it is not known
	Tries   int             // with other timing, which a build should pass
}

// Check puts a build to the test. It stops at the first violation, and keeps that run.
func (g Guard) Check(ctx context.Context, p *trial.Pool, b *trial.Build) (Result, error) {
	t := newTest(p, g.Subject, g.Test)
	if err := json.Unmarshal(g.Bug, t.Bug()); err != nil && g.Bug != nil {
		return Result{}, err
	}
	t.new = b
	own, err := p.Run(ctx, t.trialOf(g.Test, b))
	if err != nil {
		return Result{}, err
	}
	if result := t.Classify(own); result != trial.Passed && result != trial.Inconclusive {
		err = t.keep(ctx, result, own, g.Test)
		t.noteSameSeed(t.examples[result])
		return t.result(t.count().decide(g.Tries)), err
	}
	const spare = 3 // for the tries that do not count
	err = t.run(ctx, own, goal{
		limit:    spare * g.Tries,
		compares: func(counts) bool { return false },
		reached:  func(c counts) bool { return c.violated() || c.passed >= g.Tries || c.stuck(true) },
	})
	return t.result(t.count().decide(g.Tries)), err
}

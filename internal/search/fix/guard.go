package fix

import (
	"context"
	"encoding/json"

	"rift/harness/history"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
)

// A Guard is a simulated test that fails if a fixed bug comes back.
type Guard struct {
	Test    history.Test // with its faults as a plan
	Subject Subject
	Bug     json.RawMessage // see [Subject]; nil if it is not known
	// Tries is how many tries with other timing a build should pass. If it is 0, the test gets no
	// other faults, and it is enough to pass it with its own seed.
	Tries int
}

// Check puts a build to the test. It stops at the first violation, and keeps that run.
func (g Guard) Check(ctx context.Context, p *trial.Pool, b *trial.Build) (Result, error) {
	const spare = 3 // for the tries that do not count
	t, wanted := newTest(p, g.Subject, g.Test, b, nil), max(1, g.Tries)
	if err := json.Unmarshal(g.Bug, t.Bug()); err != nil && g.Bug != nil {
		return Result{}, err
	}
	own, err := t.runAll(ctx, b, []history.Test{g.Test})
	if err == nil {
		err = t.noteSeed(ctx, own[0])
	}
	if err != nil {
		return Result{}, err
	}
	done := func(s standing) bool { return s.violated() || s.Build.Passed() >= wanted || s.stuck(true) }
	switch result, why := t.Classify(own[0].Outcome); {
	case t.standing().violated(), result == tally.Unreadable:
	case g.Tries > 0:
		err = t.run(ctx, own[0].Run, spare*wanted, done)
	case result == tally.Passed:
		return Result{Outcome: Fixed, Reason: own[0].Report.Reason}, nil
	case result == tally.Inconclusive:
		return Result{Outcome: Unknown, Reason: why}, nil
	default: // a shrunk test may have too few operations to show anything
		err = t.Run(ctx, alike, func(Counts) bool { return done(t.standing()) })
	}
	return t.result(wanted), err
}

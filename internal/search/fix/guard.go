package fix

import (
	"context"
	"encoding/json"

	"rift/harness/history"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
)

// Measure tries the build that a simulated run tested, up to limit times or until its rate is
// enough. It returns that rate, and the subject's Bug. If that build is nil, the Bug has only what
// the run itself shows.
func Measure(ctx context.Context, p *trial.Pool, run *history.Run, s Subject, own *trial.Build, limit int, enough func(tally.Tally) bool) (tally.Tally, json.RawMessage, error) {
	e := Experiment{Subject: s, Pool: p, Control: own}
	err := s.Study(ctx, run, own)
	if err == nil && own != nil {
		err = e.Run(ctx, limit, func() bool {
			p.Showf("the build that has failed: try %d of at most %d", e.OfControl.Tries+1, limit)
			return enough(e.OfControl)
		})
	}
	bug, _ := json.Marshal(s.Bug()) // it has only plain values
	return e.OfControl, bug, err
}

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
	t, wanted := &test{Experiment: Experiment{Subject: g.Subject, Pool: p, Build: b, strict: true}}, max(1, g.Tries)
	if err := json.Unmarshal(g.Bug, t.Bug()); err != nil && g.Bug != nil {
		return Result{}, err
	}
	done := func() bool { return t.Failing() != nil || t.OfBuild.Passed() >= wanted || t.stuck(true) }
	own, result, err := t.TrySeed(ctx, g.Test)
	switch {
	case err != nil, t.Failing() != nil, result == tally.Unreadable:
	case g.Tries > 0:
		err = t.run(ctx, own.Run, spare*wanted, done)
	case result == tally.Passed:
		return Result{Outcome: Fixed, Reason: own.Report.Reason}, nil
	case result == tally.Untested: // a shrunk test may have too few operations to show anything
		err = t.Run(ctx, alike, done)
	default:
		return Result{Outcome: Unknown, Reason: t.examples[result].why}, nil
	}
	return t.result(ctx, wanted), err
}

// Prove continues an experiment in which the build has passed all tries so far, until that build
// has been through all that [Confirm] asks of a fix. It ignores other violations, and it does not
// run the control, whose rate the caller has measured and compared. around is the result of
// [Subject.Around].
func (e *Experiment) Prove(ctx context.Context, around Variations) (Outcome, string, error) {
	t := &test{Experiment: *e}
	defer func() { *e = t.Experiment }()
	err := t.tryAround(ctx, around, t.Limits().Tries)
	if err == nil {
		err = t.Run(ctx, len(t.tries)+t.Limits().Tries, func() bool {
			t.Pool.Showf("other timing: try %d", len(t.tries)+1)
			return t.refuted() || t.OfBuild.Passed() >= simulatedTries
		})
	}
	if err != nil {
		return Unknown, "", err
	}
	outcome, reason := t.decide(simulatedTries)
	return outcome, reason, nil
}

// Package change finds out whether another build has one particular failure.
//
// [Builds.Compare] tries a failure on the base of a change. A [Meter] turns it into a test that
// needs neither its run nor its build, and [Check] runs that test on a later night, or on each
// commit of a bisection. Unlike the test of a fix, which they build on, they ignore all other
// failures, and try no other faults: those would find the store's other bugs.
package change

import (
	"context"
	"regexp"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/replay"
	"rift/internal/search/stores/nearby"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// tries generates and runs the tries of a failure with other timing.
type tries struct {
	*nearby.Subject
	pool    *trial.Pool
	failure finding.Failure
	// anywhere means that threads are held anywhere, in place of the test's named functions.
	anywhere bool
}

// newTries returns those of a failure, given its test with the faults as a plan.
func newTries(p *trial.Pool, pattern history.Test, f finding.Failure) (*tries, error) {
	pattern.Brief, pattern.Branch = history.Brief{}, nil
	if pattern.NamesHolds() { // the surveys run on builds that may lack those functions
		pattern.Holds = []string{history.AllHolds}
	}
	s, err := nearby.New(p, pattern, []finding.Symptom{f.Symptom})
	return &tries{Subject: s, pool: p, failure: f}, err
}

// sourceLine matches a place in an interpreted program, which any edit may move.
var sourceLine = regexp.MustCompile(`:\d+$`)

// held returns the functions in which the tries hold threads, or nil if they name none.
func (t *tries) held() []string {
	held := t.failure.Held
	if c := t.failure.Cause; c != nil && c.Race != "" {
		held = []string{c.Race}
	}
	if t.anywhere || slices.ContainsFunc(held, sourceLine.MatchString) {
		return nil
	}
	return held
}

// nth returns the nth try, from 1, for the build that has failed or for another.
//
// A try must not favour the build on which the failure was found. So it names no address, and it
// has its own boot if that decides who leads or where threads are held.
func (t *tries) nth(n int, other bool) (history.Test, error) {
	test, err := t.Timing(n, other)
	if held := t.held(); held != nil {
		test.Holds = held
	}
	if test.Nodes > 1 || t.held() == nil && !slices.Contains(test.Holds, history.NoHolds) {
		test.Seed = runspec.BootSeed(test.Seed + int64(n))
	}
	return test, err
}

// run runs a test on a build.
func (t *tries) run(ctx context.Context, test history.Test, b trial.Build) (trial.Outcome, trial.Result, error) {
	made, err := t.pool.Run(ctx, replay.Of(test, b))
	if err != nil {
		return made, trial.Inconclusive, err
	}
	return made, resultOf(made, t.failure.Symptom), nil
}

// resultOf returns what a run shows about a symptom. Another violation of the same checker may
// have hidden it, or may be the same bug in another form, so that is no pass.
func resultOf(made trial.Outcome, s finding.Symptom) trial.Result {
	own, checked := lists.Find(made.Report.Results, func(r checker.Result) bool { return r.Checker == s.Checker })
	switch {
	case finding.Recurs(made.Run, made.Report, s):
		return trial.Failed
	case checked && own.Verdict == checker.Valid:
		return trial.Passed
	case checked && own.Verdict == checker.Invalid:
		return trial.FailedOtherwise
	}
	return trial.Inconclusive
}

// count adds the result of a try to a rate.
func count(r *finding.Rate, result trial.Result) {
	if result == trial.Failed {
		r.Failed++
	}
	if result == trial.Failed || result == trial.Passed {
		r.Tries++
	}
}

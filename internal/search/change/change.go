// Package change finds out whether another build has one particular failure.
//
// [Builds.Compare] tries a failure on the base of a change. [Measure] turns it into a test that
// needs neither its run nor its build, and [Check] runs that test on a later night, or on each
// commit of a bisection. Each is a [fix.Experiment]. Unlike the test of a fix, they ignore all
// other failures.
package change

import (
	"regexp"
	"slices"

	"rift/harness/history"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/stores/nearby"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// tries is the [fix.Subject] that generates the tries of one failure.
type tries struct {
	*nearby.Subject
	failure finding.Failure
	// anywhere means that threads are held anywhere, in place of the test's named functions.
	anywhere bool
}

// newTries returns those of a failure, given its test with the faults as a plan.
func newTries(p *trial.Pool, pattern history.Test, f finding.Failure, wanted ...finding.Want) (*tries, error) {
	pattern.Brief, pattern.Branch = history.Brief{}, nil
	if pattern.NamesHolds() { // the surveys run on builds that may lack those functions
		pattern.Holds = []string{history.AllHolds}
	}
	s, err := nearby.New(p, pattern, wanted)
	return &tries{Subject: s, failure: f}, err
}

// sourceLine matches a place in an interpreted program, which any edit may move.
var sourceLine = regexp.MustCompile(`:\d+$`)

// held returns the functions in which the tries hold threads, or nil if they name none. Shrinking
// that has run out of time leaves many, and holds in all of those would keep a store from serving.
func (t *tries) held() []string {
	const few = 4
	held := t.failure.Held
	if c := t.failure.Cause; c != nil && c.Race != "" {
		held = []string{c.Race}
	}
	if t.anywhere || len(held) > few || slices.ContainsFunc(held, sourceLine.MatchString) {
		return nil
	}
	return held
}

// Timing implements [fix.Subject].
//
// A try must not favour the build on which the failure was found. So it names no address, and it
// has its own boot if that decides who leads or where threads are held.
func (t *tries) Timing(n int, other bool) (history.Test, error) {
	test, err := t.Subject.Timing(n, other)
	if held := t.held(); held != nil {
		test.Holds = held
	}
	if test.Nodes > 1 || t.held() == nil && !slices.Contains(test.Holds, history.NoHolds) {
		test.Seed = runspec.BootSeed(test.Seed + int64(n))
	}
	return test, err
}

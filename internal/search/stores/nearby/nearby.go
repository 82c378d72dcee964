// Package nearby proposes the trials that test the fix of a store: the faults of its bug at the new
// build's own crash points, with other kinds of loss, for longer, and with other timing.
package nearby

import (
	"time"

	"rift/harness/history"
	"rift/internal/search/fix"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
	"rift/nemesis"
)

// A Subject is a store as the [fix.Subject].
type Subject struct {
	pool    *trial.Pool
	pattern history.Test // see replay.Pattern
	faults  []history.PlannedFault
	wanted  []finding.Want
	bug     *Bug
	new     *trial.Build
	change  change
}

// New returns the subject for a test that has had some failures. Its faults must be a plan.
func New(p *trial.Pool, pattern history.Test, wanted []finding.Want) (*Subject, error) {
	faults, err := nemesis.Expand(pattern.Plan, pattern.Seed, time.Duration(pattern.Time))
	return &Subject{pool: p, pattern: pattern, faults: faults, wanted: wanted, bug: new(Bug)}, err
}

// Bug implements [fix.Subject].
func (t *Subject) Bug() any { return t.bug }

// Renew implements [fix.Subject]. The test of a store does not depend on its build.
func (*Subject) Renew(t history.Test) history.Test { return t }

// Classify implements [fix.Subject].
func (t *Subject) Classify(made trial.Outcome) (tally.Result, string) {
	return finding.Judge(made.Run, made.Report, t.wanted...)
}

// Limits implements [fix.Subject].
func (t *Subject) Limits() fix.Limits {
	if t.pattern.Cluster == history.Simulated {
		return fix.Limits{Variations: 60, Tries: 60}
	}
	return fix.Limits{Variations: 12, Tries: 60}
}

// Missed implements [fix.Subject].
func (t *Subject) Missed(run *history.Run) func() []string {
	met := conditionsOf(run)
	return func() (missed []string) {
		for _, need := range t.bug.Needs {
			if !t.change.meets(met, need) {
				missed = append(missed, need.missed())
			}
		}
		return missed
	}
}

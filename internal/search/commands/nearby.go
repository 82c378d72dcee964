package commands

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/history/testlog"
	"rift/internal/prose"
	"rift/internal/search/fix"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
	"rift/workloads"
)

// A Fix is a new build of a command as the [fix.Subject]. A check must pass in all crash states of
// the new build, whose calls may differ. A test must pass under the schedules that fail the old
// one.
type Fix struct {
	pool    *trial.Pool
	test    history.Test // that the old build has failed
	wanted  []finding.Want
	program history.Exec // of the new build
	bug     struct {
		Tests     []string       `json:"tests,omitempty"`     // that have failed
		Ran       int            `json:"ran,omitempty"`       // how many tests ran
		Skipped   *int           `json:"skipped,omitempty"`   // how many did not; earlier releases left it out
		Namesakes map[string]int `json:"namesakes,omitempty"` // see [testlog.Test]
		Place     string         `json:"place,omitempty"`     // of the first one's assertion
		Message   string         `json:"message,omitempty"`
	}
	states   *States
	untested string // see [fix.Variations]
}

// NewFix returns the subject for a test that has had some failures, given the programs of a build.
func NewFix(p *trial.Pool, t history.Test, wanted []finding.Want, programs []history.Exec) (*Fix, error) {
	old := t.Exec
	at := slices.IndexFunc(programs, func(e history.Exec) bool { return e.Name == old.Name || len(programs) == 1 })
	if at < 0 {
		return nil, usage.Errorf("the command does not run the tests of %s, which is what has failed", old.Name)
	}
	e, reset, kept := suite.WithEnvironment(programs[at], *old)
	if len(reset) > 0 {
		fmt.Fprintf(p.Err, "rift: note: the command gets the environment of the failing run, and not this shell's, which differs in %s\n", terminal.Escape(prose.FirstFew(reset, maxNamed)))
	}
	if len(kept) > 0 {
		fmt.Fprintf(p.Err, "rift: note: so that it finds its files, the new build has its own %s\n", terminal.Escape(strings.Join(kept, ", ")))
	}
	if len(e.Skipped) == 0 && len(old.Skipped)+len(old.Ignored) > 0 {
		e, _ = suite.Without(e, slices.Concat(old.Skipped, old.Ignored))
	}
	e.Name, e.Passes, e.Broken, e.Ignored, e.IgnoredCode, e.Only = old.Name, old.Passes, old.Broken, old.Ignored, old.IgnoredCode, old.Only
	return &Fix{pool: p, test: t, wanted: wanted, program: e}, nil
}

// Bug implements [fix.Subject].
func (f *Fix) Bug() any { return &f.bug }

// Study implements [fix.Subject].
func (f *Fix) Study(ctx context.Context, run *history.Run, _ *trial.Build) error {
	report, log := judge.Run(ctx, run, workloads.Workload{}), judge.Tests(run)
	f.bug.Tests = lists.Map(report.Results[0].Anomalies, func(a checker.Anomaly) string {
		return cmp.Or(lists.First(log.Tests, func(t testlog.Test) bool { return t.Name == a.Key }).Within, a.Key)
	})
	f.bug.Namesakes = make(map[string]int)
	for _, name := range f.bug.Tests {
		f.bug.Namesakes[name] = log.Namesakes(name)
	}
	if !log.Partial {
		f.bug.Skipped = new(log.Skipped())
	}
	if f.bug.Ran = len(ran(run.Test.Exec, log)) + log.Unnamed; log.Partial {
		f.bug.Ran = max(f.bug.Ran, 1) // the runner may have died in its first test
	}
	f.bug.Place, f.bug.Message = finding.Assertion(report, f.wanted[0].Symptom)
	return nil
}

// Narrow implements [fix.Subject]. A test needs only to run, which Classify sees.
func (*Fix) Narrow(*history.Run) {}

// Missed implements [fix.Subject], likewise.
func (*Fix) Missed(*history.Run) func() []string { return func() []string { return nil } }

// Limits implements [fix.Subject].
func (f *Fix) Limits() fix.Limits {
	if f.program.Check != "" {
		return fix.Limits{Variations: math.MaxInt}
	}
	limits := fix.Limits{Tries: 300}
	if slices.Contains(f.bug.Tests, "") {
		limits.Caveat = "The failure names no test, so a build that skips the failing step may pass too. Check that the step still runs."
	}
	return limits
}

// Renew implements [fix.Subject].
func (f *Fix) Renew(t history.Test) history.Test {
	e := f.program
	e.Delays, e.Surroundings, t.Exec = t.Exec.Delays, t.Exec.Surroundings, &e
	return t
}

// Timing implements [fix.Subject]. Every other try holds threads only where the run did, if it
// names such places. The others move its midnight, since a new build may read the clock more or
// less often before that.
func (f *Fix) Timing(n int, isNew bool) (history.Test, error) {
	t, e := trial.Trial{Test: f.test}.WithLaterSeed(n).Test, *f.test.Exec
	if t.Exec, e.Delays = &e, nil; n%2 == 1 && t.NamesHolds() {
		t.Holds = nil
	}
	const nearby = 9
	if s := &e.Surroundings; s.Midnight > 0 && n%2 == 0 {
		s.Midnight = max(1, s.Midnight+n/2%nearby-nearby/2)
	}
	if isNew {
		return f.Renew(t), nil
	}
	return t, nil
}

// Classify implements [fix.Subject]. A test that is skipped or gone has not passed, and one that
// fails another assertion has another violation. A fix may move an assertion or reword it, but not
// both.
func (f *Fix) Classify(made trial.Outcome) (tally.Result, string) {
	result, why := finding.Judge(made.Run, made.Report, f.wanted...)
	log := made.Tests
	if result == tally.Failed && len(f.wanted) == 1 && f.wanted[0].IsTest() {
		if place, message := finding.Assertion(made.Report, f.wanted[0].Symptom); place != f.bug.Place && message != f.bug.Message {
			return tally.Hidden, "Another assertion fails."
		}
	}
	missing := slices.ContainsFunc(f.bug.Tests, func(name string) bool {
		switch {
		case log.Has(name, testlog.Passed):
			return log.Namesakes(name) < f.bug.Namesakes[name]
		case name != "" && log.Unnamed == 0 && f.bug.Ran > 0 || log.Has(name, testlog.Skipped):
			return true
		}
		return len(ran(&f.program, log))+log.Unnamed < f.bug.Ran || f.bug.Skipped != nil && log.Skipped() > *f.bug.Skipped
	})
	if result == tally.Passed && missing {
		return tally.Inconclusive, "The test that had failed did not run."
	}
	return result, why
}

// Around implements [fix.Subject].
func (f *Fix) Around(ctx context.Context, _ *trial.Build, own *history.Run) (fix.Variations, error) {
	if f.states = new(States); f.program.Check == "" {
		return f, nil
	}
	c, err := Survey(ctx, f.pool, runspec.Options{Name: replay.Name, Seed: f.test.Seed, Disk: f.test.Disk, Date: runspec.Date{Time: own.Test.Date}}, []history.Exec{f.program})
	f.states, f.untested = c.States, strings.Join(c.Programs[0].untested, " ")
	return f, err
}

// Next implements [fix.Variations].
func (f *Fix) Next() (fix.Variation, bool) {
	i, ok := f.states.Next()
	if !ok {
		return fix.Variation{}, false
	}
	run := f.states.run(i)
	what := fmt.Sprintf("with the %s fault %s", strings.Join(run.Faults, " and "), run.Style)
	return fix.Variation{Test: run.Test, What: what, Learn: func(made trial.Outcome, r tally.Result) {
		if f.states.Learn(i, made.Run, false); r == tally.Inconclusive {
			f.untested = fmt.Sprintf("The new build has no verdict %s. %s", what, made.Report.Reason)
		}
	}}, true
}

// Left implements [fix.Variations].
func (f *Fix) Left() (int, string) { return len(f.states.queue), f.untested }

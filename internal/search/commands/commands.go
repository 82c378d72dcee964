// Package commands proposes the trials that test a command: the first and the next ones of a soak,
// smaller ones for the shrinker, and nearby ones for the test of a fix.
//
// [Survey] first runs the command without delays or faults. For one with a check, that lists its
// file calls, from which its crash [States] follow. For any other, it shows which tests fail under
// every schedule, so that the further runs can look for the flaky ones.
package commands

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/internal/history/testlog"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/soak"
	"rift/internal/search/soak/part"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
)

// A Subject is a command as the [soak.Subject].
type Subject struct {
	Programs []Program
	States   *States          // nil unless it has a check
	Scope    *guarantee.Scope // likewise

	record *ledger.Soak
	part   part.Part
	jobs   int
	seeds  part.Seeds // of a search
}

// A Program is one of the programs of a command, and what the survey has found.
type Program struct {
	Name string
	// Test is what its runs do, each with a seed of its own. It is nil if nothing passes.
	Test *history.Test

	plain             bool     // it names no tests
	oneStep           bool     // it is known to run all its tests even if one fails
	tests, reported   int      // how many tests run, and how many its runner reports on
	required, sighted []string // see [soak.Plan]
	trials            []ledger.Trial
	first             []soak.Run
	untested          []string      // see [ledger.Command]
	files             []string      // that it is made of
	work, startUp     time.Duration // see [history.Simulation]; of a run without delays
	variety           variety
	owed              int // how many runs it has had past the soak's limits
}

// statesSource is the only source of a command that has a check.
const statesSource = "faults"

// wholeRun is what a program must show besides its tests, which a runner need not name.
func wholeRun(program string) string { return "a complete run of " + program }

// Searchable reports whether the seeds of a search can stand for the runs of the command.
func (c *Subject) Searchable() bool {
	p := c.Programs[0]
	return len(c.Programs) == 1 && p.Test != nil && !slices.ContainsFunc(p.first, func(r soak.Run) bool { return len(r.Test.Exec.Broken) > 0 })
}

// Build implements [soak.Subject]. Crash states are numbered by the file calls, so those are facts.
func (c *Subject) Build(context.Context) (files, facts []string) {
	for _, p := range c.Programs {
		files = append(files, p.files...)
	}
	if c.States != nil {
		facts = []string{fmt.Sprint(c.States.calls, c.States.first)}
	}
	return files, facts
}

// Begin implements [soak.Subject].
func (c *Subject) Begin(s *soak.Soak) (plan soak.Plan, err error) {
	r := s.Record
	c.record, c.part, plan.Smaller, r.Scope = r, s.Part, Smaller, c.Scope
	c.jobs = s.Pool.Jobs
	for _, p := range c.Programs {
		plan.Required, plan.Sighted = append(plan.Required, p.required...), append(plan.Sighted, p.sighted...)
		plan.Trials, plan.First = append(plan.Trials, p.trials...), append(plan.First, p.first...)
		r.Command.Tests, r.Command.Untested = r.Command.Tests+p.tests, append(r.Command.Untested, p.untested...)
	}
	if r.IsSearch() {
		plan.First = nil // each number stands for a seed
		c.seeds, err = part.ParseSeeds(r.Seeds)
	} else if c.States != nil {
		// A known finding must not hide the states that only look like it.
		c.States.Part, c.States.TryAll, plan.Required = s.Part, len(r.Listed) > 0, append(plan.Required, c.States.classes()...)
		r.Command.Checklists = c.States.beginChecklists()
		r.Command.Bound, err = c.States.bound, c.resumeStates(s)
	}
	if len(r.Runs) > 0 && r.Required == nil && r.Runs[0].Build == "" && r.Build.Restarts == 0 {
		plan.Required = nil // an earlier release did not record what its runs showed
	}
	return plan, err
}

// resumeStates tells the states which of them a soak has tried with this build.
func (c *Subject) resumeStates(s *soak.Soak) error {
	restarts := 0
	_, err := ledger.Scan(s.Dir, 0, func(e ledger.Entry) {
		if e.Build != nil {
			restarts = e.Build.Restarts
		}
		r := e.Run
		if r == nil || !r.Ended() || ledger.Unfinished(*r) || restarts != c.record.Build.Restarts || len(r.Tried) > 0 && r.Key != "" {
			return
		}
		run := &history.Run{Executions: []history.Execution{{Check: true, Calls: r.Recovery}}}
		if r.Key == "" { // as in the ledger of an earlier release
			run = history.LoadRecords(filepath.Join(s.Dir, r.Dir))
		}
		if i, ok := c.States.find(*r); ok {
			c.States.Learn(i, run, r.Outcome == ledger.OutcomeInvalid)
			c.States.finish(i)
		}
	})
	return err
}

// Sources implements [soak.Subject].
func (c *Subject) Sources() (all []soak.Source) {
	if s := c.States; s != nil {
		if i, ok := s.Next(); ok {
			all = []soak.Source{{Name: statesSource, Next: func(int) (soak.Run, error) { return s.run(i), nil }}}
		}
		c.record.Command.Calls, c.record.Command.States, c.record.Command.Skipped = len(s.calls), s.Len(), s.skipped
	}
	for _, p := range c.Programs {
		if p.Test != nil {
			all = append(all, soak.Source{Name: p.Name, Share: 1, Opening: c.record.Turns[p.Name] == 0, Next: func(number int) (soak.Run, error) {
				return c.run(p, number, c.record.Turns[p.Name]), nil
			}})
		}
	}
	return all
}

// When runs are worth a shortcut.
const (
	// A program that takes longer gains little in memory, and would pay twice for each failure.
	maxScreened = 3 * time.Second
	// The runs of one that takes longer to start up branch from a snapshot, unless there are too
	// many programs to keep one for each. A boot decides hash seeds, addresses and the number of
	// processors, so it serves only a few runs of each worker.
	slowStartUp, maxBranching, runsPerBoot = 10 * time.Millisecond, 4, 32
)

// run returns the run of a program that has a turn, and a number in the soak.
func (c *Subject) run(p Program, number, turn int) soak.Run {
	run := soak.Run{Test: *p.Test, Source: p.Name, Turn: turn, Screen: p.work < maxScreened}
	seedOf := func(turn int) int64 {
		return int64(history.Rand(c.record.Seed, fmt.Sprintf("soak/%s/%d", p.Name, c.part.Number(turn))).Uint32())
	}
	branches := run.Screen && p.startUp >= slowStartUp && len(c.Programs) <= maxBranching
	midnight := p.variety.midnight(c.part.Number(turn)-1, branches)
	switch {
	case c.record.IsSearch():
		run.Test.Seed = c.seeds.First + int64(number-1)
		return run
	case midnight > 0:
		run.Test.Seed = seedOf(turn)
	case branches:
		branch := branchOf(turn, c.jobs)
		run.Test.Seed, run.HasSiblings = runspec.WithSameBoot(seedOf(turn-branch), branch+1), true
	default:
		run.Test.Seed = seedOf(turn)
	}
	run.Test = p.surround(run.Test, midnight)
	return run
}

// surround returns a test with the surroundings of its boot, or else with a midnight.
func (p Program) surround(t history.Test, midnight int) history.Test {
	t.Exec = new(*p.Test.Exec)
	if t.Exec.Surroundings.Midnight = midnight; midnight == 0 {
		t.Exec.Surroundings = p.variety.pick(history.Rand(runspec.BootSeed(t.Seed), "command/surroundings"))
	}
	return t
}

// branchOf returns how many runs before a turn have had its boot. The first boots serve fewer, so
// that a short soak has several.
func branchOf(turn, jobs int) int {
	for runs := runsPerBoot / 4; runs < runsPerBoot && turn >= runs*jobs; runs *= 2 {
		turn -= runs * jobs
	}
	return turn % (runsPerBoot * jobs)
}

// Again implements [soak.Subject].
func (c *Subject) Again(was ledger.Run) (soak.Run, error) {
	if c.States != nil {
		if i, ok := c.States.find(was); ok && !c.States.all[i].taken {
			return c.States.run(i), nil
		}
	}
	for _, p := range c.Programs {
		if p.Name == was.Workload && p.Test != nil {
			run := c.run(p, was.Number, was.Turn)
			if run.Test.Seed = was.Seed; !c.record.IsSearch() { // it may have had another number of jobs
				run.Test = p.surround(run.Test, run.Test.Exec.Surroundings.Midnight)
			}
			return run, nil
		}
	}
	return soak.Run{}, soak.ErrNoRun
}

// Owed implements [soak.Subject]. The first states have every class.
func (c *Subject) Owed(number int) (soak.Run, error) {
	const tries = 8 // a known finding may end most runs early
	lacks := func(name string) bool { return ledger.Lacks(c.record, name) }
	if s := c.States; s != nil {
		if i, ok := s.Next(); ok && s.all[i].leads {
			return s.run(i), nil
		}
	}
	for i, p := range c.Programs {
		running := slices.ContainsFunc(c.record.Runs, func(r ledger.Run) bool { return r.Source == p.Name && !r.Ended() })
		if p.Test != nil && p.owed < tries && !running && slices.ContainsFunc(p.required, lacks) {
			c.Programs[i].owed++
			return c.run(p, number, c.record.Turns[p.Name]), nil
		}
	}
	return soak.Run{}, soak.ErrNoRun
}

// Examine implements [soak.Subject].
func (c *Subject) Examine(made trial.Outcome) func(*ledger.Run) {
	return func(r *ledger.Run) {
		switch at := slices.IndexFunc(c.Programs, func(p Program) bool { return p.Name == r.Source }); {
		case ledger.Unfinished(*r):
			for _, t := range made.Tests.With(testlog.Failed) {
				if e := made.Run.Test.Exec; !slices.Contains(e.Ignored, t.Name) && !ledger.HasFailed(c.record, judge.TestName(e, t.Name)) {
					r.Incomplete, r.Reason = true, "a test had failed when the run was stopped"
				}
			}
		case c.States != nil:
			i, _ := c.States.find(*r)
			if r.Showed = []string{c.States.all[i].class()}; c.States.Learn(i, made.Run, r.Outcome == ledger.OutcomeInvalid) {
				check, _ := made.Run.LastCheck()
				r.Discovered, r.Recovery = 1, check.Calls[:slices.Max(c.States.recoveryCalls(check))+1]
			}
			r.Evidence = guarantee.Observe(made.Run, made.Report, replication.Outcome{})
			r.Evidence.Credit(r.Number, 1)
			if !ledger.Unfinished(*r) {
				c.States.finish(i)
			}
			// Only a fault without an effect explains why there is no verdict.
			check, checked := made.Run.LastCheck()
			r.Incomplete = r.Incomplete || r.Outcome == ledger.OutcomeUnknown && (!checked || check.Failed() || check.Stopped != "")
		case at >= 0:
			c.Programs[at].examine(r, made)
			r.Leaks = c.newLeaks(made.Run)
			r.Incomplete = r.Incomplete || quitEarly(made)
		default: // it has repeated a failure of the survey
			r.Incomplete = r.Incomplete || !ledger.Checked(*r) || quitEarly(made)
		}
	}
}

// newLeaks returns the leaks of a run that the soak does not have, as far as it has room for them.
func (c *Subject) newLeaks(run *history.Run) (leaks []string) {
	const most = 50
	for _, e := range run.Executions {
		leaks = lists.Filter(finding.Leaks(e), func(leak string) bool { return !slices.Contains(c.record.Leaks, leak) })
	}
	return leaks[:min(len(leaks), max(0, most-len(c.record.Leaks)))]
}

// quitEarly reports whether a runner exited with 0 before its last test. No failure explains that.
func quitEarly(made trial.Outcome) bool {
	return made.Tests.Partial && !made.Tests.GaveUp && slices.ContainsFunc(made.Run.Executions, func(e history.Execution) bool {
		return e.Code == 0 && e.Hang == "" && e.Stopped == ""
	})
}

// examine sets what a run of the program has shown. Some tests get another name in each run, so the
// full number of results stands for all of them.
func (p Program) examine(r *ledger.Run, made trial.Outcome) {
	log := made.Tests
	stopped := !p.oneStep && slices.ContainsFunc(made.Run.Executions, history.Execution.Failed)
	whole := !stopped && !log.Partial && !log.Cached && reported(p.Test.Exec, log) >= p.reported
	if r.Showed = ran(p.Test.Exec, log); whole && len(r.Showed)+log.Unnamed >= p.tests {
		r.Showed = slices.Clone(p.required)
	} else if whole {
		r.Showed = append(r.Showed, wholeRun(p.Name))
	}
	if r.Outcome == ledger.OutcomeValid && stopped {
		r.Outcome, r.Reason = ledger.OutcomeUnknown, "A step of the command has a test that always fails, so any later steps did not run. "+
			"Skip that test, or give each test runner its own soak."
	} else if r.Outcome == ledger.OutcomeValid && !whole {
		r.Outcome, r.Reason = ledger.OutcomeUnknown, "The command reported on fewer tests than in its first run."
	}
	r.Incomplete = r.Incomplete || r.Outcome == ledger.OutcomeUnknown
}

// ran returns the tests of a program that have passed or failed, without subtests and ignored ones.
func ran(e *history.Exec, log testlog.Log) (names []string) {
	for _, t := range log.With(testlog.Passed, testlog.Failed) {
		if !slices.Contains(e.Ignored, t.Name) && !isSubtest(e, t) {
			names = append(names, judge.TestName(e, t.Name))
		}
	}
	return names
}

// reported returns the number of tests in a log, without subtests.
func reported(e *history.Exec, log testlog.Log) int {
	return len(slices.DeleteFunc(slices.Clone(log.Tests), func(t testlog.Test) bool { return isSubtest(e, t) })) + log.Unnamed
}

// isSubtest reports whether a complete run need not name a test.
func isSubtest(e *history.Exec, t testlog.Test) bool {
	name, _, _ := strings.Cut(t.Name, " ")
	return t.Occasional || strings.Contains(t.Name, testlog.NestSeparator) || (e.Runner == history.GoTests || strings.HasPrefix(name, "Test")) && strings.Contains(name, "/")
}

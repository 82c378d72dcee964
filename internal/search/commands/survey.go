package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/diskmodel"
	"rift/internal/history/testlog"
	"rift/internal/prose"
	"rift/internal/search/soak"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
)

// A surveyor runs one program of a command.
type surveyor struct {
	Program
	pool    *trial.Pool
	options runspec.Options

	spent     time.Duration // the cost of its runs
	patience  time.Duration // see [history.Exec]
	cutShort  []sample      // those that have run out of it
	announced []string      // the tests whose failures have been printed
	saved     []string      // the directories of their runs
	expected  []string      // the tests that must run, although no sample has finished them
}

// Survey plans the test of a command's programs. Of the options, it uses the name, the seed, the
// disk, the holds, the kinds of fault, and the time if that is fixed. It returns an error if there
// is nothing to test.
func Survey(ctx context.Context, p *trial.Pool, o runspec.Options, programs []history.Exec) (*Subject, error) {
	if !o.Fixed.Time {
		o.Time = runspec.ExecTime
	}
	p.Showf("running %s without delays or faults", plural.Count(len(programs), "program"))
	c := &Subject{Programs: make([]Program, len(programs))}
	saved := make([][]string, len(programs))
	all, ctx := errgroup.WithContext(ctx)
	all.SetLimit(p.Jobs)
	for i, e := range programs {
		all.Go(func() (err error) {
			s := surveyor{Program: Program{Name: e.Name, files: []string{cmp.Or(e.Program, e.Path)}}, pool: p, options: o, patience: patienceFor(e, p.TimeLimit())}
			if e.Check != "" { // it is the only program
				c.States, err = s.listStates(ctx, e)
			} else {
				err = s.listTests(ctx, e)
			}
			c.Programs[i], saved[i] = s.Program, s.saved
			return err
		})
	}
	err := all.Wait()
	for _, dir := range slices.Concat(saved...) {
		if err == nil { // the soak begins with these failures, and keeps its own runs of them
			_ = os.RemoveAll(dir)
		} else {
			p.Print(func() { _ = terminal.PrintCommand(p.Out, "a run that has failed: ", shell.Rift("replay", dir)) }) // like the other lines
		}
	}
	_ = syscall.Rmdir(filepath.Join(p.Store, history.CommandWorkload)) // unless it has runs
	if err == nil && c.States == nil && !slices.ContainsFunc(c.Programs, func(p Program) bool { return len(p.required)+len(p.sighted) > 0 }) {
		err = fmt.Errorf("nothing can be tested. %s", terminal.Escape(strings.Join(c.Programs[0].untested, " ")))
	}
	return c, err
}

// undelayed returns the test of a program that has no delays.
func (s *surveyor) undelayed(e history.Exec) (history.Test, error) {
	o := s.options
	o.Exec, o.Holds = &e, []string{history.NoHolds}
	spec, err := runspec.New(o)
	return spec.Test, err
}

// limited returns a test that counts as hung much later than a run of it has ended. Delays
// add time in proportion to its work.
func (s *surveyor) limited(t history.Test, run *history.Run) history.Test {
	const factor, leastOverdue, least = 10, 5 * time.Second, 2 * time.Minute
	if !s.options.Fixed.Time {
		limit := (factor * (run.Length() + time.Duration(run.Simulation.Work))).Round(time.Second)
		t.Exec, t.Time = new(*t.Exec), history.Duration(max(limit, least))
		t.Exec.Overdue = history.Duration(max(limit, leastOverdue))
	}
	return t
}

// try runs a test, and notes it for the ledger.
func (s *surveyor) try(ctx context.Context, t history.Test) (trial.Outcome, error) {
	return s.run(ctx, trial.Trial{Test: t})
}

func (s *surveyor) run(ctx context.Context, t trial.Trial) (trial.Outcome, error) {
	made, err := s.pool.Run(ctx, t)
	if err == nil && len(made.Run.Executions) == 0 {
		err = errors.New(made.Report.Reason)
	}
	if err == nil && len(s.trials) == 0 {
		s.files = append(s.files, soak.Reads(made.Run)...)
	}
	if err == nil {
		s.spent += trial.Cost(made.Run)
	}
	s.trials = append(s.trials, soak.TrialOf("survey", t, made, err))
	return made, err
}

// listTests surveys a program without a check. A test that ends the program hides those after it,
// so that may take several rounds, each without the tests that have always failed.
func (s *surveyor) listTests(ctx context.Context, e history.Exec) error {
	const maxRounds = 10
	for range maxRounds {
		last, always, err := s.round(ctx, e)
		if slow, ok := errors.AsType[tooSlowError](err); ok {
			e = s.withoutSlow(e, slow.sample)
			continue
		} else if err != nil {
			return err
		}
		if len(always) == 0 {
			s.require(e, last)
			return s.checkDate(ctx, last)
		}
		if slices.Contains(always, "") {
			break
		}
		var skips bool
		if e, skips = suite.Without(e, always); !skips {
			e.Ignored = slices.Concat(e.Ignored, always)
		}
		if !skips && !last.Tests.Partial && (len(last.failed) == len(always) || s.spent > maxCost) { // another round would be the same
			last.test.Exec, last.failed = &e, lists.Filter(last.failed, func(name string) bool { return !slices.Contains(always, name) })
			s.require(e, last)
			return s.checkDate(ctx, last)
		}
	}
	if !s.plain || len(s.sighted) > 0 { // tests or steps may be hidden
		s.required = []string{wholeRun(e.Name)}
	}
	return nil
}

// round samples a program, and sorts out its failures. It returns the best sample of all its tests,
// and those that have always failed. If nothing explains one of those, it may only fail often, so
// the round continues with more seeds.
func (s *surveyor) round(ctx context.Context, e history.Exec) (best sample, always []string, err error) {
	before := s.Program
	var all samples
	var outside *outsideRun
	for _, seeds := range []int{4, 12} {
		s.sighted, s.first, s.untested = before.sighted, before.first, before.untested
		if all, err = s.sample(ctx, e, all, seeds); err != nil {
			break
		}
		if best, always = all.best(), all.neverPassed(); outside == nil && len(always) > 0 {
			outside = s.runOutside(ctx, all, always)
		}
		if unexplained, err := s.sortOut(ctx, all, outside); !unexplained || err != nil {
			return best, always, err
		}
	}
	return best, always, err
}

// require sets the test of a program's further runs, and what they must show, given one like them.
func (s *surveyor) require(e history.Exec, like sample) {
	for _, one := range s.cutShort { // no later sample may have had their failures
		then := *one.test.Exec
		then.Ignored = slices.Concat(e.Ignored, e.Skipped)
		s.confirmLater(then, one, func(string) bool { return true })
	}
	skipped := lists.Map(like.Tests.With(testlog.Skipped), func(t testlog.Test) string { return t.Name })
	if len(skipped) > 0 {
		s.untested = append(s.untested, fmt.Sprintf("%s skips %s.", e.Name, prose.FirstFew(skipped, maxNamed)))
	}
	names := ran(&e, like.Tests)
	if s.tests = len(names) + like.Tests.Unnamed; s.tests == 0 && !s.plain && !like.Tests.Partial {
		s.required, s.untested = s.expected, append(s.untested, e.Name+" has no test left to run.")
		return
	}
	if s.required = slices.Concat(names, s.expected, []string{wholeRun(e.Name)}); like.Tests.Cached {
		s.untested = append(s.untested, like.Report.Reason)
	}
	if e.Passes = true; len(e.Ignored) > 0 && len(like.failed) == 0 && len(like.Tests.With(testlog.Failed)) == len(e.Ignored) {
		e.IgnoredCode = &like.Run.Executions[0].Code
	}
	t := like.test
	s.tests += lists.Count(s.expected, func(test string) bool { return !slices.Contains(names, test) })
	s.variety = varietyOf(e, s.options, like)
	t.Exec, t.Holds, s.reported = &e, s.options.Holds, reported(&e, like.Tests)
	s.Test, s.work, s.startUp = new(s.limited(t, like.Run)), time.Duration(like.Run.Simulation.Work), time.Duration(like.Run.Simulation.SetUpWork)
}

// listStates surveys a command that has a check.
func (s *surveyor) listStates(ctx context.Context, e history.Exec) (*States, error) {
	t, err := s.undelayed(e)
	if err != nil {
		return nil, err
	}
	made, err := s.try(ctx, t)
	if err != nil {
		return nil, err
	}
	if made.Report.Verdict != checker.Valid {
		return nil, usage.Errorf("cannot try crash states. %s", terminal.Escape(made.Report.Reason))
	}
	command := made.Run.Executions[0]
	if len(command.Calls) == 0 {
		return nil, usage.Errorf("cannot try crash states: the command changes no file, except perhaps below /dev, /etc or /run")
	}
	if command.More {
		s.required = []string{"the file calls beyond the limit"}
		s.untested = append(s.untested, fmt.Sprintf("Only the first %s get faults.", plural.Count(len(command.Calls), "file call")))
	}
	if len(command.Elsewhere) > 0 {
		files := prose.FirstFew(command.Elsewhere, maxNamed)
		s.required = append(s.required, "the changes of "+files)
		s.untested = append(s.untested, fmt.Sprintf("No crash affects %s. Let the command keep such files elsewhere, for example in its directory.", files))
	}
	t = s.limited(t, made.Run)
	early, err := s.try(ctx, withFaults(t, crashAt(0, "", "")))
	if err != nil {
		return nil, err
	} else if early.Report.Verdict == checker.Invalid {
		return nil, usage.Errorf("cannot try crash states. The check fails on the files as they are before the command has changed any, "+
			"but a crash may come that early. It should expect only what the command has printed. %s", terminal.Escape(early.Report.Reason))
	}
	found := recorded{Execution: command, listings: s.listDisks(ctx, t, command), whole: made.Run.Simulation.Work, fixed: early.Run.Simulation.Work}
	states := newStates(t, found, s.options.Nemesis...)
	if states.Len() == 0 {
		return nil, usage.Errorf("cannot try crash states: no %s fault changes the files that the command leaves; allow other faults", strings.Join(s.options.Nemesis, " or "))
	}
	return states, ctx.Err()
}

// listDisks returns the disks that a crash can leave at each moment of a command. It returns none
// if the command cannot be recorded, or then makes other calls.
func (s *surveyor) listDisks(ctx context.Context, t history.Test, command history.Execution) []*diskmodel.Listing {
	s.pool.Showf("recording the disk at %s", plural.Count(len(command.Calls), "file call"))
	made, err := s.pool.ListDisks(ctx, trial.Trial{Test: t})
	if err != nil || !slices.Equal(made.Run.Executions[0].Calls, command.Calls) {
		return nil
	}
	return made.Listings
}

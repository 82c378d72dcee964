// Package commands plans the runs that test a command.
//
// [Survey] first runs the command without delays or faults. For one with a check, that lists its
// file calls, from which its crash [States] follow. For any other, it shows which tests fail under
// every schedule, so that the further runs can look for the flaky ones.
package commands

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/cli/plural"
	"rift/internal/cli/terminal"
	"rift/internal/cli/usage"
	"rift/internal/harness/judge"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/record"
	"rift/internal/harness/suite"
	"rift/internal/harness/trial"
	"rift/internal/prose"
)

// A Plan says how to test a command. It has either Programs or States.
type Plan struct {
	Programs []Program
	States   *States
	Tests    int      // as in [record.Command]
	Untested []string // likewise
}

// A Program is one of the programs of a command without a check.
type Program struct {
	Name string
	// Broken has the runs that show its tests which always fail.
	Broken []history.Test
	// Test is what its other runs do, each with a seed of its own. It is nil if nothing passes.
	Test *history.Test
}

// A surveyor runs the programs of one command.
type surveyor struct {
	Plan
	pool    *trial.Pool
	options runspec.Options
}

// Survey plans the test of a command's programs. Of the options, it uses the name, the seed, the
// disk, the holds, and the time if that is fixed. It returns an error if nothing can be tested.
func Survey(ctx context.Context, p *trial.Pool, o runspec.Options, programs []history.Exec) (Plan, error) {
	if !o.Fixed.Time {
		o.Time = runspec.ExecTime
	}
	s := surveyor{pool: p, options: o}
	if e := programs[0]; e.Check != "" {
		err := s.listStates(ctx, e)
		return s.Plan, err
	}
	for i, e := range programs {
		p.Showf("running %s without delays (%d of %d)", terminal.Escape(e.Name), i+1, len(programs))
		if err := s.add(ctx, e); err != nil {
			return Plan{}, err
		}
	}
	if len(s.Programs) == 0 {
		return Plan{}, fmt.Errorf("nothing can be tested. %s", terminal.Escape(strings.Join(s.Untested, " ")))
	}
	return s.Plan, nil
}

// Describe adds what the survey has found to the record of a command.
func (p Plan) Describe(c *record.Command) {
	if c.Tests, c.Untested = p.Tests, p.Untested; p.States != nil {
		c.Calls, c.States, c.Skipped = len(p.States.calls), p.States.Len(), p.States.skipped
	}
}

// calm returns the test of a program that has no delays.
func (s *surveyor) calm(e history.Exec) (history.Test, error) {
	o := s.options
	o.Exec, o.Holds = &e, []string{history.NoHolds}
	spec, err := runspec.New(o)
	return spec.Test, err
}

// limited returns a test that counts as hung much later than a run of it has ended. Delays
// add time in proportion to its work.
func (s *surveyor) limited(t history.Test, run *history.Run) history.Test {
	const factor, least = 10, 2 * time.Minute
	if !s.options.Fixed.Time {
		t.Time = history.Duration(max(factor*(run.Length()+time.Duration(run.Simulation.Work)), least).Round(time.Second))
	}
	return t
}

// add surveys a program without a check.
func (s *surveyor) add(ctx context.Context, e history.Exec) error {
	const maxRounds = 10 // a test that ends the program hides those after it
	p := Program{Name: e.Name}
	for range maxRounds {
		t, err := s.calm(e)
		if err != nil {
			return err
		}
		made, always, err := s.failsAlways(ctx, t)
		if err != nil {
			return err
		}
		if broken := s.sortOut(ctx, e, made, always); len(broken) > 0 {
			shown := e
			shown.Broken, shown.Ignored = broken, slices.DeleteFunc(failedIn(made), func(name string) bool { return slices.Contains(broken, name) })
			t.Exec = &shown
			p.Broken = append(p.Broken, t)
		}
		if rest, able := suite.Without(e, always); able && len(always) > 0 {
			e = rest
			continue
		}
		if tests := made.Report.Results[0].Counts[judge.CountTests]; !slices.Contains(always, "") && (tests > len(always) || tests == 0 && e.Runner == "") {
			e.Passes, e.Ignored, s.Tests = true, always, s.Tests+max(0, tests-len(always))
			t.Exec, t.Holds = &e, s.options.Holds
			p.Test = new(s.limited(t, made.Run))
		}
		break
	}
	if p.Test != nil || len(p.Broken) > 0 {
		s.Programs = append(s.Programs, p)
	} else if len(s.Untested) == 0 && len(s.Programs) == 0 {
		s.Untested = append(s.Untested, e.Name+" runs no test.")
	}
	return nil
}

// failsAlways runs a test, and returns the names of its tests that also fail with other seeds.
func (s *surveyor) failsAlways(ctx context.Context, t history.Test) (first trial.Outcome, names []string, err error) {
	const otherSeeds = 3
	if first, err = s.pool.Run(ctx, trial.Trial{Test: t}); err != nil {
		return first, nil, err
	}
	names = failedIn(first)
	for i := 1; i <= otherSeeds && len(names) > 0; i++ {
		made, err := s.pool.Run(ctx, trial.Trial{Test: t}.WithLaterSeed(i))
		if err != nil {
			return first, nil, err
		}
		again := failedIn(made)
		if names = slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(again, name) }); len(again) == 0 {
			first = made // it has run all tests
		}
	}
	return first, names, nil
}

// failedIn returns the names of the tests that did not pass in a run.
func failedIn(made trial.Outcome) (names []string) {
	if table := made.Report.Results[0].Table; table != nil {
		for _, row := range table.Rows {
			names = append(names, row[0])
		}
	}
	return names
}

// sortOut returns those of some tests that fail outside the simulation too. They have failed in
// every simulated run, such as made. It notes the others as untested.
func (s *surveyor) sortOut(ctx context.Context, e history.Exec, made trial.Outcome, names []string) (broken []string) {
	const limit = 2 * time.Minute
	if len(names) == 0 {
		return nil
	}
	s.pool.Showf("running %s outside the simulation, since %s failed in it", terminal.Escape(e.Name), plural.Count(len(names), "test"))
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	outside, err := suite.Outside(ctx, e)
	how := "fails only in the simulation"
	if ctx.Err() != nil {
		how = fmt.Sprintf("always fails in the simulation, and did not end within %s outside it", limit)
	} else if err != nil {
		how = fmt.Sprintf("always fails in the simulation, and could not be run outside it (%v)", err)
	}
	result := made.Report.Results[0]
	for _, name := range names {
		at := slices.IndexFunc(result.Anomalies, func(a checker.Anomaly) bool { return a.Key == name })
		if at >= 0 && slices.Contains(outside, name) {
			broken = append(broken, name)
			continue
		}
		why := result.Summary
		if at >= 0 {
			why = evidenceOf(result.Anomalies[at], made.Run.Simulation.Refused)
		}
		s.Untested = append(s.Untested, fmt.Sprintf("%s %s. %s", strings.TrimPrefix(name+" in "+e.Name, " in "), how, why))
	}
	return broken
}

// evidenceOf says in a few sentences what may keep a test from passing in the simulation.
func evidenceOf(a checker.Anomaly, refused []string) string {
	const lines, width, calls = 2, 300, 5
	text := a.Summary
	if last := a.Steps[max(0, len(a.Steps)-lines):]; len(last) > 0 {
		text = fmt.Sprintf("Its output ends with %q.", prose.Clip(strings.Join(strings.Fields(strings.Join(last, " ")), " "), width))
	}
	if len(refused) > 0 {
		text += " The simulation refused " + prose.FirstFew(refused, calls) + "."
	}
	return text
}

// listStates surveys a command that has a check.
func (s *surveyor) listStates(ctx context.Context, e history.Exec) error {
	s.pool.Showf("listing the file calls of %s", terminal.Escape(e.Name))
	t, err := s.calm(e)
	if err != nil {
		return err
	}
	made, err := s.pool.Run(ctx, trial.Trial{Test: t})
	if err != nil {
		return err
	}
	if made.Report.Verdict != checker.Valid {
		return usage.Errorf("cannot try crash states. %s", terminal.Escape(made.Report.Reason))
	}
	command := made.Run.Executions[0]
	if len(command.Calls) == 0 {
		return usage.Errorf("cannot try crash states: the command changes no file, except perhaps below /dev, /etc or /run")
	}
	if s.States = newStates(s.limited(t, made.Run), command); command.More {
		s.Untested = append(s.Untested, fmt.Sprintf("Only the first %s get faults.", plural.Count(len(command.Calls), "file call")))
	}
	if made, err = s.pool.Run(ctx, trial.Trial{Test: s.States.with(crashAt(0, "", ""))}); err == nil && made.Report.Verdict == checker.Invalid {
		return usage.Errorf("cannot try crash states. The check fails on the files as they are before the command has changed any, "+
			"but a crash may come that early. It should expect only what the command has printed. %s", terminal.Escape(made.Report.Reason))
	}
	return err
}

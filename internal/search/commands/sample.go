package commands

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/base/secret"
	"rift/internal/history/testlog"
	"rift/internal/prose"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
)

// A sample is a run of the survey.
type sample struct {
	trial.Outcome
	test   history.Test
	failed []string // the names of the tests that did not pass, other than the ignored ones
}

// isWhole reports whether the sample was to run all tests.
func (s sample) isWhole() bool { return s.test.Exec.Only == "" }

// canSelect reports whether the sample's runner can be limited to some tests.
func (s sample) canSelect(tests []string) bool {
	e := s.test.Exec
	return (e.Runner != "" || s.Tests.Pytest && testlog.IsRunner(e.Args)) && !slices.Contains(tests, "") && !slices.ContainsFunc(tests, secret.IsMasked)
}

// samples are those of one round. The first is whole.
type samples []sample

// best returns the last of the whole samples that have come furthest.
func (all samples) best() sample {
	reach := func(one sample) int { return reported(one.test.Exec, one.Tests) }
	best := all[0]
	for _, one := range lists.Filter(all, sample.isWhole) {
		if reach(one) >= reach(best) || len(one.failed) == 0 && !one.Tests.Partial {
			best = one
		}
	}
	return best
}

// showing returns the cheapest sample in which a test has failed.
func (all samples) showing(test string) sample {
	failing := lists.Filter(all, func(one sample) bool { return slices.Contains(one.failed, test) })
	return failing[max(0, slices.IndexFunc(failing, func(one sample) bool { return !one.isWhole() }))]
}

// neverPassed returns the tests that have failed in a whole sample, and passed in none. A test has
// not passed merely because another has ended the command before it. One that both fails and passes
// by itself is flaky too, but it still counts while it hides other tests.
func (all samples) neverPassed() (names []string) {
	for _, one := range lists.Filter(all, sample.isWhole) {
		for _, name := range one.failed {
			passed := slices.ContainsFunc(all, func(other sample) bool {
				named := other.Tests.Has(name, testlog.Passed) && !slices.Contains(other.failed, name)
				if !other.isWhole() {
					return named && !one.Tests.Partial && !all.showing(name).isWhole()
				}
				reached := !other.Tests.Partial && (len(other.failed) == 0 || reported(one.test.Exec, other.Tests) >= reported(one.test.Exec, one.Tests))
				return named || reached && !slices.Contains(other.failed, name)
			})
			if !passed {
				names = lists.AddOnce(names, name)
			}
		}
	}
	return names
}

// selection returns the [history.Exec.Only] that repeats some failing tests. It is empty if one of
// them may fail only among the others.
func (all samples) selection(tests []string) string {
	needsOthers := slices.ContainsFunc(all, func(one sample) bool {
		return slices.ContainsFunc(tests, func(name string) bool {
			return slices.Contains(strings.Split(one.test.Exec.Only, "\n"), name) && !slices.Contains(one.failed, name)
		})
	})
	if len(all) == 0 || !all[0].canSelect(tests) || needsOthers {
		return ""
	}
	return strings.Join(tests, "\n")
}

// maxCost is how much a program's survey may cost before it stops repeating the whole program.
const maxCost = time.Minute

// sample adds samples of a program until each test that has failed has also passed, or there have
// been a number of seeds.
func (s *surveyor) sample(ctx context.Context, e history.Exec, all samples, seeds int) (samples, error) {
	for len(all) == 0 || len(all) < seeds && len(all.neverPassed()) > 0 {
		if e.Only = all.selection(all.neverPassed()); e.Only == "" && s.spent > maxCost && lists.Count(all, sample.isWhole) > 1 {
			break
		}
		s.pool.Showf("running %s without delays: try %d of at most %d", terminal.Escape(s.Name), len(all)+1, seeds)
		t, err := s.undelayed(e)
		if err != nil {
			return nil, err
		}
		one, err := s.take(ctx, trial.Trial{Test: t}.WithLaterSeed(len(all)).Test, len(all) == 0)
		if err != nil {
			return nil, err
		}
		if all = append(all, one); len(all) == 1 {
			s.plain, s.oneStep = one.Tests.Len() == 0 && !one.Tests.Partial && e.Runner == "", judge.IsOneStep(one.Run, one.Tests)
		}
		s.announce(one)
	}
	return all, nil
}

// take takes a sample. If keep is set, it has a directory. One that is cut short is announced.
func (s *surveyor) take(ctx context.Context, t history.Test, keep bool) (one sample, err error) {
	tried := trial.Trial{Test: t}
	if one.test = t; keep {
		tried.Store, tried.Test.Name, tried.Test.Exec = s.pool.Store, history.CommandWorkload, new(*t.Exec)
		tried.Test.Exec.Patience = history.Duration(s.patience)
	}
	var blamed []testlog.Test
	if one.Outcome, err = s.run(ctx, tried); err == nil && one.Run.Executions[0].TooSlow {
		blamed, err = one.Tests.With(testlog.Failed), tooSlowError{one}
	} else if err == nil {
		blamed = judge.Blamed(one.Run, one.Tests)
	} else if one.Dir != "" {
		blamed = judge.Tests(history.LoadRecords(one.Dir)).With(testlog.Failed)
	}
	for _, test := range blamed {
		if !slices.Contains(t.Exec.Ignored, test.Name) {
			one.failed = lists.AddOnce(one.failed, test.Name)
		}
	}
	if err != nil {
		s.announce(one)
	}
	return one, err
}

// announce names the tests that have failed for the first time, and keeps their run in case the
// survey does not finish.
func (s *surveyor) announce(one sample) {
	news := lists.Filter(one.failed, func(name string) bool { return !slices.Contains(s.announced, name) })
	if len(news) == 0 {
		_ = os.RemoveAll(one.Dir) // it does no harm
		return
	}
	if s.announced = append(s.announced, news...); one.Dir != "" {
		s.saved = append(s.saved, one.Dir)
	}
	names := lists.Map(news, func(name string) string { return judge.TestName(one.test.Exec, name) })
	s.pool.Print(func() {
		fmt.Fprintf(s.pool.Out, "failed without any delay, with seed %d: %s\n", one.test.Seed, terminal.Escape(prose.FirstFew(names, 4*maxNamed)))
	})
}

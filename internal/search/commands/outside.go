package commands

import (
	"context"
	"fmt"
	"slices"
	"time"

	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/history/testlog"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/suite"
)

// An outsideRun is a run of a program on the real kernel.
type outsideRun struct {
	suite.Result
	failed []string // as in a sample
	whole  bool     // likewise
	unable error    // why it has no result
}

// runOutside runs some tests that have always failed in the simulation. One that hangs has far more
// time than it took there.
func (s *surveyor) runOutside(ctx context.Context, all samples, always []string) *outsideRun {
	const factor, least, most = 10, 10 * time.Second, 2 * time.Minute
	s.pool.Showf("running %s outside the simulation, since %s failed in it", terminal.Escape(s.Name), plural.Count(len(always), "test"))
	like, e, limit := all[0].Run, *all[0].test.Exec, most
	hung := like.Executions[0].Hang != ""
	if e.Only = all.selection(always); hung {
		limit = min(least+like.Length()+factor*time.Duration(like.Simulation.Work), most)
	}
	result, err := suite.Outside(ctx, e, limit)
	if result.TimedOut && !hung && like.Length() < most { // it may only be slow
		err = fmt.Errorf("it did not end within %s", most)
	}
	if err != nil {
		return &outsideRun{unable: err}
	}
	result.Tests = judge.Masked(result.Tests, judge.KeepingNames(runner.RedactorOf(like), result.Tests))
	failed := lists.Map(result.Tests.Blamed(result.Code, result.Killed), func(t testlog.Test) string { return t.Name })
	return &outsideRun{Result: result, failed: failed, whole: e.Only == ""}
}

// compare notes what has happened only outside the simulation: tests that have failed there, and
// tests that the samples have not reached.
func (s *surveyor) compare(all samples, outside *outsideRun) {
	e, best := all[0].test.Exec, all.best()
	if !outside.whole {
		return
	}
	for _, name := range outside.failed {
		seen := slices.Contains(e.Ignored, name) || slices.ContainsFunc(all, func(one sample) bool { return slices.Contains(one.failed, name) })
		if test := judge.TestName(e, name); !seen && (!outside.TimedOut || outside.Tests.Has(name, testlog.Failed)) {
			s.sighted = lists.AddOnce(s.sighted, test)
			s.untested = lists.AddOnce(s.untested, test+" failed outside the simulation. Fix it, or skip it.")
		}
	}
	// Some tests get another name in each run, and those behind a crash get their turn in the next
	// round.
	if !best.Tests.Partial && reported(e, outside.Tests) > reported(e, best.Tests) {
		simulated := lists.Map(best.Tests.Tests, func(t testlog.Test) string { return judge.TestName(e, t.Name) })
		missing := lists.Filter(ran(e, outside.Tests), func(test string) bool { return !slices.Contains(simulated, test) })
		if len(missing) == 0 {
			missing = []string{"the tests of " + e.Name + " that ran only outside the simulation"}
		}
		s.expected = lists.AddOnce(s.expected, missing...)
	}
}

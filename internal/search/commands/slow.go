package commands

import (
	"fmt"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/history/testlog"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/suite"
)

// One test that moves gigabytes can take all the time of a soak, which then has no result for any
// other. So the survey leaves such a test out. The soak may still be invalid, but never valid.

// patienceFor returns the [history.Exec.Patience] for the first run of a program, given its time
// limit.
func patienceFor(e history.Exec, limit time.Duration) time.Duration {
	const share, least = 15, 4 * time.Second
	if e.Runner != history.GoTests || limit == 0 { // other runners do not say which test is running
		return 0
	}
	return max(limit/share, least).Round(time.Second)
}

// A tooSlowError has a sample that ran out of patience.
type tooSlowError struct{ sample }

func (e tooSlowError) Error() string { return e.Run.Executions[0].Stopped }

// withoutSlow returns a program without the tests that were running at the end of such a sample. If
// nothing else is known to run, the next sample takes as long as it needs.
func (s *surveyor) withoutSlow(e history.Exec, slow sample) history.Exec {
	running := lists.Map(slow.Tests.With(testlog.Unfinished), func(t testlog.Test) string { return t.Name })
	fewer, skips := suite.Without(e, running)
	if !skips || len(running) == 0 || len(running) == slow.Tests.Len() {
		s.patience = 0
		return e
	}
	for _, name := range running {
		test := judge.TestName(&e, name)
		text := fmt.Sprintf("%s is left out, since it takes over %s of CPU time in the simulation. Skip it, or raise --time and --give-up.", test, s.patience)
		s.pool.Print(func() { fmt.Fprintln(s.pool.Out, terminal.Escape(text)) })
		s.expected, s.untested = append(s.expected, test), append(s.untested, text)
	}
	slow.test.Exec = slow.Run.Test.Exec
	s.cutShort = append(s.cutShort, slow)
	return fewer
}

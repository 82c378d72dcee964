package judge

import (
	"testing"

	"rift/checker"
	"rift/harness/history"
)

func TestOnlyTheCheckOrAHangFailsARunWithAFault(t *testing.T) {
	failed, passed := history.Execution{Code: 1}, history.Execution{Check: true}
	for name, c := range map[string]struct {
		executions []history.Execution
		want       checker.Verdict
	}{
		"the check passes":          {[]history.Execution{failed, passed}, checker.Valid},
		"the check fails":           {[]history.Execution{failed, {Check: true, Code: 1}}, checker.Invalid},
		"the command hangs":         {[]history.Execution{{Code: 137, Hang: "it is deadlocked"}}, checker.Invalid},
		"stopped before the check":  {[]history.Execution{failed}, checker.Unknown},
		"stopped after it crashes":  {[]history.Execution{failed, {Check: true, Code: 137, Crashed: true}}, checker.Unknown},
		"it passes after its crash": {[]history.Execution{failed, {Check: true, Code: 137, Crashed: true}, passed}, checker.Valid},
	} {
		run := &history.Run{Dir: t.TempDir(), Executions: c.executions, Evidence: []history.Evidence{{Proven: true}}}
		run.Test.Exec = &history.Exec{Check: "true"}
		if got := execResult(run); got.Verdict != c.want {
			t.Errorf("%s: %s (%s), want %s", name, got.Verdict, got.Summary, c.want)
		}
	}
}

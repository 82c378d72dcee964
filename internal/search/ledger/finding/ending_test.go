package finding

import (
	"slices"
	"strings"
	"testing"

	"rift/checker/verdict"
	"rift/harness/history"
)

func TestEnding(t *testing.T) {
	crash := []history.StackDump{{Signal: "SIGSEGV", Threads: []history.Stack{{Frames: []history.Frame{{Function: "memcpy", Runtime: true}, {Function: "parse"}}}}}}
	for _, c := range []struct {
		end          history.Execution
		stacks       []history.StackDump
		output, want string
	}{
		{history.Execution{Code: 139}, crash, "step one", "SIGSEGV in parse"},
		{history.Execution{Code: 2}, crash, "make: *** [test] Segmentation fault", "code 2 after SIGSEGV in parse"},
		{history.Execution{Code: 2}, nil, "lost 3 items\nmake: *** [test] Error 1\n", "code 2: lost … items"},
		{history.Execution{Hang: "it is deadlocked"}, nil, "step one", "hang"},
		{history.Execution{Hang: "it is deadlocked", Report: `  File "a.py", line 3 in test_put`}, nil, "", "hang in test_put"},
		{
			history.Execution{Code: 1},
			nil, "Traceback (most recent call last):\n  File \"a.py\", line 3, in check\n    assert n == 5\nAssertionError",
			"code 1 in check: AssertionError at assert n == 5",
		},
	} {
		if got := Ending(&history.Run{Executions: []history.Execution{c.end}, Stacks: c.stacks}, strings.Split(c.output, "\n")); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestAReleasedIDCoversEachEnding(t *testing.T) {
	released := Failure{Symptom: Symptom{Violation: history.Violation{Checker: TestsChecker, Anomaly: FlakyTest}, Detail: "suite", Category: verdict.Command}}
	hang, crash := released, released
	hang.Ending, crash.Ending = "hang", "SIGSEGV"
	if !slices.Contains(hang.IDs(), released.id()) || !hang.Like(released.Symptom) || slices.Contains(hang.IDs(), crash.id()) || hang.Like(crash.Symptom) {
		t.Errorf("the IDs are %v, %v and %v", released.IDs(), hang.IDs(), crash.IDs())
	}
}

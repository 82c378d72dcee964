package reports

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/reports/internal/page"
)

// failedCheck returns the page of a run with faults at 2 s and 9 s, whose check on n1 failed at
// 6 s, and in which n2 logged a traceback from some functions at some seconds.
func failedCheck(t *testing.T, tracebacks ...[2]string) page.Page {
	t.Helper()
	var log string
	for _, entry := range tracebacks {
		log += "[2026-11-21 02:00:0" + entry[0] + ",502] ERROR in app\nTraceback (most recent call last):\n" +
			"  File \"/usr/lib/python3/dist-packages/flask/app.py\", line 9, in dispatch\n  File \"/app/app.py\", line 52, in " + entry[1] +
			"\n  File \"/usr/lib/python3/dist-packages/redis/client.py\", line 7, in incr\nConnectionError: reset\n"
	}
	run := &history.Run{
		Test: history.Test{Nodes: 2, Started: time.Date(2026, 11, 21, 2, 0, 0, 0, time.UTC)}, Logs: []string{filepath.Join(t.TempDir(), "n2.log")},
		Evidence: []history.Evidence{
			{Fault: 1, Kind: "partition", Step: history.StepInject, Time: 2 * time.Second, Summary: "the early fault hit"},
			{Fault: 2, Kind: "partition", Step: history.StepInject, Time: 9 * time.Second, Summary: "the late fault hit"},
		},
	}
	if err := os.WriteFile(run.Logs[0], []byte(log), 0o644); err != nil {
		t.Fatal(err)
	}
	a := checker.Anomaly{Kind: "broken-invariant", Node: "n1", Summary: "The check failed.", Observed: 6 * time.Second}
	return page.New(run, checker.Report{Verdict: checker.Invalid, Results: []checker.Result{{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{a}}}})
}

func TestTheStoryOfAFailedCheck(t *testing.T) {
	p := failedCheck(t, [2]string{"0", "start"}, [2]string{"2", "transfer"}, [2]string{"3", "transfer"}, [2]string{"9", "later"})
	v := p.Anomalies[0]
	want := "At 2.000 s, the early fault hit. At 2.502 s, n2 logged a stack trace from transfer (app.py:52): ConnectionError: reset."
	if got := strings.Join(v.LeadUp, " "); got != want {
		t.Errorf("the story is %q, want %q", got, want)
	}
	if v.Suspect.Node != "" || v.Time != "the check began at 6.000 s" {
		t.Errorf("the suspect is %q, and the time is %q", v.Suspect.Node, v.Time)
	}
	if log := p.Logs[0]; !log.Open || !strings.HasPrefix(log.Lines[0], "2.502 s") {
		t.Errorf("the log does not open at the traceback: %+v", log)
	}
}

func TestAStoryPicksNoneOfManyTracebacks(t *testing.T) {
	p := failedCheck(t, [2]string{"2", "a"}, [2]string{"3", "b"}, [2]string{"4", "c"})
	if story := p.Anomalies[0].LeadUp; len(story) != 1 {
		t.Errorf("the story is %q", story)
	}
}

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

func TestAReportOpensAtTheRecordedTimeOfItsViolation(t *testing.T) {
	const s = time.Second
	run := &history.Run{
		Test:   history.Test{Nodes: 1, Started: time.Date(2026, 11, 21, 2, 0, 0, 0, time.UTC)},
		Logs:   []string{filepath.Join(t.TempDir(), "n1.log")},
		Phases: []history.Phase{{Name: history.MainPhase, End: 60 * s}},
		Exits:  []history.NodeExit{{Node: "n1", Time: 5 * s, Code: 139}, {Node: "n1", Time: 31 * s, Code: 1}, {Node: "n1", Time: 51 * s, Code: 1}},
	}
	for _, at := range []time.Duration{2 * s, 8 * s, 25 * s} {
		for i, outcome := range []history.Type{history.Invoke, history.OK} {
			run.History = append(run.History, history.Op{Index: len(run.History), Type: outcome, F: "read", Node: "n1", Time: at - time.Duration(1-i)*time.Millisecond})
		}
	}
	lines := []string{"2026-11-21T02:00:01Z listening", "2026-11-21T02:00:20Z panic: oops", "2026-11-21T02:00:31Z bad log", "2026-11-21T02:00:51Z bad log"}
	if err := os.WriteFile(run.Logs[0], []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	last := []string{"n1: " + lines[3]}
	for name, c := range map[string]struct {
		checker.Anomaly
		opens       time.Duration
		time, story string
	}{
		"a failed start": {
			checker.Anomaly{Kind: "no-restart", Node: "n1", Exited: true, Quote: "bad log", Steps: last, Time: 31 * s},
			31 * s, "31.000 s", "n1 first failed to start at 31.000 s.",
		},
		"a node that stays down": {checker.Anomaly{Kind: "no-restart", Node: "n1", Steps: last, Time: 60 * s}, 31 * s, "31.000 s", ""},
		"a crash":                {checker.Anomaly{Kind: "crash-signal", Node: "n1", Steps: lines[:1], Time: 5 * s}, 5 * s, "5.000 s", ""},
		"a logged panic":         {checker.Anomaly{Kind: "panic", Node: "n1", Quote: "oops", Steps: lines[1:2], Time: 21 * s}, 20 * s, "20.000 s", "n1 logged this at 20.000 s."},
		"an invariant":           {checker.Anomaly{Kind: "two-leaders", Node: "n1", Time: 12 * s}, 12 * s, "12.000 s", ""},
		"an outage":              {checker.Anomaly{Kind: "slow-recovery", Time: 25 * s}, 8 * s, "last success at 8.000 s, serving again at 25.000 s", ""},
		"an endless outage":      {checker.Anomaly{Kind: "no-recovery", Steps: last, Time: 60 * s}, 25 * s, "last success at 25.000 s", ""},
		"a wrong read":           {checker.Anomaly{Kind: "stale-read", Ops: []int{2}, Time: 8 * s}, 8 * s, "7.999 s to 8.000 s", ""},
	} {
		p := page.New(run, checker.Report{Verdict: checker.Invalid, Results: []checker.Result{{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{c.Anomaly}}}})
		v, f := p.Anomalies[0], p.Data.Violations[0]
		if len(f.Marks) == 0 || f.Marks[0].At != c.opens || f.From > int64(c.opens) || f.To < int64(c.opens) {
			t.Errorf("%s: the timeline shows %d to %d, with the marks %+v; want %s", name, f.From, f.To, f.Marks, c.opens)
		}
		if v.Time != c.time || v.Suspect.Story != c.story {
			t.Errorf("%s: the time is %q, and the story is %q", name, v.Time, v.Suspect.Story)
		}
	}
}

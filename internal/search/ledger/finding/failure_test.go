package finding

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
)

func invalid(name string, anomalies ...checker.Anomaly) checker.Result {
	return checker.Result{Checker: name, Verdict: checker.Invalid, Anomalies: anomalies}
}

const goPanic = `panic: page 7 is free

goroutine 1 [running]:
go.uber.org/zap.(*Logger).Panic(0xc0, {0x1, 0x2})
	/go/zap/logger.go:230 +0x59
example.com/kv/store._assert(0x0)
	/src/store/db.go:7 +0x1d
example.com/kv/store.(*DB).defrag(0xc000, {0x0})
	/src/store/db.go:41 +0x1d
main.main()
	/src/main.go:9 +0x25

goroutine 2 [sleep]:
main.other()
	/src/main.go:20 +0x25`

func TestTwoBugsInOneRunAreTwoFailures(t *testing.T) {
	report := checker.NewReport([]checker.Result{
		invalid("set", checker.Anomaly{Kind: "lost"}, checker.Anomaly{Kind: "unexpected"}), invalid("convergence"),
		invalid("changes", checker.Anomaly{Kind: "early-progress"}, checker.Anomaly{Kind: "missed-event"}),
		invalid("recovery", checker.Anomaly{Kind: "no-restart", Quote: "main.go:9"}),
		invalid("node-logs", checker.Anomaly{Kind: "panic", Quote: "panic: page 7 is free", Steps: strings.Split(goPanic, "\n")}),
	}, nil)
	var got []string
	for _, f := range Of(&history.Run{}, report) {
		got = append(got, fmt.Sprint(f.Symptom, f.Also, f.Function))
	}
	want := []string{
		"set (lost) [set (unexpected) convergence]", "changes (early-progress) []", "changes (missed-event) []",
		`node-logs (panic), "panic: page … is free" [recovery (no-restart)]store.(*DB).defrag`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnExitGoesWithTheCrashThatItsNodeLogged(t *testing.T) {
	for node, want := range map[string]int{"n1": 1, "n2": 2} {
		report := checker.NewReport([]checker.Result{
			invalid("recovery", checker.Anomaly{Kind: "no-restart"}),
			invalid("node-logs",
				checker.Anomaly{Kind: plainExit, Node: node}, checker.Anomaly{Kind: plainExit, Node: node}, checker.Anomaly{Kind: unprovokedExit, Node: "n1"},
				checker.Anomaly{Kind: "panic", Node: "n1", Quote: "panic: oops"}),
		}, nil)
		all := Of(&history.Run{}, report)
		hasOutage := func(f Failure) bool {
			return slices.Contains(f.Also, history.Violation{Checker: recovery, Anomaly: "no-restart"})
		}
		if len(all) != want || !slices.ContainsFunc(all, hasOutage) {
			t.Errorf("an exit of %s: got %+v, want %d failures, one with the outage", node, all, want)
		}
	}
}

func TestFrames(t *testing.T) {
	for trace, want := range map[string]string{
		goPanic: "[store.(*DB).defrag (db.go:41) main.main (main.go:9)]",
		"Traceback (most recent call last):\n  File \"/a/kv.py\", line 9, in <module>\n    load()\n  File \"/a/kv.py\", line 4, in load\nValueError": "[load (kv.py:4) <module> (kv.py:9)]",
		"Exception in thread \"main\" X\n\tat java.base/java.util.List.get(List.java:1)\n\tat kv.Log.read(Log.java:12)":                              "[kv.Log.read (Log.java:12)]",
		"==1==ERROR: AddressSanitizer: x\n    #0 0x7f in __interceptor_memcpy\n    #1 0x55 in replay /src/log.c:31:5":                                "[replay (log.c:31)]",
		"cannot open log(1)": "[]",
	} {
		if got := fmt.Sprint(frames(strings.Split(trace, "\n"))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// powerFailures returns a run that loses a write in the first of some power failures.
func powerFailures(failures int) (*history.Run, checker.Report) {
	op := func(at time.Duration, t history.Type, f, value string) history.Op {
		return history.Op{Time: at, Type: t, F: f, Key: "k", Node: "n1", Value: json.RawMessage(value)}
	}
	run := &history.Run{
		History: history.History{
			op(0, history.Invoke, "write", "1"), op(time.Second/2, history.OK, "write", "1"),
			op(time.Minute, history.Invoke, "read", "null"), op(time.Minute, history.OK, "read", "null"),
		},
		Points: history.CrashPoints{{CrashPoint: history.CrashPoint{When: history.OnBefore, Call: "write", Path: "log-#", Stage: history.StageServing}, Count: 40}},
	}
	for i := range failures {
		run.Evidence = append(run.Evidence, history.Evidence{
			Fault: i + 1, Kind: "power", Step: history.StepInject, Time: time.Duration(i+1) * time.Second,
			Summary: "cut the power of n1 (all) within 0.2 ms: n1 lost 9 bytes in 1 file (log-1)",
			Calls:   []history.FileCall{{Node: "n1", Call: "write", File: "log-1", Count: 40, Fate: "lost"}},
		})
	}
	return run, checker.NewReport([]checker.Result{invalid("durability", checker.Anomaly{Kind: "lost-write", Summary: "It is gone.", Ops: []int{0, 2}})}, nil)
}

func TestAStorySaysOnlyWhatTheRunShows(t *testing.T) {
	const ack, cut = "At 0.500 s, n1 acknowledged write 1 on key k.\n", ", cut the power of n1 (all): n1 lost 9 bytes in 1 file (log-1)."
	const calls, never = " The last file calls: write log-1 ×40 (lost).", " No node synced log-1 while serving, in the whole run."
	check := func(run *history.Run, report checker.Report, want string) {
		t.Helper()
		if got := strings.Join(Of(run, report)[0].Story, "\n"); got != want+"\nIt is gone." {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
	run, report := powerFailures(1)
	check(run, report, ack+"At 1.000 s"+cut+calls+never)
	run.Points = append(run.Points, run.Points[0])
	run.Points[1].Call = "sync"
	check(run, report, ack+"At 1.000 s"+cut+calls)
	const line = "cannot read log-1\n"
	run.Logs = []string{filepath.Join(t.TempDir(), "n1.log")}
	if err := os.WriteFile(run.Logs[0], []byte(line+"serving\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	run.Exits = []history.NodeExit{
		{Time: time.Second / 4, Node: "n1", Code: 2},
		{Time: time.Second, Node: "n1", Code: 137},
		{Time: 2 * time.Second, Node: "n1", Code: 1, Logged: int64(len(line))},
	}
	check(run, report, ack+"At 1.000 s"+cut+calls+"\nAt 2.000 s, n1 exited by itself with code 1. The last line that n1 logged before it exited: cannot read log-1")
	run, report = powerFailures(9)
	check(run, report, ack+"At 1.000 s"+cut+"\nFrom 2.000 s on, there were 7 more faults (power).\nAt 9.000 s"+cut)
}

func TestAStoryHasAFaultBetweenEarlierOperations(t *testing.T) {
	run, _ := powerFailures(1)
	run.Evidence = append(run.Evidence, history.Evidence{Fault: 1, Step: history.StepHeal, Time: 2 * time.Second})
	later := slices.Clone(run.History[:2])
	later[0].Time, later[1].Time = 30*time.Second, 31*time.Second
	run.History = slices.Insert(run.History, 2, later...)
	if story := LeadUp(run, checker.Anomaly{Ops: []int{0, 2, 4}}, nil); len(story) != 2 || !strings.Contains(story[0], "cut the power") {
		t.Errorf("got %q, want the power failure and the later write", story)
	}
}

func TestAFaultAfterTheWrongReadIsNotItsCause(t *testing.T) {
	run, report := powerFailures(1)
	for at, want := range map[time.Duration]int{time.Second: 1, 2 * time.Minute: 0} {
		run.Evidence[0].Time = at
		if got := Of(run, report)[0].Faults; len(got) != want {
			t.Errorf("a power failure at %s: got the faults %v, want %d", at, got, want)
		}
	}
}

func TestAWorkloadsOwnReadIsNoAcknowledgedWrite(t *testing.T) {
	run, _ := powerFailures(1)
	run.History[0].F, run.Test.Reads = "balance", []string{"balance"}
	if story := LeadUp(run, checker.Anomaly{Ops: []int{0, 2}}, nil); len(story) != 1 {
		t.Errorf("got %q, want only the power failure", story)
	}
}

func TestARunRemembersWhatItWasShrunkTo(t *testing.T) {
	from, report := powerFailures(9)
	to, _ := powerFailures(1)
	from.Dir = t.TempDir()
	to.Dir = filepath.Join(from.Dir, "small")
	if err := os.Mkdir(to.Dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, minimal := range []bool{true, false} { // the second result is worse
		if err := Record(Shrinking{Symptom: Symptoms(report)[0], From: from, To: to, Report: report, Minimal: minimal}); err != nil {
			t.Fatal(err)
		}
	}
	for want, run := range map[string]*history.Run{"small": from, Itself: to} {
		if f := Of(run, report)[0]; f.Shrunk != want || !f.Minimal || len(f.Story) != 3 {
			t.Errorf("want the failure of %s, got %+v", want, f)
		}
	}
}

func TestEveryDistinctCrashIsAFailure(t *testing.T) {
	var crashes []checker.Anomaly
	for _, word := range strings.Fields("log vote term index peer cache queue lease") {
		crashes = append(crashes, checker.Anomaly{Kind: "panic", Node: "n1", Quote: "panic: bad " + word})
	}
	report := checker.NewReport([]checker.Result{
		invalid("node-logs", crashes...),
		invalid("recovery", checker.Anomaly{Kind: "no-restart", Node: "n2", Quote: "the log does not match the snapshot"}),
	}, nil)
	if got := Symptoms(report); len(got) != len(crashes)+1 || HasMore(report) {
		t.Errorf("got %v", got)
	}
}

package runs

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"rift/checker/internal/checkertest"
	"rift/checker/verdict"
	"rift/harness/history"
)

func TestTheManualHasTheTables(t *testing.T) {
	stops, faults := "| A node |", "| Fault | Excuses a node |\n|---|---|\n"
	for i, s := range strains {
		stops += " " + s.name + " |"
		switch {
		case strain(i) == unstrained:
		case s.after == history.Never:
			faults += fmt.Sprintf("| %s | for the rest of the run |\n", s.name)
		case s.restarts:
			faults += fmt.Sprintf("| %s | until %.0f s after the heal, and for as long after each later restart |\n", s.name, s.after.Seconds())
		default:
			faults += fmt.Sprintf("| %s | until %.0f s after the heal |\n", s.name, s.after.Seconds())
		}
	}
	stops += "\n" + strings.Repeat("|---", len(strains)+1) + "|\n"
	for _, rule := range stopRules {
		stops += "| " + rule.does + " |"
		for _, v := range rule.verdicts {
			stops += fmt.Sprintf(" %s |", v)
		}
		stops += "\n"
	}
	manual, err := os.ReadFile("../../../docs/reference/verdicts.md")
	for _, table := range []string{stops, faults} {
		if err != nil || !strings.Contains(string(manual), "\n\n"+table+"\n") {
			t.Errorf("verdicts.md lacks this table (error %v):\n%s", err, table)
		}
	}
}

// Exit codes, as a shell has them.
const sigill, sigabrt, sigbus, sigkill, sigsegv = 132, 134, 135, 137, 139

// TestCrashSignals has n1 respond until it exits at 30 s. It logs early at 3 s, and last just
// before the exit.
func TestCrashSignals(t *testing.T) {
	const slowPanic = "thread 'w' panicked at src/wal.rs:1:5:\nfsync too slow\n"
	const refused = "terminate called after throwing an instance of 'std::runtime_error'\n  what():  connect: refused\n"
	during := func(kind string) []history.Evidence { return faultOn(1, kind, "n1", 25, 35) }
	before := func(kind string) []history.Evidence { return faultOn(1, kind, "n1", 1, 4) }
	for _, c := range []struct {
		name, early, last, stops string
		code                     int
		init                     bool
		evidence                 []history.Evidence
		want                     verdict.Verdict
		anomalies                int
	}{
		{name: "a kill", code: sigkill, evidence: during("kill"), want: verdict.Valid},
		{name: "a segfault long after a fault", code: sigsegv, evidence: before("disk-slow"), want: verdict.Invalid, anomalies: 1},
		{name: "a segfault on an error path", code: sigsegv, evidence: during("disk-error"), want: verdict.Invalid, anomalies: 1},
		{name: "the same in a container", code: sigsegv, init: true, evidence: during("disk-error"), want: verdict.Unknown, anomalies: 1},
		{name: "and without a fault", code: sigsegv, init: true, want: verdict.Invalid, anomalies: 1},
		{name: "a segfault on damaged files", code: sigsegv, evidence: before("bit-flip"), want: verdict.Unknown, anomalies: 1},
		{name: "an illegal instruction", code: sigill, evidence: during("partition"), want: verdict.Invalid, anomalies: 1},
		{name: "an abort over a failed sync", code: sigabrt, evidence: during("disk-error"), want: verdict.Valid},
		{name: "an abort long after it", code: sigabrt, evidence: before("disk-error"), want: verdict.Invalid, anomalies: 1},
		{name: "an abort at a later start", code: sigabrt, evidence: append(before("disk-error"), faultOn(2, "kill", "n1", 27, 29)...), want: verdict.Valid},
		{name: "an abort on a slow disk", code: sigabrt, evidence: during("disk-slow"), want: verdict.Invalid, anomalies: 1},
		{name: "with a listed line", code: sigabrt, last: "disk stalled\n", stops: "stalled", evidence: during("disk-slow"), want: verdict.Valid},
		{name: "with an old listed line", code: sigabrt, early: "disk stalled\n", stops: "stalled", evidence: during("disk-slow"), want: verdict.Invalid, anomalies: 1},
		{name: "with a fatal line", code: sigabrt, last: "FATAL disk stalled\n", evidence: during("disk-slow"), want: verdict.Valid},
		{name: "a mapped file on a failing disk", code: sigbus, evidence: during("disk-full"), want: verdict.Valid},
		{name: "a bus error on a slow disk", code: sigbus, evidence: during("disk-slow"), want: verdict.Invalid, anomalies: 1},
		{name: "an abort ends a reported crash", code: sigabrt, last: refused, want: verdict.Unknown, anomalies: 1},
		{name: "or an excused one", code: sigabrt, last: slowPanic, stops: "too slow", evidence: during("disk-slow"), want: verdict.Valid},
		{name: "a segfault does not", code: sigsegv, last: slowPanic, stops: "too slow", evidence: during("disk-slow"), want: verdict.Invalid, anomalies: 1},
		{name: "nor a later abort", code: sigabrt, early: slowPanic, stops: "too slow", evidence: before("disk-slow"), want: verdict.Invalid, anomalies: 1},
		{name: "a wrapper reports it twice", code: sigsegv, last: "Segmentation fault (core dumped)\n", want: verdict.Invalid, anomalies: 1},
		{name: "a wrapper hides the code", last: "run.sh: line 3:    7 Aborted    ./kv\n", want: verdict.Invalid, anomalies: 1},
		{name: "a child of PostgreSQL", early: "LOG:  server process (PID 7) was terminated by signal 11: Segmentation fault\n", want: verdict.Invalid, anomalies: 1},
		{name: "a child that was killed", early: "LOG:  server process (PID 7) was terminated by signal 9: Killed\n", want: verdict.Valid},
		{name: "the first output comes long after a fault", code: 2, last: "panic: no\n", stops: "no", evidence: before("disk-error"), want: verdict.Invalid, anomalies: 1},
	} {
		path := checkertest.Log(t, c.early+c.last)
		n := NodeLogs{Files: []string{path}, Evidence: c.evidence, Exits: []history.NodeExit{
			{Node: "n1", Time: 30 * time.Second, Code: c.code, Logged: int64(len(c.early + c.last)), Init: c.init},
		}}
		if c.stops != "" {
			n.Stops = []string{c.stops}
		}
		for second := range time.Duration(30) {
			v := history.View{Node: "n1", Time: second * time.Second, State: history.Up}
			if second >= 3 {
				v.Logged = int64(len(c.early))
			}
			n.Views = append(n.Views, v)
		}
		if r := n.Check(t.Context(), nil); r.Verdict != c.want || len(r.Anomalies) != c.anomalies {
			t.Errorf("%s: %s with %d anomalies, want %s with %d: %s", c.name, r.Verdict, len(r.Anomalies), c.want, c.anomalies, r.Summary)
		}
	}
}

func TestAnExcusedCrashHidesNoOther(t *testing.T) {
	const excused = "thread 'w' panicked at src/wal.rs:10:5:\nfsync too slow\n"
	n := NodeLogs{Evidence: faultOn(1, "disk-slow", "n1", 1, 2), Stops: []string{"too slow"}}
	for log, want := range map[string]verdict.Verdict{
		excused + "thread 'r' panicked at src/idx.rs:77:9:\nindex out of bounds":  verdict.Invalid,
		excused + rustUnwrap + "PoisonError { .. }":                               verdict.Valid,
		rustUnwrap + "PoisonError { .. }":                                         verdict.Invalid,
		"thread 'r' panicked at 'no leader', src/main.rs:2:5\nfsync too slow":     verdict.Invalid,
		"panic: too slow\n\ngoroutine 1 [running]:\nWARNING: DATA RACE":           verdict.Invalid,
		"panic: too slow\n[signal SIGABRT: abort]\n\ngoroutine 1 [running]:":      verdict.Valid,
		"panic: too slow\n\ngoroutine 1 [running]:\npanic: runtime error: bounds": verdict.Invalid,
	} {
		if r := checkLog(t, n, log); r.Verdict != want {
			t.Errorf("%s\ngot %s, want %s: %s", log, r.Verdict, want, r.Summary)
		}
	}
}

func TestFatalAndRoutineLines(t *testing.T) {
	for want, lines := range map[verdict.Verdict][]string{
		verdict.Valid: {
			"ignoring a non-fatal warning", "NON-FATAL: retrying", "this is not FATAL", "treating the error as fatal is off",
			"options: --log-level=fatal FATAL_ERRORS=0", "2026-01-02 10:00:00 UTC [7] FATAL:  role \"root\" does not exist",
			"connect: FATAL: the database system is starting up", "server error: FATAL: no such database (SQLSTATE 3D000)",
		},
		verdict.Unknown: {"FATAL: no log", "10:00 [FATAL] no log", "10:00 FATAL kv - no log", `time=1 level=fatal msg="no log"`, "fatal: no log"},
		verdict.Invalid: {"2026-01-02 10:00:00 UTC [7] PANIC:  could not locate a valid checkpoint record"},
	} {
		for _, line := range lines {
			if r := checkLog(t, NodeLogs{}, line); r.Verdict != want {
				t.Errorf("%s\ngot %s, want %s", line, r.Verdict, want)
			}
		}
	}
}

func TestACaughtPanicIsShown(t *testing.T) {
	for _, line := range []string{
		"2026/01/02 10:00:00 http: panic serving 10.0.0.1:4: runtime error: index out of range",
		"http: panic serving 10.0.0.1:4: oops", `{"level":"error","msg":"panic recovered"}`,
	} {
		r := checkLog(t, NodeLogs{}, line+"\ngoroutine 7 [running]:\npanic({0x1, 0x2})")
		if r.Verdict != verdict.Valid || r.Counts[CountCaughtPanics] != 1 || !strings.Contains(r.Summary, line) {
			t.Errorf("%s\ngot %s: %s", line, r.Verdict, r.Summary)
		}
		if r := checkLog(t, NodeLogs{Patterns: FatalLogPatterns([]string{"panic "})}, line); r.Verdict != verdict.Invalid {
			t.Errorf("%s\nlisted as fatal, got %s", line, r.Verdict)
		}
	}
	if r := checkLog(t, NodeLogs{}, "panic: recovered from panic: oops"); r.Verdict != verdict.Invalid {
		t.Errorf("a panic that was raised again: %s", r.Verdict)
	}
}

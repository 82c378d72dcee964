package runs

import (
	"strings"
	"testing"
	"time"

	"rift/checker/internal/checkertest"
	"rift/checker/verdict"
	"rift/harness/history"
)

// checkLog checks one log of n1.
func checkLog(t *testing.T, n NodeLogs, log string) verdict.Result {
	t.Helper()
	n.Files = []string{checkertest.Log(t, log+"\n")}
	return n.Check(t.Context(), nil)
}

const (
	topLevel   = traceback + "\n  File \"/s.py\", line 9, in <module>\n    main()\n  File \"/s.py\", line 4, in connect\n    d[k]\n"
	rustUnwrap = "thread 'main' (71) panicked at src/wal.rs:8:5:\ncalled `Result::unwrap()` on an `Err` value: "
)

func TestCrashesOfEachRuntime(t *testing.T) {
	for kind, logs := range map[string][]string{
		dataRace: {"WARNING: ThreadSanitizer: data race (pid=7)"},
		sanitizer: {
			"==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x602000000010",
			"==7==WARNING: MemorySanitizer: use-of-uninitialized-value",
			"src/a.c:3:7: runtime error: signed integer overflow: 2147483647 + 1 cannot be represented in type 'int'",
		},
		panicked: {rustUnwrap + "Closed", "thread 'worker' panicked at 'no leader', src/main.rs:2:5"},
		failedAssertion: {
			"store: log.c:12: append: Assertion `index > 0' failed.",
			"/usr/include/c++/12/bits/stl_vector.h:1123: reference std::vector<_Tp>::operator[](size_type): Assertion '__n < this->size()' failed.",
			"Assertion failed: index > 0 (log.c: append: 12)",
			"Assertion failed: (index > 0), function append, file log.c, line 12.",
			"F0102 10:00:00.123456    71 log.cc:12] Check failed: index > 0",
		},
		uncaught: {
			"Exception in thread \"main\" java.lang.IllegalStateException: gap\n\tat a.Connection.read(Connection.java:3)\nINFO connected",
			"Exception in thread \"io\" java.lang.NullPointerException: \"this.socket\" is null",
			topLevel + "KeyError: 3",
			"Exception in thread Thread-1 (apply):\n" + traceback + "\n  File \"threading.py\", line 1, in _bootstrap_inner\nAssertionError",
			"terminate called after throwing an instance of 'std::out_of_range'\n  what():  map::at",
			`{"init terminating in do_boot",{{badmatch,2},[{store,start,0,[]}]}}`,
			"Kernel pid terminated (application_controller) ({application_terminated,store,shutdown})",
		},
		fatalError: {
			"# A fatal error has been detected by the Java Runtime Environment:", "Fatal Python error: Segmentation fault",
			"free(): double free detected in tcache 2", "*** stack smashing detected ***: terminated", "fatal runtime error: stack overflow",
		},
	} {
		for _, log := range logs {
			if r := checkLog(t, NodeLogs{}, "started\n"+log); r.Verdict != verdict.Invalid || len(r.Anomalies) != 1 || r.Anomalies[0].Kind != kind {
				t.Errorf("%s\ngot %s, %v; want one %s", log, r.Verdict, r.Counts, kind)
			}
		}
	}
}

func TestHandledErrorsAreNoCrashes(t *testing.T) {
	for _, log := range []string{
		"10:00:00 [myid:1] - WARN [Sender:2] - Exception in thread pool\njava.lang.NullPointerException\n\tat a.B.run(B.java:3)\nCaused by: java.io.EOFException",
		"10:00:00 ERROR: request failed\n" + traceback + "\n  File \"/ha.py\", line 4, in run_cycle\n    d[k]\nKeyError: 3",
		"Exception occurred during processing of request from ('127.0.0.1', 4)\n" + traceback + "\n  File \"/s.py\", line 4, in handle\nBrokenPipeError",
		"ERROR:root:retrying\n" + topLevel + "KeyError: 3",
		topLevel + "KeyboardInterrupt",
		"=CRASH REPORT==== 2-Jan-2026::10:00:00 ===\n  crasher:\n    exception error: no match of right hand side value 2",
		"[error] <0.7.0> ** Generic server <0.7.0> terminating\n[error] <0.7.0> ** {badmatch,{error,closed}}",
		"(store:7): GLib-CRITICAL **: g_free: assertion 'p != NULL' failed",
		"INFO put value=\"thread 'main' panicked at a.rs:1:1\"",
		"server.go:12: runtime error: recovered",
		"==7==WARNING: ASan doesn't fully support makecontext/swapcontext functions",
	} {
		if r := checkLog(t, NodeLogs{}, log); r.Verdict != verdict.Valid {
			t.Errorf("%s\ngot %s: %s", log, r.Verdict, r.Summary)
		}
	}
}

func TestTheCauseOfACrashDecides(t *testing.T) {
	const refused = "Exception in thread \"main\" java.lang.RuntimeException: join\n\tat a.B.run(B.java:3)\nCaused by: java.net.ConnectException"
	under := func(kind string) NodeLogs { return NodeLogs{Evidence: faultOn(1, kind, "n1", 1, 2)} }
	then := func(state string) NodeLogs {
		return NodeLogs{Views: []history.View{{Node: "n1", State: history.Up, Logged: 999}, {Node: "n1", State: state, Logged: 999}}}
	}
	for _, c := range []struct {
		n    NodeLogs
		log  string
		want verdict.Verdict
	}{
		{NodeLogs{}, refused, verdict.Unknown},
		{NodeLogs{Stops: []string{"ConnectException"}}, refused, verdict.Valid},
		{NodeLogs{}, topLevel + "TimeoutError: timed out", verdict.Unknown},
		{NodeLogs{}, "Kernel pid terminated (application_controller) ({application_start_failure,store,no_tables})", verdict.Unknown},
		{then(history.Up), topLevel + "KeyError: 3", verdict.Valid},
		{then(history.Unreachable), "ERROR: no leader\n" + topLevel + "KeyError: 3", verdict.Invalid},
		{under("files"), rustUnwrap + `Os { code: 24, message: "Too many open files" }`, verdict.Unknown},
		{under("files"), rustUnwrap + "Closed", verdict.Invalid},
		{under("files"), "store: log.c:12: open_log: Assertion `fd >= 0' failed.", verdict.Unknown},
		{under("disk-error"), topLevel + "OSError: [Errno 5] Input/output error", verdict.Unknown},
		{under("disk-error"), topLevel + "TypeError: 'NoneType' object is not iterable", verdict.Invalid},
		{under("disk-error"), "==7==ERROR: AddressSanitizer: attempting double-free", verdict.Invalid},
	} {
		if r := checkLog(t, c.n, c.log); r.Verdict != c.want {
			t.Errorf("%s\ngot %s, want %s: %s", c.log, r.Verdict, c.want, r.Summary)
		}
	}
}

// TestAnExitWithoutAFault has n1 polled once a second, and restarted at 30 s.
func TestAnExitWithoutAFault(t *testing.T) {
	for _, c := range []struct {
		name, polls, short string
		evidence           []history.Evidence
		want               verdict.Verdict
	}{
		{name: "no fault", polls: "++--", want: verdict.Invalid},
		{name: "before the first fault", polls: "++--", evidence: faultOn(1, "partition", "n2", 9, 12), want: verdict.Invalid},
		{name: "after a fault elsewhere", polls: "++--", evidence: faultOn(1, "partition", "n2", 1, 12), want: verdict.Unknown},
		{name: "slow before a fault, exited after it", polls: "+-+++-", evidence: faultOn(1, "pause", "n2", 3, 4), want: verdict.Unknown},
		{name: "never served", polls: "----", want: verdict.Unknown},
		{name: "on a full machine", polls: "++--", short: "memory", want: verdict.Unknown},
	} {
		back := &history.Recovery{Restarted: []history.Restart{{Node: "n1", Time: 30 * time.Second, NoOOMKill: c.short == ""}}}
		n := NodeLogs{Evidence: c.evidence, Phases: []history.Phase{{Recovery: back}}}
		for i, poll := range c.polls {
			state := map[rune]string{'+': history.Up, '-': history.Unreachable}[poll]
			n.Views = append(n.Views, history.View{Node: "n1", Time: time.Duration(i) * time.Second, State: state})
		}
		if r := checkLog(t, n, "started"); r.Verdict != c.want || (c.want == verdict.Invalid) != strings.Contains(r.Summary, "at 2.000 s") {
			t.Errorf("%s: %s, want %s: %s", c.name, r.Verdict, c.want, r.Summary)
		}
	}
}

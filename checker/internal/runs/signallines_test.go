package runs

import (
	"os"
	"path/filepath"
	"testing"

	"rift/checker/verdict"
	"rift/harness/history"
)

func TestAReportOfAFatalSignalIsACrash(t *testing.T) {
	file := filepath.Join(t.TempDir(), "n1.log")
	check := func(line string, views ...history.View) verdict.Verdict {
		if err := os.WriteFile(file, []byte(line+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return NodeLogs{Files: []string{file}, Views: views}.Check(t.Context(), nil).Verdict
	}
	for line, signal := range map[string]string{
		"7:M 01 Jan 00:00:04.100 # Redis 6.0.9 crashed by signal: 11, si_code: 1": "SIGSEGV",
		"[ERROR] mysqld got signal 6 ;":                                           "SIGABRT",
		"*** Caught signal (Bus error) **":                                        "SIGBUS",
		"*** SIGFPE (@0x4011) received by PID 9":                                  "SIGFPE",
		"SIGSEGV: segmentation violation":                                         "SIGSEGV",
		"[alert] worker process 8 exited on signal 11":                            "SIGSEGV",
		"received signal 15":                                                      "",
		"got signal 64":                                                           "",
		"installed a handler for SIGSEGV":                                         "",
	} {
		if got := check(line); (got == verdict.Invalid) != (signal != "") || signal != "" && signalIn(line) != signal {
			t.Errorf("%q is %s with the signal %q, want %q", line, got, signalIn(line), signal)
		}
	}
	up := history.View{Node: "n1", State: history.Up, Logged: 100}
	if got := check("caught SIGBUS, remapping", up, up); got != verdict.Valid {
		t.Errorf("a signal that the node survives is %s", got)
	}
}

package soak

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/reports"
)

// TestFailedAssertionsAreToldApart has two runs, in each of which another assertion failed.
func TestFailedAssertionsAreToldApart(t *testing.T) {
	failed := func(message string) checker.Report {
		return checker.NewReport([]checker.Result{{
			Checker: "assertions", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "assertion-failed"}},
			Table: &checker.Table{Columns: []string{"assertion", "kind", "finding"}, Rows: [][]string{{message, "always", "broken"}, {"other", "always", "held"}}},
		}}, nil)
	}
	for message, want := range map[string]string{
		"one leader": `assertions (assertion-failed), "one leader"`,
		"no gap":     `assertions (assertion-failed), "no gap"`,
	} {
		if got := reports.Causes(failed(message)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if r := (Request{Failures: []string{reports.Causes(failed("one leader"))}}); !r.Has(failed("one leader")) || r.Has(failed("no gap")) {
		t.Error("the soak should have seen only the first failure")
	}
}

func TestCrashesAreDistinguishedByTheirLogLines(t *testing.T) {
	for _, c := range []struct{ checker, kind, summary, want string }{
		{"node-logs", "panic", "Line 7 of n1's log: panic: page 12 is free", `node-logs (panic), "panic: page … is free"`},
		{"node-logs", "panic", "Line 90 of n2's log: panic: page 4 is free", `node-logs (panic), "panic: page … is free"`},
		{"recovery", "no-restart", "n1 cannot restart: it exited 3 times in a row with bad magic.", `recovery (no-restart), "bad magic"`},
		{"recovery", "no-restart", "n1, n2 failed to restart within 20 s.", "recovery (no-restart)"},
	} {
		result := checker.Result{Checker: c.checker, Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: c.kind, Summary: c.summary}}}
		if got := reports.Causes(checker.NewReport([]checker.Result{result}, nil)); got != c.want || !knownCause.MatchString(got) {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestReadKnown(t *testing.T) {
	read := func(text string) ([]string, error) {
		path := filepath.Join(t.TempDir(), "known.txt")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return ReadKnown(path)
	}
	got, err := read("\ufeff# a comment\r\n\r\n  [new] convergence (diverged) + set (lost) \r\nnode-logs (panic), \"panic: # is free\"\n[known since x] bug-3fa9c1 Lost write + more")
	if want := []string{"convergence (diverged)", "set (lost)", `node-logs (panic), "panic: # is free"`, "bug-3fa9c1"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := read("set\nthe set lost an element\n"); err == nil || !strings.Contains(err.Error(), "known.txt:2: invalid failure") {
		t.Errorf("got %v", err)
	}
}

package soak

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/internal/search/ledger/finding"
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
		if got := finding.Causes(failed(message)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if one, other := finding.Symptoms(failed("one leader"))[0], finding.Symptoms(failed("no gap"))[0]; one.Like(other) {
		t.Errorf("%s is like %s", one, other)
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
	for _, line := range []string{
		"the set lost an element", "bug-f0673", "f0673f", "BUG-F0673F", "bug-f0673fa", "bug_f0673f", "bugf0673f", "bug-f0673f, bug-3fa9c1", "-bug-f0673f",
	} {
		if _, err := read("set\n" + line); err == nil || !strings.Contains(err.Error(), "known.txt:2: invalid") {
			t.Errorf("%s: got %v", line, err)
		}
	}
}

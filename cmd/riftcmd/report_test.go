package riftcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/reports"
)

// judgedRun returns the directory of a checked register run with a stale read.
func judgedRun(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	lines := []string{
		`{"index":0,"time":1000000,"process":0,"type":"invoke","f":"write","key":"a","value":"<img src=x>"}`,
		`{"index":1,"time":2000000,"process":0,"type":"ok","f":"write","key":"a","value":"<img src=x>"}`,
		`{"index":2,"time":3000000,"process":1,"type":"invoke","f":"read","key":"a"}`,
		`{"index":3,"time":4000000,"process":1,"type":"ok","f":"read","key":"a","value":null}`,
	}
	if err := os.WriteFile(filepath.Join(dir, history.HistoryFile), []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := history.WriteJSON(filepath.Join(dir, history.TestFile), history.Test{Name: "register", System: "node", Workload: "register", Nodes: 3}); err != nil {
		t.Fatal(err)
	}
	if code, _, errOut := rift(t, "report", dir); code != e2e.ExitUsage || !strings.Contains(errOut, "has not been checked yet") {
		t.Errorf("a report before the verdict: exit %d, %s", code, errOut)
	}
	if code, _, errOut := rift(t, "check", dir); code != e2e.ExitInvalid {
		t.Fatalf("exit %d, %s", code, errOut)
	}
	return dir
}

func TestReportInEveryFormat(t *testing.T) {
	dir := judgedRun(t)
	t.Chdir(t.TempDir()) // for the archive of the issue
	markup := map[string]bool{"html": true, "porcupine": true}
	wants := map[string]string{
		"text": "✗ INVALID", "summary": "✗ INVALID", "markdown": "## ✗ invalid", "junit": "<failure", "json": `"verdict": "invalid"`, "html": "<!DOCTYPE html>",
		"findings": `"title": "Stale read"`, "issue": "**Expected:**", "openmetrics": `rift_run_verdict{verdict="invalid"} 1`, "porcupine": "<title>Porcupine</title>",
	}
	for _, f := range reports.Formats {
		if wants[f.Name] == "" {
			t.Errorf("%s: this test lacks what a report in that format must contain", f.Name)
		}
	}
	for format, want := range wants {
		code, out, errOut := rift(t, "report", dir, "--format", format)
		if code != e2e.ExitValid || !strings.Contains(out, want) || strings.Contains(out, "<img src=x>") && markup[format] {
			t.Errorf("%s: exit %d, %s\n%s", format, code, errOut, out)
		}
	}
	if code, _, errOut := rift(t, "report", dir, "--format", "pdf"); code != e2e.ExitUsage || !strings.Contains(errOut, `invalid --format "pdf"`) {
		t.Errorf("exit %d, %s", code, errOut)
	}
}

func TestExportOfRuns(t *testing.T) {
	dir := judgedRun(t)
	out := filepath.Join(t.TempDir(), "operations.csv")
	code, _, errOut := rift(t, "export", dir, dir, "--format", "csv", "--out", out)
	b, err := os.ReadFile(out)
	if code != e2e.ExitValid || err != nil || strings.Count(string(b), "\r\n") != 5 || !strings.HasPrefix(string(b), "run,index,") {
		t.Errorf("exit %d, %s, %v\n%s", code, errOut, err, b)
	}
	if code, _, errOut := rift(t, "export", t.TempDir()); code != e2e.ExitUsage || !strings.Contains(errOut, history.HistoryFile) {
		t.Errorf("exit %d, %s", code, errOut)
	}
}

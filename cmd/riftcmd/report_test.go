package riftcmd

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/harness/need"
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
	if code, _, errOut := rift(t, "report", dir); code != exitUsage || !strings.Contains(errOut, "has not been checked yet") {
		t.Errorf("a report before the verdict: exit %d, %s", code, errOut)
	}
	if code, _, errOut := rift(t, "check", dir); code != exitInvalid {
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
		if code != exitValid || !strings.Contains(out, want) || strings.Contains(out, "<img src=x>") && markup[format] {
			t.Errorf("%s: exit %d, %s\n%s", format, code, errOut, out)
		}
	}
	if code, _, errOut := rift(t, "report", dir, "--format", "pdf"); code != exitUsage || !strings.Contains(errOut, `invalid --format "pdf"`) {
		t.Errorf("exit %d, %s", code, errOut)
	}
}

func TestExportOfRuns(t *testing.T) {
	dir := judgedRun(t)
	out := filepath.Join(t.TempDir(), "operations.csv")
	code, _, errOut := rift(t, "export", dir, dir, "--format", "csv", "--out", out)
	b, err := os.ReadFile(out)
	if code != exitValid || err != nil || strings.Count(string(b), "\r\n") != 5 || !strings.HasPrefix(string(b), "run,index,") {
		t.Errorf("exit %d, %s, %v\n%s", code, errOut, err, b)
	}
	if code, _, errOut := rift(t, "export", t.TempDir()); code != exitUsage || !strings.Contains(errOut, history.HistoryFile) {
		t.Errorf("exit %d, %s", code, errOut)
	}
}

func TestAnIssueReplaysFromItsArchiveAlone(t *testing.T) {
	need.Full(t)
	store, here := t.TempDir(), t.TempDir()
	if code, out, errOut := process(t, "sim", "--bug", "stale-read", "--seed", "2", "--time", "8s", "--store", store); code != exitInvalid {
		t.Fatalf("exit %d\n%s\n%s", code, out, errOut)
	}
	run, issue := filepath.Join(store, "latest"), filepath.Join(here, "issue.md")
	if err := errors.Join(os.Mkdir(filepath.Join(run, "stopped-1s"), 0o755), os.WriteFile(filepath.Join(run, "stopped-1s", "core"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if code, _, errOut := process(t, "report", run, "--format", "issue", "--out", issue); code != exitValid || !strings.Contains(errOut, "rift-2.tar.gz") {
		t.Fatalf("exit %d, %s", code, errOut)
	}
	text, err := os.ReadFile(issue)
	for _, want := range []string{"> GET /v1/kv/", "< 200 OK", "-raddr", "tar xzf rift-2.tar.gz\nrift replay rift-2 "} {
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%v: the issue lacks %q:\n%s", err, want, text)
		}
	}
	unpacked, err := exec.Command("tar", "-C", here, "-xvzf", filepath.Join(here, "rift-2.tar.gz")).CombinedOutput()
	if err = errors.Join(err, os.RemoveAll(store)); err != nil || strings.Contains(string(unpacked), "core") {
		t.Fatalf("%v\n%s", err, unpacked)
	}
	if code, out, errOut := process(t, "replay", filepath.Join(here, "rift-2"), "--store", store); code != exitInvalid || !strings.Contains(out, "byte-identical") {
		t.Errorf("exit %d\n%s\n%s", code, out, errOut)
	}
}

package riftcmd

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/reports"
)

// soakArgs returns the command line of a soak of short simulated runs.
func soakArgs(wasm, store string, more ...string) []string {
	return append([]string{
		"soak", "--cluster", "sim", "--bin", wasm, "--store", store, "--name", "night", "--seed", "3", "--nodes", "3", "--run-time", "6s",
		"--workloads", "register", "--nemesis", "partition,pause",
	}, more...)
}

// soaked runs a soak to its end.
func soaked(t *testing.T, rift string, args []string) (out string, exit int, record *reports.Soak) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), rift, args...)
	b, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	record, err = reports.ReadSoak(filepath.Join(args[slices.Index(args, "--store")+1], "night"))
	if err != nil {
		t.Fatalf("%v\n%s", err, b)
	}
	return string(b), cmd.ProcessState.ExitCode(), record
}

func TestAResumedSoakFindsAPlantedBug(t *testing.T) {
	rift, wasm, store := built.Program(t, "rift"), built.Program(t, "node.wasm"), t.TempDir()
	_, _, first := soaked(t, rift, soakArgs(wasm, store, "--runs", "1", "--keep", "0", "--bug", "stale-read"))
	out, exit, record := soaked(t, rift, soakArgs(wasm, store, "--runs", "3", "--resume"))
	if len(first.Runs) != 1 || record.Resumed != 1 || record.Runs[0].Dir != first.Runs[0].Dir {
		t.Errorf("the soak had the runs %+v, and after resuming %+v", first.Runs, record.Runs)
	}
	if exit != exitInvalid || record.Counts.Invalid == 0 || len(record.Failures) == 0 || !strings.Contains(out, record.Failures[0].What) || len(record.Runs) != 3 {
		t.Fatalf("exit %d, %+v\n%s", exit, record.Counts, out)
	}
	for _, r := range record.Runs {
		if r.Thinned == (r.Outcome == reports.OutcomeInvalid) {
			t.Errorf("run %d, %s: thinned %t", r.Number, r.Outcome, r.Thinned)
		}
	}
	if len(record.Behaviours) == 0 || !strings.Contains(out, "The store showed") {
		t.Errorf("it has no behaviours:\n%s", out)
	}
	found := record.Failures[0]
	list, _ := exec.Command(rift, "report", filepath.Join(store, record.Name), "--format", "findings").Output()
	if !found.Example.Minimal || !strings.Contains(string(list), `"id": "`+found.ID) || !strings.Contains(string(list), found.Dir) {
		t.Errorf("the finding is %+v, and is listed as %s", found, list)
	}
}

func TestAListedFailureKeepsItsVerdictButNotItsExitCode(t *testing.T) {
	need.Full(t)
	rift, wasm, store := built.Program(t, "rift"), built.Program(t, "node.wasm"), t.TempDir()
	args := []string{"soak", "--cluster", "sim", "--bin", wasm, "--store", store, "--bug", "watch-gap", "-w", "watch", "--nemesis", "clock", "--runs", "1", "--run-time", "3s", "--seed", "1"}
	night := func(name string, more ...string) (string, int) {
		cmd := exec.Command(rift, slices.Concat(args, []string{"--name", name}, more)...)
		out, _ := cmd.CombinedOutput()
		return string(out), cmd.ProcessState.ExitCode()
	}
	if out, exit := night("monday"); exit != exitInvalid || strings.Contains(out, "[new]") {
		t.Fatalf("exit %d\n%s", exit, out)
	}
	out, exit := night("tuesday")
	failure := regexp.MustCompile(`(\[known since monday\] bug-.*)`).FindStringSubmatch(out)
	if exit != exitInvalid || failure == nil {
		t.Fatalf("exit %d\n%s", exit, out)
	}
	known := filepath.Join(store, "known.txt")
	if err := os.WriteFile(known, []byte(failure[1]), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, exit := night("wednesday", "--known", known); exit != exitValid || !strings.Contains(out, "INVALID") || !strings.Contains(out, "[listed as known]") {
		t.Errorf("exit %d\n%s", exit, out)
	}
}

func TestASoakIsRefusedBeforeItBegins(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"--time 0", "--time or --runs must be positive"},
		{"--runs 3 --workloads registr", `invalid --workloads "registr" (did you mean "register"?)`},
		{"--runs 3 --disk-budget much", `invalid --disk-budget "much"`},
		{"--runs 3 --system etcd --workloads bank", "needs the function"},
		{"--cluster sim --jobs 0", "invalid --jobs 0: must be 1 to 64"},
		{"--jobs 2", "--jobs 2 needs --cluster sim"},
		{"--resume", "no soak to resume in"},
	} {
		store := t.TempDir()
		code, _, errOut := rift(t, append(append([]string{"soak"}, strings.Fields(c.args)...), "--store", store)...)
		if left, _ := os.ReadDir(store); code != exitUsage || !strings.Contains(errOut, c.want) || len(left) > 0 {
			t.Errorf("rift soak %s: exit %d, %s, and %d files", c.args, code, errOut, len(left))
		}
	}
}

// TestAKilledSoakGoesOn kills a soak with SIGKILL in the middle of a run.
func TestAKilledSoakGoesOn(t *testing.T) {
	need.Full(t)
	rift, wasm := built.Program(t, "rift"), built.Program(t, "node.wasm")
	store := t.TempDir()
	args := soakArgs(wasm, store, "--runs", "2", "--run-time", "30m", "--jobs", "1")
	cmd := exec.CommandContext(t.Context(), rift, args...)
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	dir := firstRecordIn(t, filepath.Join(store, "night"))
	if _, exit, _ := soaked(t, rift, append(args, "--resume")); exit != exitFailed {
		t.Errorf("a second rift worked in the same folder: exit %d", exit)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // it was killed
	if _, err := os.Stat(filepath.Join(dir, history.ResultsFile)); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("the run had ended before the soak was killed: %v", err)
	}
	if out, err := exec.Command(rift, append(args, "--resume", "--rate", "5")...).CombinedOutput(); err == nil || !strings.Contains(string(out), "cannot change --rate to 5") {
		t.Errorf("another soak went on in its place: %v\n%s", err, out)
	}
	out, exit, record := signalSecondRun(t, rift, append(args, "--resume"), store, syscall.SIGINT)
	if exit != exitUnknown || record.State != reports.SoakStopped && record.State != reports.SoakDone || record.Resumed != 1 || len(record.Runs) != 2 {
		t.Fatalf("exit %d, %+v\n%s", exit, record, out)
	}
	for _, r := range record.Runs {
		if r.Outcome != reports.OutcomeInterrupted {
			t.Errorf("run %d: %s: %s", r.Number, r.Outcome, r.Reason)
		}
		checkComplete(t, filepath.Join(store, "night", r.Dir))
	}
}

func TestAllRunsOfAKilledSoakAreChecked(t *testing.T) {
	need.Full(t)
	rift, store := built.Program(t, "rift"), t.TempDir()
	args := soakArgs(built.Program(t, "node.wasm"), store, "--runs", "2", "--run-time", "30m", "--jobs", "2")
	signalSecondRun(t, rift, args, store, syscall.SIGKILL)
	out, _, record := soaked(t, rift, append(args, "--resume"))
	if record.Counts.Interrupted != 2 || len(record.Runs) != 2 || record.State != reports.SoakDone {
		t.Fatalf("%s: %+v\n%s", record.State, record.Counts, out)
	}
	for _, r := range record.Runs {
		checkComplete(t, filepath.Join(store, "night", r.Dir))
	}
}

// signalSecondRun starts a soak, and sends it a signal once two runs have a history.
func signalSecondRun(t *testing.T, rift string, args []string, store string, sig syscall.Signal) (out string, exit int, record *reports.Soak) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), rift, args...)
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	every := time.NewTicker(20 * time.Millisecond)
	defer every.Stop()
	for range every.C {
		if t.Context().Err() != nil {
			t.Fatal("there is no second run")
		}
		if found, _ := filepath.Glob(filepath.Join(store, "night", "*", history.HistoryFile)); len(found) == 2 && min(bytesIn(found[0]), bytesIn(found[1])) > 0 {
			break
		}
	}
	if err := cmd.Process.Signal(sig); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // the exit code tells
	record, err := reports.ReadSoak(filepath.Join(store, "night"))
	if err != nil {
		t.Fatal(err)
	}
	return said.String(), cmd.ProcessState.ExitCode(), record
}

func bytesIn(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}

func TestASoakGivesUpIfNodesDoNotStart(t *testing.T) {
	need.Full(t)
	needCluster(t)
	store := t.TempDir()
	args := []string{
		"soak", "--system", kvFile(t, ", -no-such-flag"), "--cluster", "local", "--store", store, "--name", "night", "--runs", "9",
		"--run-time", "2s", "--nemesis", "kill",
	}
	out, exit, record := soaked(t, built.Program(t, "rift"), args)
	if exit != exitFailed || len(record.Runs) != 5 || !strings.Contains(out, "No test could be run.") {
		t.Errorf("exit %d after %d runs, want %d after 5\n%s", exit, len(record.Runs), exitFailed, out)
	}
	for _, run := range record.Runs {
		if run.Outcome != reports.OutcomeUnmade || !strings.Contains(run.Reason, "no-such-flag") || strings.Contains(run.Reason, run.Dir) {
			t.Errorf("run %d is %s: %s", run.Number, run.Outcome, run.Reason)
		}
	}
}

package soaks

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"rift/cmd/internal/e2e"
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
func soaked(t *testing.T, args []string) (out string, exit int, record *reports.Soak) {
	t.Helper()
	exit, out = e2e.Output(t, args...)
	return out, exit, recordOf(t, args, out)
}

// recordOf returns the record of the soak that has been run with some arguments.
func recordOf(t *testing.T, args []string, out string) *reports.Soak {
	t.Helper()
	record, err := reports.ReadSoak(filepath.Join(args[slices.Index(args, "--store")+1], "night"))
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return record
}

func TestAResumedSoakFindsAPlantedBug(t *testing.T) {
	need.Full(t)
	wasm, store := built.Program(t, "node.wasm"), t.TempDir()
	_, _, first := soaked(t, soakArgs(wasm, store, "--runs", "1", "--keep", "0", "--bug", "stale-read"))
	out, exit, record := soaked(t, soakArgs(wasm, store, "--runs", "3", "--resume"))
	if len(first.Runs) != 1 || record.Resumed != 1 || record.Runs[0].Dir != first.Runs[0].Dir {
		t.Errorf("the soak had the runs %+v, and after resuming %+v", first.Runs, record.Runs)
	}
	if exit != e2e.ExitInvalid || record.Counts.Invalid == 0 || len(record.Failures) == 0 || !strings.Contains(out, record.Failures[0].What) || len(record.Runs) != 3 {
		t.Fatalf("exit %d, %+v\n%s", exit, record.Counts, out)
	}
	for _, r := range record.Runs {
		if r.Thinned == (r.Outcome == reports.OutcomeInvalid) {
			t.Errorf("run %d, %s: thinned %t", r.Number, r.Outcome, r.Thinned)
		}
	}
	if len(record.Behaviours) == 0 || !strings.Contains(e2e.Details(t, out), "The store showed") {
		t.Errorf("it has no behaviours:\n%s", out)
	}
	found := record.Failures[0]
	_, list, _ := e2e.Rift(t, "report", filepath.Join(store, record.Name), "--format", "findings")
	if !found.Example.Minimal || !strings.Contains(list, `"id": "`+found.ID) || !strings.Contains(list, found.Dir) {
		t.Errorf("the finding is %+v, and is listed as %s", found, list)
	}
}

func TestAListedFailureKeepsItsVerdictButNotItsExitCode(t *testing.T) {
	need.Full(t)
	wasm, store := built.Program(t, "node.wasm"), t.TempDir()
	args := []string{"soak", "--cluster", "sim", "--bin", wasm, "--store", store, "--bug", "watch-gap", "-w", "watch", "--nemesis", "clock", "--runs", "1", "--run-time", "3s", "--seed", "1"}
	night := func(name string, more ...string) (string, int) {
		exit, out := e2e.Output(t, slices.Concat(args, []string{"--name", name}, more)...)
		return out, exit
	}
	if out, exit := night("monday"); exit != e2e.ExitInvalid || strings.Contains(out, "[new]") {
		t.Fatalf("exit %d\n%s", exit, out)
	}
	out, exit := night("tuesday")
	failure := regexp.MustCompile(`(\[still failing since monday\] bug-.*)`).FindStringSubmatch(out)
	if exit != e2e.ExitInvalid || failure == nil {
		t.Fatalf("exit %d\n%s", exit, out)
	}
	known := filepath.Join(store, "known.txt")
	if err := os.WriteFile(known, []byte(failure[1]), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, exit := night("wednesday", "--known", known); exit != e2e.ExitValid || !strings.Contains(out, "INVALID") || !strings.Contains(out, "[listed as known]") {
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
		{"--jobs 2 --cluster auto", "--jobs 2 needs --cluster sim"},
		{"--resume", "no soak to resume in"},
	} {
		store := t.TempDir()
		code, _, errOut := e2e.Rift(t, append(append([]string{"soak"}, strings.Fields(c.args)...), "--store", store)...)
		if left, _ := os.ReadDir(store); code != e2e.ExitUsage || !strings.Contains(errOut, c.want) || len(left) > 0 {
			t.Errorf("rift soak %s: exit %d, %s, and %d files", c.args, code, errOut, len(left))
		}
	}
}

// TestAKilledSoakGoesOn kills a soak with SIGKILL in the middle of a run.
func TestAKilledSoakGoesOn(t *testing.T) {
	need.Full(t)
	wasm, store := built.Program(t, "node.wasm"), t.TempDir()
	args := soakArgs(wasm, store, "--runs", "2", "--run-time", "30m", "--jobs", "1")
	first := e2e.StartRift(t, args...)
	dir := recorded(t, filepath.Join(store, "night"), 1)
	if _, exit, _ := soaked(t, append(args, "--resume")); exit != e2e.ExitFailed {
		t.Errorf("a second rift worked in the same folder: exit %d", exit)
	}
	first.Signal(t, syscall.SIGKILL)
	if _, err := os.Stat(filepath.Join(dir, history.ResultsFile)); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("the run had ended before the soak was killed: %v", err)
	}
	e2e.Expect(t, e2e.ExitUsage, "cannot change --rate to 5", append(args, "--resume", "--rate", "5")...)
	if err := os.WriteFile(filepath.Join(dir, history.PinFile), nil, 0o644); err != nil { // or its repetition replaces it
		t.Fatal(err)
	}
	out, exit, record := signalSecondRun(t, append(args, "--resume"), store, syscall.SIGINT)
	checkComplete(t, dir)
	if exit != e2e.ExitUnknown || record.State != reports.SoakStopped || record.Resumed != 1 || len(record.Runs) != 1 {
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
	store := t.TempDir()
	args := soakArgs(built.Program(t, "node.wasm"), store, "--runs", "2", "--run-time", "30m", "--jobs", "2")
	signalSecondRun(t, args, store, syscall.SIGKILL)
	out, _, record := soaked(t, append(args, "--resume", "--time", "1ns")) // which leaves no time to repeat them
	if record.Counts.Interrupted != 2 || len(record.Runs) != 2 || record.State != reports.SoakDone {
		t.Fatalf("%s: %+v\n%s", record.State, record.Counts, out)
	}
	for _, r := range record.Runs {
		checkComplete(t, filepath.Join(store, "night", r.Dir))
	}
}

// signalSecondRun starts a soak, and sends it a signal once two runs have a history.
func signalSecondRun(t *testing.T, args []string, store string, sig syscall.Signal) (out string, exit int, record *reports.Soak) {
	t.Helper()
	p := e2e.StartRift(t, args...)
	recorded(t, filepath.Join(store, "night"), 2)
	exit = p.Signal(t, sig)
	return p.Output(), exit, recordOf(t, args, p.Output())
}

func TestASoakGivesUpIfNodesDoNotStart(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	store := t.TempDir()
	args := []string{
		"soak", "--system", e2e.KVFile(t, ", -no-such-flag"), "--cluster", "local", "--store", store, "--name", "night", "--runs", "9",
		"--run-time", "2s", "--nemesis", "kill",
	}
	out, exit, record := soaked(t, args)
	if exit != e2e.ExitFailed || len(record.Runs) != 5 || !strings.Contains(out, "No test could be run.") {
		t.Errorf("exit %d after %d runs, want %d after 5\n%s", exit, len(record.Runs), e2e.ExitFailed, out)
	}
	for _, run := range record.Runs {
		if run.Outcome != reports.OutcomeUnmade || !strings.Contains(run.Reason, "no-such-flag") || strings.Contains(run.Reason, run.Dir) {
			t.Errorf("run %d is %s: %s", run.Number, run.Outcome, run.Reason)
		}
	}
}

func TestASoakThatNeverBeganIsNotResumedWithTheReferenceNode(t *testing.T) {
	t.Parallel()
	store := t.TempDir()
	if err := os.Mkdir(filepath.Join(store, "night"), 0o755); err != nil {
		t.Fatal(err)
	}
	e2e.Expect(t, e2e.ExitUsage, "repeat the command that started it", "soak", "--resume", "--name", "night", "--runs", "1", "--store", store)
}

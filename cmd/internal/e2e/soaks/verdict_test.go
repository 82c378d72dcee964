package soaks

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/need"
	"rift/reports"
)

// TestAListedIDHidesNoOtherLostWrite has two bugs that both lose acknowledged writes in a power
// failure: one syncs its log too early, and the other its table too late.
func TestAListedIDHidesNoOtherLostWrite(t *testing.T) {
	need.Full(t)
	t.Parallel()
	night := func(mistake, runs string, more ...string) (string, int, *reports.Soak) {
		file := e2e.CrashStore(t, "log", mistake)
		args := []string{"soak", file, "--store", filepath.Dir(file), "--name", "night", "--seed", "1", "--jobs", "1", "--runs", runs}
		return soaked(t, slices.Concat(args, []string{"-w", "durability", "--nemesis", "power:one", "--run-time", "4s", "--rate", "60", "-c", "2"}, more))
	}
	out, exit, first := night("sync-first", "1")
	if exit != e2e.ExitInvalid || first.Failures[0].ID == "" {
		t.Fatalf("exit %d\n%s", exit, out)
	}
	known := filepath.Join(t.TempDir(), "known.txt")
	if err := os.WriteFile(known, []byte(first.Failures[0].Name()), 0o644); err != nil {
		t.Fatal(err)
	}
	out, exit, again := night("sync-first", "5", "--known", known)
	confirmed := func(r reports.SoakRun) bool { return len(r.Failures) > 0 && len(r.Failures[0].GoneWithout) > 0 }
	if exit != e2e.ExitValid || !slices.ContainsFunc(again.Runs, confirmed) {
		t.Errorf("the same bug: exit %d\n%s", exit, out)
	}
	if out, exit, other := night("one-sync", "1", "--known", known); exit != e2e.ExitInvalid || other.Failures[0].ID == "" {
		t.Errorf("another bug: exit %d\n%s", exit, out)
	}
}

func TestASoakThatGaveUpIsNotValidAndResumes(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "none")
	program := filepath.Join(filepath.Dir(file), "kv")
	resume := func(runs string, more ...string) (string, int, *reports.Soak) {
		return soaked(t, append([]string{"soak", "--resume", "--store", filepath.Dir(file), "--name", "night", "--runs", runs}, more...))
	}
	if out, exit, _ := resume("6", file, "--seed", "1", "--jobs", "1", "-w", "durability", "--nemesis", "kill", "--disk", "host", "--run-time", "3s", "--rate", "150"); exit != e2e.ExitValid {
		t.Fatalf("exit %d\n%s", exit, out)
	}
	e2e.Rebuild(t, program, "mistake = argv[3];", "return 1;")
	if out, exit, record := resume("40"); exit != e2e.ExitUnknown || record.Counts.Unmade != 5 || record.Counts.Valid != 0 || !strings.Contains(out, "gave up") {
		t.Fatalf("exit %d\n%s", exit, out)
	}
	e2e.Rebuild(t, program, "", "")
	if out, exit, record := resume("2"); exit != e2e.ExitValid || record.Counts.Valid != 2 {
		t.Errorf("exit %d\n%s", exit, out)
	}
}

func TestASoakTriesTheBasicFaultsBeforeItEnds(t *testing.T) {
	need.Full(t)
	t.Parallel()
	args := []string{
		"soak", "--cluster", "sim", "--bin", built.Program(t, "node.wasm"), "--name", "night", "--seed", "3", "--jobs", "1", "--nodes", "3",
		"--run-time", "6s", "-w", "register", "--nemesis", "kill,partition,pause,clock",
	}
	out, exit, record := soaked(t, append(args, "--store", t.TempDir(), "--runs", "1"))
	if exit != e2e.ExitUnknown || len(record.Untried()) == 0 {
		t.Fatalf("one run: exit %d\n%s", exit, out)
	}
	out, exit, record = soaked(t, append(args, "--store", t.TempDir(), "--time", "1ms"))
	if exit != e2e.ExitValid || len(record.Runs) != 3 { // the missing faults take two runs
		t.Errorf("no time: exit %d\n%s", exit, out)
	}
}

package riftcmd

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/harness/need"
	"rift/reports"
)

func TestAReplayTestsAFix(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := crashStore(t, "log", "sync-first")
	dir := lostWrite(t, file)
	store, fixed := filepath.Dir(filepath.Dir(dir)), filepath.Join(filepath.Dir(file), "fixed")
	rebuild(t, fixed, "return strstr(mistake, name) != NULL;", "return 0;")
	here, _ := os.Getwd()
	relative, err := filepath.Rel(here, fixed)
	if err != nil {
		t.Fatal(err)
	}
	expect(t, exitValid, "✓ FIXED", "replay", dir, "--bin", relative, "--store", store, "--times", "7")
	if latest, _ := filepath.EvalSymlinks(filepath.Join(store, "latest")); latest != dir {
		t.Errorf("the latest run is %s, want %s", latest, dir)
	}
	if _, err := os.Stat(filepath.Join(dir, history.ReplaysFile)); err == nil {
		t.Error("the replay of the fix counts as one of the run")
	}
}

// lostWrite returns a short run in which a store that syncs too early loses its last write.
func lostWrite(t *testing.T, file string) (dir string) {
	t.Helper()
	return simulatePlan(t, exitInvalid, "at 300ms power one loss=all for 20ms\n", file, "-w", "durability", "--time", "500ms", "--rate", "50", "-c", "1", "--holds", "none")
}

// rebuild builds the store of crashStore with a replacement in its source.
func rebuild(t *testing.T, program, old, new string) {
	t.Helper()
	source := read(t, "testdata/crashes/store.c")
	cc := exec.CommandContext(t.Context(), "cc", "-O1", "-o", program, "-x", "c", "-")
	cc.Stdin = strings.NewReader(strings.Replace(source, old, new, 1))
	if out, err := cc.CombinedOutput(); err != nil || !strings.Contains(source, old) {
		t.Fatalf("replace %q: %v\n%s", old, err, out)
	}
}

func TestALogLineNeitherFixesABugNorChangesTheHistory(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := crashStore(t, "log", "sync-first")
	dir := lostWrite(t, file)
	store, program := t.TempDir(), filepath.Join(filepath.Dir(file), "kv")
	rebuild(t, program, "records++;", `fprintf(stderr, "appended record %d\n", records++);`)
	expect(t, exitInvalid, "has changed since the run, and this replay ran the old version", "replay", dir, "--store", t.TempDir())
	expect(t, exitInvalid, "NOT FIXED", "replay", dir, "--bin", program, "--store", store)
	replays, _ := filepath.Glob(filepath.Join(store, "replay", "*"))
	if len(replays) != 1 || !strings.Contains(read(t, filepath.Join(replays[0], "nodes/n1.log")), "appended record 1") {
		t.Fatalf("the replays %q lack the new line", replays)
	}
	if read(t, filepath.Join(replays[0], history.HistoryFile)) != read(t, filepath.Join(dir, history.HistoryFile)) {
		t.Error("the log line has changed the history")
	}
}

// TestAFailureBecomesATestThatSurvivesRebuilds fixes the bug in the system file, and runs the
// commands that Rift prints.
func TestAFailureBecomesATestThatSurvivesRebuilds(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := crashStore(t, "log", "sync-first")
	p := project{t: t, dir: filepath.Dir(file), run: lostWrite(t, file)}
	p.expect(exitValid, "The case expects this violation", "adopt", p.run)
	p.write("kv.yaml", strings.Replace(read(t, file), "sync-first", "none", 1))
	adopt := printedArgs(t, p.expect(exitValid, "✓ FIXED", "replay", p.run, "--system", "kv.yaml", "--times", "10"), "adopt")
	regress := printedArgs(t, p.expect(exitValid, "the one that `rift replay` has confirmed", adopt...), "regress")
	p.expect(exitValid, "tries with other timing", regress...)
	p.write("kv.yaml", strings.Replace(read(t, file), "none", "sync-first", 1))
	rebuild(t, filepath.Join(p.dir, "kv"), "records++;", "records++, usleep(700);")
	p.expect(exitInvalid, "expected no violation", regress...)
	p.expect(exitFailed, "expected no violation", adopt...)
}

// TestABugThatHasOnlyMovedIsNotFixed has a store that empties its log before it has a new one. The
// change creates a file earlier, so that the fault at that call comes before the damage.
func TestABugThatHasOnlyMovedIsNotFixed(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := crashStore(t, "log", "empty-log-first")
	const plan = "at 0s before create:next.tmp during serving kill one for 20ms\n"
	dir := simulatePlan(t, exitInvalid, plan, file, "-w", "durability", "--time", "3s", "--rate", "100", "-c", "4")
	moved := filepath.Join(filepath.Dir(file), "moved")
	rebuild(t, moved, "static void roll(void) {", `static void roll(void) { close(open_file("next.tmp", O_CREAT));`)
	expect(t, exitInvalid, "The new build fails with the kill fault", "replay", dir, "--bin", moved, "--store", t.TempDir())
}

// TestASoakListsEachBugOnce has a store that loses data in a crash while it rolls its log, and does
// not start after a power failure there.
func TestASoakListsEachBugOnce(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := crashStore(t, "log", "empty-log-first+rename-first")
	store := filepath.Dir(file)
	// With an hour to run, the soak may shrink for ten minutes.
	var record *reports.Soak
	for runs := 1; record == nil || len(record.Failures) < 2 || slices.ContainsFunc(record.Failures, func(g reports.SoakGroup) bool { return g.ID == "" }); runs++ {
		args := []string{"soak", "--resume", "--store", store, "--name", "night", "--runs", fmt.Sprint(runs)}
		if runs == 1 {
			args = append(args, file, "--seed", "1", "--crash-states", "--time", "1h")
		}
		out, _, now := soaked(t, args)
		if record = now; record.Enumeration.Finished() || record.Flags["cluster"] != history.Simulated {
			t.Fatal(out)
		}
	}
	_, out, _ := process(t, "report", filepath.Join(store, "night"), "--format", "findings")
	for _, want := range []string{"Lost write after a crash", "No restart after a power failure", "renamed from next.tmp before its data was synced", "rename next.tmp to CURRENT"} {
		if len(record.Failures) != 2 || !strings.Contains(out, want) {
			t.Fatalf("want two findings, and %q in\n%s", want, out)
		}
	}
}

func TestAStoreThatDoesNotStartLeavesReports(t *testing.T) {
	t.Parallel()
	file, store := tutorialStore(t, "import sys\n", `import sys; sys.exit("::error::\x1b[31m no config")`+"\n"), t.TempDir()
	expect(t, exitFailed, `:\x3aerror::\x1b[31m no config`, "sim", file, "--store", store)
	latest := filepath.Join(store, "latest")
	expect(t, exitValid, "no config", "report", latest, "--format", "markdown")
	if junit := read(t, filepath.Join(latest, "junit.xml")); !strings.Contains(junit, "set-up") {
		t.Errorf("junit.xml does not mention the set-up:\n%s", junit)
	}
}

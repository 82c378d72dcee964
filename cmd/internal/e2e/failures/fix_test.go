package failures

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
)

func TestAReplayTestsAFix(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "sync-first")
	dir := lostWrite(t, file)
	store, fixed := filepath.Dir(filepath.Dir(dir)), filepath.Join(filepath.Dir(file), "fixed")
	e2e.Rebuild(t, fixed, "return strstr(mistake, name) != NULL;", "return 0;")
	here, _ := os.Getwd()
	relative, err := filepath.Rel(here, fixed)
	if err != nil {
		t.Fatal(err)
	}
	e2e.Expect(t, e2e.ExitValid, "✓ FIXED", "replay", dir, "--bin", relative, "--store", store, "--times", "7")
	if latest, _ := filepath.EvalSymlinks(filepath.Join(store, "latest")); latest != dir {
		t.Errorf("the latest run is %s, want %s", latest, dir)
	}
	if _, err := os.Stat(filepath.Join(dir, history.ReplaysFile)); err == nil {
		t.Error("the replay of the fix counts as one of the run")
	}
}

func TestABuildThatRefusesToReadWhatItLostIsNotFixed(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "sync-first")
	dir, hiding := lostWrite(t, file), filepath.Join(filepath.Dir(file), "hiding")
	e2e.Rebuild(t, hiding, `"404 Not Found"`, `(key[0] == 'd' ? "503 Service Unavailable" : "404 Not Found")`) // the workload's keys
	e2e.Expect(t, e2e.ExitUnknown, "final reads fail with the same seed", "replay", dir, "--bin", hiding, "--store", t.TempDir(), "--times", "1")
}

// TestABuildThatDoesNotRestartHidesTheBug covers a failed restart that is a violation, and one that
// is none because a disk error came before it.
func TestABuildThatDoesNotRestartHidesTheBug(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "sync-first")
	hiding := filepath.Join(filepath.Dir(file), "hiding")
	e2e.Rebuild(t, hiding, "tail_size = decode_all(b, start);", `if ((tail_size = decode_all(b, start)) > start) fail(name, "corrupt");`)
	const power = "at 300ms power one loss=all for 20ms\n"
	run := func(plan string) string {
		return e2e.SimulatePlan(t, e2e.ExitInvalid, plan, file, "-w", "values", "--time", "320ms", "--rate", "200", "-c", "1", "--holds", "none")
	}
	e2e.Expect(t, e2e.ExitUnknown, "final reads fail with the same seed",
		"replay", run("at 100ms before write:log* disk-error one error=short op=call for 1ms\n"+power), "--bin", hiding, "--store", t.TempDir(), "--times", "1")
	e2e.Expect(t, 125, "another bug may hide it", "bisect", run(power), "--system", file, "--bin", hiding, "--store", t.TempDir())
}

// TestOneUnreadableTryDoesNotEndABisection has builds that refuse to read lost data in half of
// their runs, depending on the timing. One of the two does so with the run's own seed.
func TestOneUnreadableTryDoesNotEndABisection(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "sync-first")
	dir, build := lostWrite(t, file), filepath.Join(filepath.Dir(file), "build")
	const coin = `({ static struct timespec first; if (!first.tv_sec) clock_gettime(CLOCK_REALTIME, &first); __builtin_parity(first.tv_nsec); })`
	for _, c := range []struct {
		refuses string
		exit    int
		want    string
	}{
		{coin, e2e.ExitInvalid, "✗ BAD"},
		{"!" + coin, e2e.ExitInvalid, "✗ BAD"},
		{"1", 125, "? SKIP  This build's final reads fail"},
	} {
		e2e.Rebuild(t, build, `"404 Not Found"`, `(key[0] == 'd' && `+c.refuses+` ? "503 Service Unavailable" : "404 Not Found")`)
		e2e.Expect(t, c.exit, c.want, "bisect", dir, "--system", file, "--bin", build, "--store", t.TempDir())
	}
}

// lostWrite returns a short run in which a store that syncs too early loses its last write.
func lostWrite(t *testing.T, file string) (dir string) {
	t.Helper()
	return e2e.SimulatePlan(t, e2e.ExitInvalid, "at 300ms power one loss=all for 20ms\n", file, "-w", "durability", "--time", "500ms", "--rate", "50", "-c", "1", "--holds", "none")
}

func TestALogLineNeitherFixesABugNorChangesTheHistory(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "sync-first")
	dir := lostWrite(t, file)
	store, program := t.TempDir(), filepath.Join(filepath.Dir(file), "kv")
	e2e.Rebuild(t, program, "records++;", `fprintf(stderr, "appended record %d\n", records++);`)
	e2e.Expect(t, e2e.ExitInvalid, "has changed since the run, and this replay ran the old version", "replay", dir, "--store", t.TempDir())
	e2e.Expect(t, e2e.ExitInvalid, "NOT FIXED", "replay", dir, "--bin", program, "--store", store)
	replays, _ := filepath.Glob(filepath.Join(store, "replay", "*"))
	if len(replays) != 1 || !strings.Contains(e2e.Read(t, filepath.Join(replays[0], "nodes/n1.log")), "appended record 1") {
		t.Fatalf("the replays %q lack the new line", replays)
	}
	if e2e.Read(t, filepath.Join(replays[0], history.HistoryFile)) != e2e.Read(t, filepath.Join(dir, history.HistoryFile)) {
		t.Error("the log line has changed the history")
	}
}

// TestAFailureBecomesATestThatSurvivesRebuilds fixes the bug in the system file, and runs the
// commands that Rift prints.
func TestAFailureBecomesATestThatSurvivesRebuilds(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "sync-first")
	p := project{t: t, dir: filepath.Dir(file), run: lostWrite(t, file)}
	p.expect(e2e.ExitValid, "The case expects this violation", "adopt", p.run)
	p.write("kv.yaml", strings.Replace(e2e.Read(t, file), "sync-first", "none", 1))
	adopt := printedArgs(t, p.expect(e2e.ExitValid, "✓ FIXED", "replay", p.run, "--system", "kv.yaml", "--times", "10"), "adopt")
	regress := printedArgs(t, p.expect(e2e.ExitValid, "so the case has", adopt...), "regress")
	p.expect(e2e.ExitValid, "tries with other timing", regress...)
	p.write("kv.yaml", strings.Replace(e2e.Read(t, file), "none", "sync-first", 1))
	e2e.Rebuild(t, filepath.Join(p.dir, "kv"), "records++;", "records++, usleep(700);")
	p.expect(e2e.ExitInvalid, "expected no violation", regress...)
	p.expect(e2e.ExitFailed, "expected no violation", adopt...)

	// A soak runs the case unless its flags rule that out, and then it says so. Its own run is too
	// short for a verdict.
	soak := []string{"soak", "kv.yaml", "--cluster", "sim", "--runs", "1", "--run-time", "500ms", "--seed", "1"}
	p.expect(e2e.ExitInvalid, "recheck  ✗ regressions/", append(soak, "--store", "same", "--nodes", "1")...)
	p.expect(e2e.ExitUnknown, "flags rule out: regressions/", append(soak, "--store", "other", "--workloads", "register", "--nemesis", "kill")...)
	p.expect(e2e.ExitInvalid, "recheck  ✗ regressions/", append(soak, "--store", "patient", "--op-timeout", "2s")...)
	p.write("copy.yaml", e2e.Read(t, file))
	p.expect(e2e.ExitUnknown, "other system files: regressions/", slices.Concat([]string{"soak", "copy.yaml", "--store", "copy"}, soak[2:])...)

	// A case that takes all of a soak's time does not leave it without a run.
	p.write("kv.yaml", strings.Replace(e2e.Read(t, file), "sync-first", "none", 1))
	p.expect(e2e.ExitValid, "recheck  ✓ regressions/", "soak", "kv.yaml", "--cluster", "sim", "--time", "1ms", "--jobs", "1", "--seed", "1", "--store", "brief")
}

// TestABugThatHasOnlyMovedIsNotFixed has a store that empties its log before it has a new one. The
// change creates a file earlier, so that the fault at that call comes before the damage.
func TestABugThatHasOnlyMovedIsNotFixed(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "empty-log-first")
	const plan = "at 0s before create:next.tmp during serving kill one for 20ms\n"
	dir := e2e.SimulatePlan(t, e2e.ExitInvalid, plan, file, "-w", "durability", "--time", "3s", "--rate", "100", "-c", "4")
	moved := filepath.Join(filepath.Dir(file), "moved")
	e2e.Rebuild(t, moved, "static void roll(void) {", `static void roll(void) { close(open_file("next.tmp", O_CREAT));`)
	e2e.Expect(t, e2e.ExitInvalid, "The new build fails with the kill fault", "replay", dir, "--bin", moved, "--store", t.TempDir())
}

func TestAFixThatEndsWithARestartIsNotFixed(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "sync-first")
	partial := filepath.Join(filepath.Dir(file), "partial")
	e2e.Rebuild(t, partial, "tail_size += b.size;", `static size_t first; if (!first) first = tail_size; if (first <= 8) flush(tail); tail_size += b.size;`)
	e2e.Expect(t, e2e.ExitInvalid, "The new build fails with the faults repeated", "replay", lostWrite(t, file), "--bin", partial, "--store", t.TempDir())
}

func TestAStoreThatDoesNotStartLeavesReports(t *testing.T) {
	t.Parallel()
	file, store := e2e.TutorialStore(t, "import sys\n", `import sys; sys.exit("::error::\x1b[31m no config")`+"\n"), t.TempDir()
	e2e.Expect(t, e2e.ExitFailed, `:\x3aerror::\x1b[31m no config`, "sim", file, "--store", store)
	latest := filepath.Join(store, "latest")
	e2e.Expect(t, e2e.ExitValid, "no config", "report", latest, "--format", "markdown")
	if junit := e2e.Read(t, filepath.Join(latest, "junit.xml")); !strings.Contains(junit, "set-up") {
		t.Errorf("junit.xml does not mention the set-up:\n%s", junit)
	}
}

package riftcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/history"
)

func TestAReplayTestsAFix(t *testing.T) {
	t.Parallel()
	file := tutorialStore(t)
	dir := simulatePlan(t, exitInvalid, powerCut, briefly(file)...)
	store, fixed := filepath.Dir(filepath.Dir(dir)), filepath.Join(filepath.Dir(file), "fixed.py")
	text := strings.Replace(read(t, filepath.Join(filepath.Dir(file), "kv.py")), "log.flush()", synced, 1)
	if err := os.WriteFile(fixed, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	here, _ := os.Getwd()
	relative, err := filepath.Rel(here, fixed)
	if err != nil {
		t.Fatal(err)
	}
	expect(t, exitValid, "with "+relative+", the violation is gone with seed 1", "replay", dir, "--bin", relative, "--store", store)
	if latest, _ := filepath.EvalSymlinks(filepath.Join(store, "latest")); latest != dir {
		t.Errorf("the latest run is %s, want %s", latest, dir)
	}
	if _, err := os.Stat(filepath.Join(dir, history.ReplaysFile)); err == nil {
		t.Error("the replay of the fix counts as one of the run")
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

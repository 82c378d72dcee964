package soaks

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

// searchArgs returns the command line of a small search.
func searchArgs(wasm, store string, more ...string) []string {
	return append([]string{"sim", "--bin", wasm, "--store", store, "--nodes", "3", "--time", "6s", "--nemesis", "partition,pause"}, more...)
}

func TestSearchFindsAPlantedBugAndStops(t *testing.T) {
	t.Parallel()
	wasm, store := built.Program(t, "node.wasm"), t.TempDir()
	exit, out := e2e.Output(t, searchArgs(wasm, store, "--bug", "stale-read", "--seeds", "1..30", "--jobs", "1")...)
	if exit != e2e.ExitInvalid || !strings.Contains(out, " 1 invalid") || !regexp.MustCompile(`Seen in seed \d+, as linearizable \(`).MatchString(out) {
		t.Fatalf("exit %d\n%s", exit, out)
	}
	folders, err := filepath.Glob(filepath.Join(store, "register", "*"))
	if err != nil || len(folders) != 1+strings.Count(out, " unknown     ") {
		t.Fatalf("only the directories of runs that are not valid should be kept: %v, %v", folders, err)
	}
	checkComplete(t, filepath.Join(store, "latest"))
}

func TestSearchOfAHealthyNodeLeavesNothing(t *testing.T) {
	need.Full(t)
	t.Parallel()
	wasm, store := built.Program(t, "node.wasm"), t.TempDir()
	code, out := e2e.Output(t, searchArgs(wasm, store, "--seeds", "1..2", "--jobs", "2", "--keep-going")...)
	// Such a short run may be inconclusive, if its faults find no target.
	if code != e2e.ExitValid && code != e2e.ExitUnknown || !strings.Contains(out, "Rare situations that were never reached") {
		t.Fatalf("exit %d\n%s", code, out)
	}
	if folders, err := filepath.Glob(filepath.Join(store, "register", "*")); err != nil || len(folders) != strings.Count(out, " unknown     ") {
		t.Errorf("left: %v, %v\n%s", folders, err, out)
	}
}

func TestCtrlCLeavesCompleteFolders(t *testing.T) {
	wasm, store := built.Program(t, "node.wasm"), t.TempDir()
	p := e2e.StartRift(t, searchArgs(wasm, store, "--seeds", "1..1000", "--time", "10m", "--jobs", "1")...)
	dir := recorded(t, filepath.Join(store, "register"), 1)
	if exit := p.Signal(t, syscall.SIGINT); exit != e2e.ExitUnknown || !strings.Contains(p.Output(), "1 interrupted") {
		t.Errorf("exit %d\n%s", exit, p.Output())
	}
	checkComplete(t, dir)
}

// recorded waits until n of the runs in a directory have a history, and returns the first of them.
func recorded(t *testing.T, runs string, n int) string {
	t.Helper()
	for every := time.Tick(20 * time.Millisecond); ; <-every {
		files, _ := filepath.Glob(filepath.Join(runs, "*", history.HistoryFile)) // the pattern is valid
		files = slices.DeleteFunc(files, func(file string) bool {
			info, err := os.Stat(file)
			return err != nil || info.Size() == 0
		})
		if len(files) >= n {
			return filepath.Dir(files[0])
		}
	}
}

// checkComplete checks that a run directory has all the files of a finished run.
func checkComplete(t *testing.T, dir string) {
	t.Helper()
	for _, name := range []string{history.TestFile, history.PlanFile, history.HistoryFile, history.ResultsFile, history.ReportFile, history.JUnitFile, "nodes/n1.log"} {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Size() == 0 {
			t.Errorf("%s: %v, or it is empty", name, err)
		}
	}
}

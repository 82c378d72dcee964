package riftcmd

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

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
	rift, wasm := built.Program(t, "rift"), built.Program(t, "node.wasm")
	store := t.TempDir()
	out, err := exec.CommandContext(t.Context(), rift, searchArgs(wasm, store, "--bug", "stale-read", "--seeds", "1..30", "--jobs", "1")...).CombinedOutput()
	failed := new(exec.ExitError)
	if !errors.As(err, &failed) || failed.ExitCode() != exitInvalid {
		t.Fatalf("%v\n%s", err, out)
	}
	if text := string(out); !strings.Contains(text, " 1 invalid") || !regexp.MustCompile(`Seen in seed \d+, as linearizable \(`).MatchString(text) {
		t.Errorf("it prints:\n%s", text)
	}
	folders, err := filepath.Glob(filepath.Join(store, "register", "*"))
	if err != nil || len(folders) != 1+strings.Count(string(out), " unknown     ") {
		t.Fatalf("only the directories of runs that are not valid should be kept: %v, %v", folders, err)
	}
	checkComplete(t, filepath.Join(store, "latest"))
}

func TestSearchOfAHealthyNodeLeavesNothing(t *testing.T) {
	need.Full(t)
	t.Parallel()
	rift, wasm := built.Program(t, "rift"), built.Program(t, "node.wasm")
	store := t.TempDir()
	cmd := exec.CommandContext(t.Context(), rift, searchArgs(wasm, store, "--seeds", "1..2", "--jobs", "2", "--keep-going")...)
	out, err := cmd.CombinedOutput()
	// Such a short run may be inconclusive, if its faults find no target.
	if code := cmd.ProcessState.ExitCode(); code != exitValid && code != exitUnknown || !strings.Contains(string(out), "Rare situations that were never reached") {
		t.Fatalf("%v\n%s", err, out)
	}
	if folders, err := filepath.Glob(filepath.Join(store, "register", "*")); err != nil || len(folders) != strings.Count(string(out), " unknown     ") {
		t.Errorf("left: %v, %v\n%s", folders, err, out)
	}
}

func TestCtrlCLeavesCompleteFolders(t *testing.T) {
	rift, wasm := built.Program(t, "rift"), built.Program(t, "node.wasm")
	store := t.TempDir()
	cmd := exec.CommandContext(t.Context(), rift, searchArgs(wasm, store, "--seeds", "1..1000", "--time", "10m", "--jobs", "1")...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	dir := firstRecord(t, store)
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != exitUnknown {
		t.Errorf("%v\n%s", err, said.String())
	}
	if !strings.Contains(said.String(), "1 interrupted") {
		t.Errorf("it tells:\n%s", said.String())
	}
	checkComplete(t, dir)
}

// firstRecord waits until a run has recorded something, and returns its directory.
func firstRecord(t *testing.T, store string) string {
	t.Helper()
	return firstRecordIn(t, filepath.Join(store, "register"))
}

func firstRecordIn(t *testing.T, runs string) string {
	t.Helper()
	every := time.NewTicker(20 * time.Millisecond)
	defer every.Stop()
	for {
		select {
		case <-t.Context().Done():
			t.Fatal("no run has recorded anything")
		case <-every.C:
		}
		files, err := filepath.Glob(filepath.Join(runs, "*", history.HistoryFile))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			if info, err := os.Stat(file); err == nil && info.Size() > 0 {
				return filepath.Dir(file)
			}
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

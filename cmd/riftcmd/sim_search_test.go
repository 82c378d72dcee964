package riftcmd

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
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
	out, err := exec.CommandContext(t.Context(), rift, searchArgs(wasm, store, "--bug", "stale-read", "--seeds", "1..30")...).CombinedOutput()
	failed := new(exec.ExitError)
	if !errors.As(err, &failed) || failed.ExitCode() != exitInvalid {
		t.Fatalf("%v\n%s", err, out)
	}
	text := string(out)
	if !strings.Contains(text, "1 failed") || !strings.Contains(text, "linearizable: stale-read\n") {
		t.Errorf("it tells:\n%s", text)
	}
	words := strings.Join(strings.Fields(text), " ")
	if strings.Contains(words, "committed-entries-same never") || !strings.Contains(words, "snapshot taken") {
		t.Errorf("it tells:\n%s", text)
	}
	folders, err := filepath.Glob(filepath.Join(store, "register", "*"))
	if err != nil || len(folders) != 1 {
		t.Fatalf("the folder of the failing run alone should be kept: %v, %v", folders, err)
	}
	checkComplete(t, folders[0])
}

func TestSearchOfAHealthyNodeLeavesNothing(t *testing.T) {
	need.Full(t)
	t.Parallel()
	rift, wasm := built.Program(t, "rift"), built.Program(t, "node.wasm")
	store := t.TempDir()
	cmd := exec.CommandContext(t.Context(), rift, searchArgs(wasm, store, "--seeds", "1..2", "--jobs", "2", "--keep-going")...)
	out, err := cmd.CombinedOutput()
	// Such a short run may be inconclusive, if its faults find no target.
	if code := cmd.ProcessState.ExitCode(); code != exitValid && code != exitUnknown || !strings.Contains(string(out), "2 seeds in") || !strings.Contains(string(out), ", 0 failed") {
		t.Fatalf("%v\n%s", err, out)
	}
	if folders, err := filepath.Glob(filepath.Join(store, "register", "*")); err != nil || len(folders) > 0 {
		t.Errorf("left: %v, %v", folders, err)
	}
}

func TestCtrlCLeavesCompleteFolders(t *testing.T) {
	rift, wasm := built.Program(t, "rift"), built.Program(t, "node.wasm")
	store := t.TempDir()
	cmd := exec.CommandContext(t.Context(), rift, searchArgs(wasm, store, "--seeds", "1..1000", "--time", "10m")...)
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

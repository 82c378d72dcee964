package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/built"
	"rift/harness/need"
	"rift/internal/search/regression"
)

func TestMain(m *testing.M) { os.Exit(built.Main(m)) }

// regress has the program make a case again.
func regress(t *testing.T, path string) (exit int, out string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), built.Program(t, "rift"), "regress", path)
	b, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(b)
}

// TestRegressions makes every violation that was adopted again: with its planted bug it shows, and
// without it nothing does.
func TestRegressions(t *testing.T) {
	need.Full(t)
	paths, err := filepath.Glob(filepath.Join("testdata", "regressions", "*.json"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("%d cases: %v", len(paths), err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".json"), func(t *testing.T) {
			if exit, out := regress(t, path); exit != 0 {
				t.Errorf("exit %d\n%s", exit, out)
			}
		})
	}
}

// TestARegressionIsSeen wants a case's violation of a node without the planted bug.
func TestARegressionIsSeen(t *testing.T) {
	need.Full(t)
	r, err := regression.Read(filepath.Join("testdata", "regressions", "lost-ack-of-an-isolated-leader.json"))
	if err != nil {
		t.Fatal(err)
	}
	r.Test.Bugs = nil
	b, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "case.json")
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if exit, out := regress(t, path); exit != 3 || !strings.Contains(out, "not reproduced with any of 5 seeds") {
		t.Errorf("exit %d\n%s", exit, out)
	}
}

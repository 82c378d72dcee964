package riftcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
)

func TestASimulatedNodeThatHangsIsAViolation(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	t.Parallel()
	dir := t.TempDir()
	build := exec.CommandContext(t.Context(), need.Program(t, "cc"), "-w", "-pthread", "-o", filepath.Join(dir, "kv"), "testdata/hang.c")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	const kill = "at 1s kill one for 100ms\n"
	for how, want := range map[string]string{"spin": "kv spins in a loop", "deadlock": "kv is deadlocked"} {
		file := filepath.Join(dir, how+".yaml")
		text := "program: ./kv\nrun: [$DATA, " + how + "]\nport: 8080\nnodes: 1\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		run := simulatePlan(t, exitInvalid, kill, file, "--time", "2s")
		if results := read(t, filepath.Join(run, history.ResultsFile)); !strings.Contains(results, want) {
			t.Errorf("%s: the results are\n%s", how, results)
		}
	}
	// Another kill ends the hang, even after more than a minute.
	simulatePlan(t, exitValid, kill+"at 65s kill one for 100ms\n", filepath.Join(dir, "spin.yaml"), "--time", "70s", "--rate", "25")
}

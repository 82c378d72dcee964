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

// compileC builds a program in a new directory, and returns its path.
func compileC(t *testing.T, source, name string, flags ...string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), name)
	flags = append(flags, "-w", "-pthread", "-o", program, source, "-lrt")
	if out, err := exec.CommandContext(t.Context(), need.Program(t, "cc"), flags...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

func TestACommandHangsOnlyIfNothingCanReleaseIt(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	store := inProject(t, map[string]string{"waits": read(t, compileC(t, "testdata/commands/waits.c", "waits"))})
	for _, c := range []struct{ how, limit, hang string }{
		{"requests", "2s", "is deadlocked"}, {"timer", "1m", "is deadlocked"}, {"spin", "1m", "spins in a loop"},
	} {
		args := []string{"sim", "--store", store, "--seed", "1", "--holds", history.WakeUps, "--time", c.limit, "--", "./waits", c.how}
		runRift(t, exitValid, args)
		runRift(t, exitInvalid, append(args, "forever"), c.hang)
	}
}

func TestASimulatedNodeThatHangsIsAViolation(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	t.Parallel()
	dir := filepath.Dir(compileC(t, "testdata/hang.c", "kv"))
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

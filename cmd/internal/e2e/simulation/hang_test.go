package simulation

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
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
	store := e2e.InProject(t, map[string]string{"waits": e2e.Read(t, compileC(t, "testdata/waits.c", "waits"))})
	for _, c := range []struct{ how, limit, hang string }{
		{"requests", "2s", "is deadlocked"}, {"timer", "1m", "is deadlocked"}, {"spin", "1m", "spins in a loop"},
	} {
		args := []string{"sim", "--store", store, "--seed", "1", "--holds", history.WakeUps, "--time", c.limit, "--", "./waits", c.how}
		e2e.Match(t, e2e.ExitValid, args)
		e2e.Match(t, e2e.ExitInvalid, append(args, "forever"), c.hang)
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
		run := e2e.SimulatePlan(t, e2e.ExitInvalid, kill, file, "--time", "2s")
		if results := e2e.Read(t, filepath.Join(run, history.ResultsFile)); !strings.Contains(results, want) {
			t.Errorf("%s: the results are\n%s", how, results)
		}
	}
	// Another kill ends the hang, even after more than a minute.
	e2e.SimulatePlan(t, e2e.ExitValid, kill+"at 65s kill one for 100ms\n", filepath.Join(dir, "spin.yaml"), "--time", "70s", "--rate", "25")
}

// Writes to the log usually switch no thread. In this loop, they are the only calls at which Go's
// runtime can give the processor to another goroutine.
func TestAGoroutineThatNeverBlocksIsPreempted(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	t.Parallel()
	dir := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", dir, "./testdata/hog").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for seed := range 4 {
		e2e.ExpectIn(t, dir, e2e.ExitValid, "", "sim", "--seed", strconv.Itoa(seed+1), "--", "./hog")
	}
}

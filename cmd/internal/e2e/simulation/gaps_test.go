package simulation

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
)

// These tests check which builds of the stores in testdata/races get holds and coverage.

// heldRun simulates a correct store, and returns the run and the output.
func heldRun(t *testing.T, file string, flags ...string) (*history.Run, string) {
	t.Helper()
	store := t.TempDir()
	code, out := e2e.Output(t, slices.Concat([]string{"sim", "--seed", "1", "--store", store}, crowded(file), flags)...)
	run, err := history.Load(filepath.Join(store, "latest"))
	if code != e2e.ExitValid || err != nil {
		t.Fatalf("exit code %d, %v\n%s", code, err, out)
	}
	return run, out
}

func heldInCode(run *history.Run) bool {
	return slices.ContainsFunc(run.Holds, func(h history.Hold) bool { return h.Place != history.WakeUps })
}

func objcopy(t *testing.T, file string, flags ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), need.Program(t, "objcopy"), append(flags, filepath.Join(filepath.Dir(file), "kv"))...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func TestAStoreMayBeCalledNode(t *testing.T) {
	t.Parallel()
	file := raceStore(t, "C with code outside .text", "none")
	dir := filepath.Dir(file)
	if err := errors.Join(os.Rename(filepath.Join(dir, "kv"), filepath.Join(dir, "node")),
		os.WriteFile(file, []byte(strings.Replace(e2e.Read(t, file), "./kv", "./node", 1)), 0o644)); err != nil {
		t.Fatal(err)
	}
	run, out := heldRun(t, file, "--holds", "get,put")
	for _, function := range []string{"get+", "put+"} {
		if !slices.ContainsFunc(run.Holds, func(h history.Hold) bool { return strings.HasPrefix(h.Place, function) }) {
			t.Errorf("no thread was held at %s\n%s", function, out)
		}
	}
	if s := run.Simulation; len(s.Gaps) > 0 || len(s.Coverage) != 1 || s.Coverage[0].Program != "node" {
		t.Errorf("the coverage is %v, and the gaps are %v", s.Coverage, s.Gaps)
	}
}

func TestPositionIndependentGoGetsHoldsAndCoverage(t *testing.T) {
	need.Full(t)
	t.Parallel()
	need.Program(t, "cc")
	file := raceStore(t, "Go as distributions build it", "none")
	objcopy(t, file, "--rename-section", ".gopclntab=.data.rel.ro", "--rename-section", ".go.module=.data") // as before Go 1.26
	plan := filepath.Join(t.TempDir(), "plan")
	if err := os.WriteFile(plan, []byte("on function:(*store).swap hold-thread one for 200ms\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	run, out := heldRun(t, file, "--holds", "all", "--plan", plan)
	if s := run.Simulation; !heldInCode(run) || len(s.Coverage) != 1 || s.Processors < 2 || len(s.Gaps) > 0 {
		t.Errorf("%d holds, %d processors, coverage %v, gaps %v\n%s", len(run.Holds), s.Processors, s.Coverage, s.Gaps, out)
	}
	if ran := e2e.Read(t, filepath.Join(run.Dir, history.RanFile)); !strings.Contains(ran, "of kv in main.(*store).swap") {
		t.Errorf("the faults ran as\n%s", ran)
	}
}

// checkGap checks that a run of a store reports one gap, and returns its description.
func checkGap(t *testing.T, file string, reason history.GapReason) string {
	t.Helper()
	want := history.Gap{Program: "kv", Reason: reason}
	run, out := heldRun(t, file, "--holds", "all", "--time", "1s")
	if s := run.Simulation; !slices.Equal(s.Gaps, history.Gaps{want}) || len(s.Coverage) > 0 || heldInCode(run) != want.Held() {
		t.Errorf("%d holds, coverage %v, gaps %v", len(run.Holds), s.Coverage, s.Gaps)
	}
	if strings.Count(out, want.String()) != 1 || !strings.Contains(e2e.Read(t, filepath.Join(run.Dir, history.ReportFile)), want.String()) {
		t.Errorf("the output or the report lacks the gap\n%s", out)
	}
	return want.String()
}

func TestAStrippedProgramIsAGap(t *testing.T) {
	t.Parallel()
	checkGap(t, raceStore(t, "stripped C", "none"), history.GapStripped)
}

func TestAProgramWithoutFunctionsIsAGap(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := raceStore(t, "stripped C", "none")
	objcopy(t, file, "-R", ".eh_frame", "-R", ".eh_frame_hdr")
	line := checkGap(t, file, history.GapNoFunctions)
	args := slices.Concat([]string{"sim", "--store", t.TempDir()}, crowded(file), []string{"--time", "1s"})
	if code, out := e2e.Output(t, append(args, "--nemesis", "none", "--seeds", "1..2")...); code != e2e.ExitValid || strings.Count(out, line) != 1 {
		t.Errorf("a search exited with %d\n%s", code, out)
	}
	e2e.Expect(t, e2e.ExitFailed, line, append(args, "--seed", "1", "--holds", "swap")...)
}

package soaks

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
)

// The soak is resumed after each run.
func TestACorrectStoreRecoversFromAllCrashStates(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "header", "none")
	for runs := 1; ; runs++ {
		args := []string{"soak", "--resume", "--store", filepath.Dir(file), "--name", "night", "--runs", fmt.Sprint(runs)}
		if runs == 1 {
			args = append(args, file, "--cluster", "sim", "--seed", "1", "--crash-states")
		}
		out, _, record := soaked(t, args)
		if record.Counts.Valid < len(record.Runs) {
			t.Fatal(out)
		}
		if record.Enumeration.Finished() {
			e2e.InOrder(t, e2e.Details(t, out), "The store recovered from all")
			return
		}
	}
}

func TestJobsDoNotChangeTheRunsOfASoak(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "none")
	// series describes the runs, and reports whether the first two overlap.
	series := func(jobs string) (runs []string, overlap bool) {
		args := []string{"soak", file, "--cluster", "sim", "--seed", "1", "--store", t.TempDir(), "--name", "night", "--runs", "4", "--rate", "100", "--jobs", jobs}
		out, exit, record := soaked(t, args)
		if exit != e2e.ExitValid || record.Counts.Valid != 4 {
			t.Fatalf("exit %d\n%s", exit, out)
		}
		for _, r := range record.Runs {
			runs = append(runs, fmt.Sprint(r.Source, r.Seed, r.Faults, r.Succeeded, r.Cost))
		}
		first := record.Runs[0]
		return runs, record.Runs[1].Started.Before(first.Started.Add(time.Duration(first.Took)))
	}
	serial, overlap := series("1")
	if overlap {
		t.Error("with one job, the first two runs overlap")
	}
	parallel, overlap := series("2")
	if !overlap {
		t.Error("with two jobs, the first two runs do not overlap")
	}
	if !slices.Equal(serial, parallel) {
		t.Errorf("one job ran %q, and two ran %q", serial, parallel)
	}
}

func TestAShutdownAndTheRecoveryAfterItCanBeCrashed(t *testing.T) {
	t.Parallel()
	file := e2e.CrashStore(t, "log", "none")
	dir := filepath.Dir(file)
	plan := filepath.Join(dir, "shutdown.plan")
	text := `at 200ms restart one for 1ms
		optional then after rename during shutdown power one for 20ms
		at 400ms restart one for 1ms
		optional then before any during recovery kill one for 20ms
		at 600ms restart one for 1ms
		optional then before mkdir during shutdown kill one for 20ms`
	if err := os.WriteFile(plan, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	args := []string{"sim", file, "--plan", plan, "-w", "durability", "--time", "20s", "--rate", "200", "--seed", "1", "--store", dir}
	if out, err := exec.CommandContext(t.Context(), built.Program(t, "rift"), args...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	injected := make(map[int]history.Evidence)
	for _, e := range history.LoadRecords(filepath.Join(dir, "latest")).Evidence {
		if e.Step == history.StepInject {
			injected[e.Fault] = e
		}
	}
	for id, stage := range map[int]string{2: history.StageShutdown, 4: history.StageRecovery} {
		if e := injected[id]; !injected[id-1].Proven || !e.Proven || e.Event.Point.Stage != stage {
			t.Errorf("the crash during %s: %+v, after %+v", stage, e, injected[id-1])
		}
	}
	if e := injected[6]; !e.Unfired || !strings.Contains(e.Summary, "the shutdown ended first") {
		t.Errorf("the crash at a call that the shutdown does not make: %+v", e)
	}
}

func TestAReadOfARecoveryCanFail(t *testing.T) {
	t.Parallel()
	file := e2e.CrashStore(t, "log", "none")
	dir := filepath.Dir(file)
	plan := filepath.Join(dir, "read.plan")
	text := "at 200ms kill one for 1ms\nthen before read during recovery disk-error one op=call for 1ms"
	if err := os.WriteFile(plan, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	_, out, _ := e2e.Rift(t, "sim", file, "--plan", plan, "-w", "durability", "--time", "1s", "--rate", "100", "--seed", "1", "--store", dir)
	failed := slices.ContainsFunc(history.LoadRecords(filepath.Join(dir, "latest")).Evidence, func(e history.Evidence) bool {
		return e.Kind == "disk-error" && e.Proven && e.Event != nil && e.Event.Point.IsRead()
	})
	if log, _ := os.ReadFile(filepath.Join(dir, "latest", history.NodesDir, "n1.log")); !failed || !strings.Contains(string(log), "read") {
		t.Errorf("the node has logged %q\n%s", log, out)
	}
}

var allMistakes = flag.Bool("mistakes", false, "let TestCrashMistakesAreFound try all of them")

func TestCrashMistakesAreFound(t *testing.T) {
	need.Full(t)
	for i, name := range []string{
		"header one-sync", "log retry-fsync", "log hasty-shutdown", "log keep-torn-tail", "log short-write", "log marker-first",
		"log late-table-sync", "log pointer-in-place", "log empty-log-fatal", "log exclusive-temporary", "log empty-log-first",
		"log ignore-fsync-error", "log no-checksum", "log sync-first", "segments newest-first", "slots unsynced-journal",
	} {
		t.Run(name, func(t *testing.T) {
			if i > 2 {
				need.Asked(t, *allMistakes, "make mistakes")
			}
			t.Parallel()
			engine, mistake, _ := strings.Cut(name, " ")
			file := e2e.CrashStore(t, engine, mistake)
			e2e.ExpectUntil(t, filepath.Dir(file), e2e.ExitInvalid, " invalid  ",
				"soak", file, "--cluster", "sim", "--seed", "1", "--crash-states", "--jobs", "1")
		})
	}
}

// BenchmarkCrashStates compares how many different faults an enumeration and random crash-point
// runs inject per CPU second. A fault is a crash point with a kind and its arguments.
func BenchmarkCrashStates(b *testing.B) {
	file := e2e.CrashStore(b, "log", "none")
	rate := func(args ...string) float64 {
		dir := b.TempDir()
		args = append([]string{"soak", file, "--cluster", "sim", "--seed", "1", "--store", dir, "--name", "night", "--keep", "100"}, args...)
		cmd := exec.CommandContext(b.Context(), built.Program(b, "rift"), args...)
		if out, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("%v\n%s", err, out)
		}
		runs, _ := filepath.Glob(filepath.Join(dir, "night", "2*"))
		faults := make(map[string]bool)
		for _, path := range runs {
			run := history.LoadRecords(path)
			for _, e := range run.Evidence {
				if e.Proven && e.Event != nil && !e.Event.Nearest {
					faults[fmt.Sprint(e.Event.Point, e.Kind, run.Plan.Faults[e.Fault-1].Args)] = true
				}
			}
		}
		return float64(len(faults)) / (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
	}
	for b.Loop() {
		enumerated := rate("--crash-states", "--runs", "8")
		random := rate("--nemesis", "crash-point", "--workloads", "durability", "--run-time", "20s", "--runs", "6")
		b.ReportMetric(enumerated, "states/cpu-s")
		b.ReportMetric(random, "random-states/cpu-s")
		b.ReportMetric(enumerated/random, "ratio")
	}
}

func TestANodeThatStopsServingAfterADiskErrorIsRestarted(t *testing.T) {
	need.Full(t)
	t.Parallel()
	const plan = "at 1s before sync disk-error one op=call for 1ms"
	file, args := e2e.CrashStore(t, "log", "hang-on-error"), []string{"-w", "durability", "--time", "14s", "--rate", "40", "--op-timeout", "1s"}
	dir := e2e.SimulatePlan(t, e2e.ExitValid, plan, append(args, file)...)
	if evidence := e2e.Read(t, filepath.Join(dir, history.EvidenceFile)); !strings.Contains(evidence, "n1 had served no request for 6s and was restarted") {
		t.Error(evidence)
	}
	// A store that claims to survive the error must recover by itself.
	if err := os.WriteFile(file, []byte(e2e.Read(t, file)+"recovery: 3s\nsurvives: [disk-error]\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	e2e.SimulatePlan(t, e2e.ExitInvalid, plan, append(args, file)...)
}

// The leader hears nothing from a follower without power. Raft's own timeout would take over 15 s.
func TestANodeCatchesUpAfterLosingPowerWhileInstallingASnapshot(t *testing.T) {
	need.Machine(t, native.Able(t.Context()))
	need.Full(t)
	t.Parallel()
	const plan = `at 1s kill n3 for 5s
		at 5500ms before sync:snapshots/#-#-#.tmp/state.bin by n3 power n3 loss=all for 200ms`
	dir := e2e.SimulatePlan(t, e2e.ExitValid, plan, "--engine", "native", "--bin", built.Program(t, "node"), "--nodes", "3", "-w", "values",
		"--time", "9s", "--rate", "50", "--set", "value-mix=bulk,snapshot-threshold=20,trailing-logs=10")
	phases := history.LoadRecords(dir).Phases
	at := slices.IndexFunc(phases, func(p history.Phase) bool { return p.Recovery != nil })
	if took := phases[at].Recovery.Took; took > 6*time.Second { // of virtual time
		t.Errorf("the recovery took %s", took)
	}
}

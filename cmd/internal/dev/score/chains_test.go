package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

// plantedStore builds a planted store. It returns rift, and a function that simulates the store.
func plantedStore(t *testing.T, name string) (string, func(flags ...string) (*history.Run, checker.Report)) {
	t.Helper()
	program := built.Program(t, "rift")
	t.Chdir(need.Module(t))
	if err := runMake(t.Context(), "bin/score/planted-"+name); err != nil {
		t.Fatal(err)
	}
	return program, func(flags ...string) (*history.Run, checker.Report) {
		t.Helper()
		args := strings.Fields(fmt.Sprintf("sim cmd/internal/dev/score/planted/%s/store.yaml --bin bin/score/planted-%[1]s -w set -c 12 --rate 25 --holds none", name))
		dir, report, err := untilChecked(t.Context(), program, t.TempDir(), append(args, flags...))
		if err != nil {
			t.Fatal(err)
		}
		run, err := history.Load(dir)
		if err != nil {
			t.Fatal(err)
		}
		return run, report
	}
}

func TestFaultsWaitForRareCode(t *testing.T) {
	need.Full(t)
	_, simulate := plantedStore(t, "raft")
	plan := filepath.Join(t.TempDir(), "plan")
	if err := os.WriteFile(plan, []byte(`
		at 2s kill leader for 10s until next
		then on rare-message:on_vote hold-traffic one mode=message for 50ms
		lane lag at 6s kill one for 5s
		then on rare-sync:on_snapshot since heal kill one for 50ms
		then on rare-code:on_snapshot hold-thread one for 50ms`), 0o600); err != nil {
		t.Fatal(err)
	}
	run, report := simulate("--plan", plan, "--time", "14s", "--set", "snapshot-every=70", "--seed", "1")
	if report.Verdict != checker.Valid {
		t.Fatal(report.Reason)
	}
	step := func(fault int, step string) history.Evidence {
		return run.Evidence[slices.IndexFunc(run.Evidence, func(e history.Evidence) bool { return e.Fault == fault && e.Step == step })]
	}
	for fault, function := range map[int]string{2: "on_vote", 4: "on_snapshot", 5: "on_snapshot"} {
		if e := step(fault, history.StepInject); !e.Proven || e.Event == nil || !strings.HasPrefix(e.Event.Code, function) || e.Nodes[0] != e.Event.Node {
			t.Errorf("fault %d: %+v", fault, e)
		}
	}
	if gap := step(1, history.StepHeal).Time - step(2, history.StepInject).Time; gap.Abs() > 10*time.Millisecond {
		t.Errorf("the first fault was healed %s after the next", gap)
	}
	for function, rare := range map[string]bool{"on_vote": true, "on_append": false, "log_load": false} {
		if slices.ContainsFunc(run.Simulation.RareCode, func(c history.RareCode) bool { return c.Name == function }) != rare {
			t.Errorf("%s is rare: %t", function, !rare)
		}
	}
}

func TestChainsFindABackupThatNeverCatchesUp(t *testing.T) {
	need.Full(t)
	program, simulate := plantedStore(t, "vr")
	for seed := 1; seed <= 40; seed++ { // which ones fail depends on the compiler
		flags := strings.Fields(fmt.Sprint("--nemesis scenario:chains,partition,hold-traffic --pace 600ms --time 40s --seed ", seed))
		run, report := simulate(append(flags, "--set", "bug=stale-source")...)
		if report.Verdict != checker.Invalid {
			continue
		}
		if !slices.ContainsFunc(run.Views, func(v history.View) bool { return v.Stalled > 0 }) {
			t.Errorf("no view has the stall: %s", report.Reason)
		}
		if _, twin := simulate(flags...); twin.Verdict != checker.Valid {
			t.Errorf("without the bug: %s", twin.Reason)
		}
		out, _ := exec.CommandContext(t.Context(), program, "replay", run.Dir, "--store", t.TempDir()).CombinedOutput()
		if !strings.Contains(string(out), "identical") {
			t.Errorf("the replay printed\n%s", out)
		}
		return
	}
	t.Error("no seed shows the bug")
}

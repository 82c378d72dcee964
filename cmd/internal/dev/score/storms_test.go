package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/need"
)

func writePlan(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "plan")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// injection returns the evidence of a fault's injection.
func injection(run *history.Run, fault int) history.Evidence {
	return run.Evidence[slices.IndexFunc(run.Evidence, func(e history.Evidence) bool { return e.Fault == fault && e.Step == history.StepInject })]
}

func TestAPowerFailureWaitsForAMessageAheadOfASync(t *testing.T) {
	need.Full(t)
	_, simulate := plantedStore(t, "raft")
	flags := []string{"--plan", writePlan(t, "at 1s optional on unsynced-send within 3s power followers for 100ms"), "--time", "6s", "--seed", "1"}
	if run, _ := simulate(flags...); !injection(run, 1).Unfired {
		t.Errorf("the followers sync before they respond, but: %s", injection(run, 1).Summary)
	}
	if run, _ := simulate(append(flags, "--set", "bug=follower-no-sync")...); !injection(run, 1).Proven || injection(run, 1).Measures["lost_bytes"] == 0 {
		t.Errorf("the followers never sync, but: %s", injection(run, 1).Summary)
	}
}

func TestARotationMovesToAnotherNode(t *testing.T) {
	need.Full(t)
	_, simulate := plantedStore(t, "raft")
	const rounds = 8
	plan := "at 1s on send partition isolate-one for 5s until next\n" +
		strings.Repeat("then on send nth 2 by others within 4s partition isolate-one for 5s until next\n", rounds-1)
	run, report := simulate("--plan", writePlan(t, plan), "--time", "20s", "--seed", "1")
	if report.Verdict != checker.Valid {
		t.Fatal(report.Reason)
	}
	for id := 2; id <= rounds; id++ {
		away, next := injection(run, id-1).Event.Node, injection(run, id)
		if !next.Proven || next.Event.Node == away || next.Event.Peer == away {
			t.Errorf("while %s was away: %s", away, next.Summary)
		}
	}
}

func TestAStormFindsReplaysAndShrinks(t *testing.T) {
	need.Full(t)
	program, simulate := plantedStore(t, "raft")
	for seed := 1; seed <= 40; seed++ { // which ones fail depends on the compiler
		flags := strings.Fields(fmt.Sprint("--nemesis scenario:storms --pace 500ms --time 6s --seed ", seed))
		run, report := simulate(append(flags, "--set", "bug=follower-no-sync")...)
		if report.Verdict != checker.Invalid {
			continue
		}
		if _, twin := simulate(flags...); twin.Verdict != checker.Valid {
			t.Errorf("without the bug: %s", twin.Reason)
		}
		if out, _ := exec.CommandContext(t.Context(), program, "replay", run.Dir, "--store", t.TempDir()).CombinedOutput(); !strings.Contains(string(out), "byte-identical") {
			t.Errorf("the replay printed\n%s", out)
		}
		store := t.TempDir()
		out, _ := exec.CommandContext(t.Context(), program, "shrink", run.Dir, "--store", store, "--trials", "1").CombinedOutput()
		if small, err := history.Load(filepath.Join(store, "latest")); err != nil || len(small.Plan.Faults) >= len(run.Plan.Faults) {
			t.Errorf("shrinking %d faults printed\n%s", len(run.Plan.Faults), out)
		}
		return
	}
	t.Error("no seed shows the bug")
}

// A fourth member that does not exist makes the store need all three nodes.
func TestAMajorityMustServeAfterAStorm(t *testing.T) {
	need.Full(t)
	program, simulate := plantedStore(t, "raft")
	plan := writePlan(t, `
		lane storm:cuts at 1s every 3s times 4 kill leader for 100ms
		lane storm:majority at 14s kill one for 100ms`)
	flags := []string{"--plan", plan, "--time", "15s", "--seed", "1"}
	if _, report := simulate(flags...); report.Verdict != checker.Valid {
		t.Errorf("the correct store: %s", report.Reason)
	}
	text, err := os.ReadFile("cmd/internal/dev/score/planted/raft/store.yaml")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "store.yaml")
	if err := os.WriteFile(file, []byte(strings.Replace(string(text), "$IPS", `"$IPS,192.0.2.1"`, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	args := append([]string{"sim", file, "--bin", "bin/score/planted-raft", "-w", "set", "-c", "12", "--rate", "25", "--holds", "none"}, flags...)
	_, report, err := untilChecked(t.Context(), program, t.TempDir(), args)
	if err != nil || !slices.ContainsFunc(report.Results, func(r checker.Result) bool { return r.Checker == "liveness" && r.Verdict == checker.Invalid }) {
		t.Errorf("the store that needs all nodes: %v, %s", err, report.Reason)
	}
}

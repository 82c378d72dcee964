package nodes

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/cmd/internal/e2e"
	"rift/harness"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
)

// TestACoreThatCannotServeIsCaught runs a liveness phase whose core is not a majority, as if no
// leader could be elected. The checker must find that the healthy node's clients made no progress,
// and the run must still heal everything.
func TestACoreThatCannotServeIsCaught(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	o := runspec.Options{
		System: "node", Program: built.Program(t, "node"), Workload: "register", Time: time.Second, OpTimeout: 500 * time.Millisecond,
		Nodes: 3, Concurrency: "2n", Seed: 1, Liveness: 3 * time.Second,
	}
	spec, err := runspec.New(o)
	if err != nil {
		t.Fatal(err)
	}
	plan := spec.Plan()
	if len(plan.Core) != 2 || len(plan.Faults) != 1 {
		t.Fatalf("of three nodes, %v are left in peace and %v are hit", plan.Core, plan.Faults)
	}
	plan.Core = plan.Core[:1]
	plan.Faults = nil
	for _, node := range harness.NodeNames(3) {
		if node != plan.Core[0] {
			plan.Faults = append(plan.Faults, history.PlannedFault{
				ID: len(plan.Faults) + 1, Phase: history.LivenessPhase, Lane: node, Kind: "pause", Target: node, For: history.Duration(o.Liveness),
			})
		}
	}
	run := runPlan(t, spec, plan)
	report := judge.Run(t.Context(), run, spec.Workload)
	var found checker.Result
	for _, r := range report.Results {
		if r.Checker == "liveness" {
			found = r
		}
	}
	if found.Verdict != checker.Invalid || !strings.Contains(found.Summary, "completed within 3 s") {
		t.Errorf("%s: %s", found.Verdict, found.Summary)
	}
	if last := run.Phases[len(run.Phases)-1]; last.Name != history.FinalPhase || last.Note != "" {
		t.Errorf("the last phase is %+v", last)
	}
}

// runPlan runs a plan that cannot be expressed on the command line.
func runPlan(t *testing.T, s runspec.Spec, plan history.Plan) *history.Run {
	t.Helper()
	owner, err := harness.Claim()
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := owner.Release(); err != nil {
			t.Error(err)
		}
	}()
	dir, err := history.Create(t.TempDir(), s.Test)
	if err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.DiscardHandler)
	hosts, err := harness.NewLocal(harness.HostsOptions{Tag: owner.Tag, Dir: dir, Data: filepath.Join(harness.DataRoot(), owner.Tag), Log: log})
	if err != nil {
		t.Fatal(err)
	}
	if err := history.WriteJSON(filepath.Join(dir, history.PlanFile), plan); err != nil {
		t.Fatal(err)
	}
	if err := harness.Run(t.Context(), harness.Spec{
		Test: s.Test, Plan: plan, Main: s.Main(), Final: s.Final(), System: s.System, Hosts: hosts, Tag: owner.Tag, Dir: dir, Log: log,
	}); err != nil {
		t.Fatal(err)
	}
	run, err := history.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

package sim_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/built"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim"
	"rift/harness/system"
	"rift/workloads"
)

// outcome runs rift, and describes what must not depend on the kind of cluster: the phases, what
// each fault hit, and whether acknowledged writes were lost.
func outcome(t *testing.T, args ...string) []string {
	t.Helper()
	store := t.TempDir()
	out, _ := exec.CommandContext(t.Context(), built.Program(t, "rift"), append(args, "--store", store)...).CombinedOutput() // the results have the verdict
	dir := filepath.Join(store, "latest")
	run, err := history.Load(dir)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var lines []string
	for _, p := range run.Phases {
		if p.Name != history.ShutDownPhase { // only simulated runs have it
			lines = append(lines, "phase "+p.Name)
		}
	}
	slices.SortStableFunc(run.Evidence, func(a, b history.Evidence) int { return a.Fault - b.Fault })
	for _, e := range run.Evidence {
		lines = append(lines, fmt.Sprintf("%s %s on %v: proven %t, effects %v", e.Step, e.Kind, e.Nodes, e.Proven, e.Effects))
		t.Logf("%s at %s: %s %s", args[0], e.Time, e.Summary, e.Error)
	}
	var results struct {
		Results []struct{ Checker, Verdict string }
	}
	text, err := os.ReadFile(filepath.Join(dir, history.ResultsFile))
	if err != nil || json.Unmarshal(text, &results) != nil || len(results.Results) == 0 {
		t.Fatalf("no results: %v\n%s", err, out)
	}
	return append(lines, results.Results[0].Checker+" is "+results.Results[0].Verdict)
}

// TestSamePlanSameOutcome runs plans on real nodes and in the simulation.
func TestSamePlanSameOutcome(t *testing.T) {
	need.FUSE(t)
	need.Machine(t, harness.LocalAble())
	// If the machine stalls, faults that are overdue come at once. So they are on one lane or wait
	// for each other, and the phase ends after the last, which is optional. A trigger that never
	// fires gives the nodes time to write, counted from the previous fault.
	const mixed = `
lane a at 500ms kill n1 for 500ms
lane a at 1500ms pause n2 for 300ms
lane a at 2s partition links links=n1>n3 for 500ms
lane a at 2500ms optional on log:"never logged" latest 1s power all loss=torn-sectors for 300ms
`
	// The nodes have been down for a second when the power fails. With no-fsync they sync once a
	// second from their start, so they are restarted first, and then killed between two syncs.
	const late = `
lane a at 500ms kill all for 100ms
lane a at 600ms on log:"never logged" latest 3600ms kill all for 2m
optional on fault:kill nth 2 plus 1s power all loss=all for 100ms
`
	type test struct{ flags, plan, want string }
	tests := []test{{"--disk strict --bug no-fsync --durable-after 100ms", late, "set is valid"}}
	for _, model := range harness.DiskModels {
		tests = append(tests, test{"--disk " + model, mixed, "set is valid"}, test{"--disk " + model + " --bug no-fsync", late, "set is invalid"})
	}
	for i, tt := range tests {
		t.Run(tt.flags, func(t *testing.T) {
			if i > 0 {
				need.Full(t)
			}
			t.Parallel()
			plan := filepath.Join(t.TempDir(), "test.plan")
			if err := os.WriteFile(plan, []byte(tt.plan), 0o644); err != nil {
				t.Fatal(err)
			}
			args := append(strings.Fields(tt.flags+" --seed 1 --nodes 3 --workload set --rate 100 --time 2m"), "--plan", plan)
			real := outcome(t, append([]string{"run", "--cluster", "local"}, args...)...)
			simulated := outcome(t, append([]string{"sim"}, args...)...)
			if !slices.Equal(real, simulated) || real[len(real)-1] != tt.want {
				t.Errorf("real nodes:\n%s\n\nthe simulation:\n%s\n\nwant the same, ending in %q", strings.Join(real, "\n"), strings.Join(simulated, "\n"), tt.want)
			}
		})
	}
}

// TestClientsBackOff has one client whose node is down, and measures its pauses.
func TestClientsBackOff(t *testing.T) {
	if doneQuickly(t) {
		return
	}
	run := trial{seed: 1, length: 3 * time.Second, nodes: 1, faults: "at 500ms kill all for 2s", change: func(s *sim.Spec) {
		s.Main = registerOps(2000)
	}}.run(t, node(t))
	ops, err := run.History.Operations()
	if err != nil {
		t.Fatal(err)
	}
	var pauses []time.Duration
	for i, op := range ops[:len(ops)-1] {
		if op.Type == history.Fail && strings.Contains(op.Error, "connection refused") {
			pauses = append(pauses, ops[i+1].Invoked-op.Completed)
		}
	}
	const ms = time.Millisecond
	if want := []time.Duration{5 * ms, 10 * ms, 20 * ms, 40 * ms, 80 * ms, 160 * ms}; !slices.Equal(slices.Compact(pauses), want) {
		t.Errorf("the client paused for %v, want %v", slices.Compact(pauses), want)
	}
}

// stuck is the reference node, but n2 always reports the same revision.
type stuck struct{ harness.Simulated }

func (s stuck) Over(transport func(harness.Node) http.RoundTripper) harness.Simulated {
	return stuck{s.Simulated.Over(transport)}
}

func (s stuck) View(ctx context.Context, n harness.Node) (history.View, error) {
	v, err := s.Simulated.View(ctx, n)
	if n.Name == "n2" {
		v.Revision, v.Applied, v.StateHash = 1, 1, ""
	}
	return v, err
}

func TestAReplicaThatIsLeftBehindIsFound(t *testing.T) {
	need.Full(t)
	if doneQuickly(t) {
		return
	}
	run := trial{seed: 1, length: time.Second, change: func(s *sim.Spec) { s.System = stuck{system.Reference{}} }}.run(t, node(t))
	r := checker.Convergence{Views: run.Views, Phases: run.Phases}.Check(t.Context(), run.History)
	if r.Verdict != checker.Invalid || r.Anomalies[0].Kind != "left-behind" {
		t.Errorf("the verdict is %s: %s", r.Verdict, r.Summary)
	}
}

func registerOps(rate float64) gen.Generator {
	return gen.Stagger(1, rate, workloads.All[0].Main(workloads.Params{Seed: 1, Nodes: 1, Concurrency: 1}))
}

package sim_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim"
	"rift/nemesis"
	"rift/workloads"
)

// everyKind is a plan with every kind of fault that can be simulated, each where others leave it
// something to hit; a node may end over a message that was changed on its way, and stay down.
const everyKind = `
at 0s kill one for 300ms
at 500ms power all loss=torn-sectors for 300ms
at 2s clock n1 skew=bump offset=-1h for 500ms
at 2600ms clock n2,n3 skew=slow rate=0.5 for 500ms
at 2s duplicate all share=0.5 for 500ms
at 2s delay all delay=5ms jitter=2ms for 500ms
at 3s partition isolate-leader for 1s
at 4500ms pause n1 for 300ms
at 4500ms freeze n2 for 300ms
at 5s loss all share=0.2 for 500ms
at 5s reorder all share=0.5 hold=5ms for 500ms
at 5s bandwidth all mbit=1 for 500ms
at 6s transfer any for 500ms
at 7s kill-snapshot leader for 1s
at 9s restart one signal=term for 1s
at 11s leader-kill leader every=1s down=300ms for 1500ms
at 14s crash-loop one up=300ms for 1s
at 16s disk-slow leader delay=5ms for 500ms
at 17s disk-error leader op=fsync nth=3 for 1s
at 19s disk-full leader for 1s
at 21s membership replace for 3s
at 24s hold-traffic leader for 500ms
at 25s unsafe-remove minority for 4s
at 30s corrupt all share=0.1 checksum=mended for 500ms
at 31s truncate one bytes=100 for 1s
at 33s bit-flip one for 1s
`

func TestEveryKindOfFaultTakesEffectAndIsHealed(t *testing.T) {
	if doneQuickly(t) {
		return
	}
	left := trial{seed: 1, length: 35 * time.Second, nodes: 5, faults: everyKind}.run(t, node(t))
	proven, healed := make(map[string]bool), make(map[string]bool)
	for _, e := range left.Evidence {
		if e.Step == history.StepInject {
			proven[e.Kind] = proven[e.Kind] || e.Proven
		} else {
			healed[e.Kind] = healed[e.Kind] || e.Proven
		}
		if e.Error != "" || e.Step == history.StepInject && !e.Proven {
			t.Logf("%s at %s: %s %s", e.Kind, e.Time, e.Error, e.Summary)
		}
	}
	for _, kind := range sim.Kinds() {
		if kind == "reshard" { // it needs another system
			continue
		}
		if !proven[kind] || !healed[kind] && kind != "transfer" {
			t.Errorf("%s: proven %t, healed %t", kind, proven[kind], healed[kind])
		}
	}
	if n := succeeded(left.History); n < 100 {
		t.Errorf("%d operations succeeded", n)
	}
}

func TestEveryKindOfFaultMayWaitForAnEventThatNeverComes(t *testing.T) {
	if doneQuickly(t) {
		return
	}
	planned, err := nemesis.Expand(everyKind, 1, 35*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	for i := range planned {
		planned[i].Lane = fmt.Sprint(i)
		planned[i].At, planned[i].Trigger = 0, &history.Trigger{On: history.OnLog, Match: "no such line"}
	}
	left := trial{seed: 1, length: time.Second, change: func(s *sim.Spec) { s.Plan.Faults = planned }}.run(t, node(t))
	unfired := 0
	for _, e := range left.Evidence {
		if e.Unfired {
			unfired++
		}
	}
	if unfired != len(planned) {
		t.Errorf("%d of %d faults are recorded as unfired", unfired, len(planned))
	}
}

// TestAFaultThatNoCallMeetsSaysSo has reads fail on a node that reads nothing: such a fault proves
// nothing, and does not count as one that does not work.
func TestAFaultThatNoCallMeetsSaysSo(t *testing.T) {
	if doneQuickly(t) {
		return
	}
	left := trial{seed: 1, length: 2 * time.Second, faults: "at 1s disk-error one op=read share=1 for 500ms"}.run(t, node(t))
	for _, e := range left.Evidence {
		if !e.Unmet || e.Proven != (e.Step == history.StepHeal) {
			t.Errorf("%s: unmet: %v, proven: %v, %s", e.Step, e.Unmet, e.Proven, e.Summary)
		}
	}
	if len(left.Evidence) != 2 {
		t.Errorf("%d steps", len(left.Evidence))
	}
}

// TestANodeThatRefusesDamagedDataStaysDown flips a bit of the first file of a log, which is full by
// then: a healthy node finds it when it starts. The others serve without it.
func TestANodeThatRefusesDamagedDataStaysDown(t *testing.T) {
	need.Full(t)
	if doneQuickly(t) {
		return
	}
	left := trial{
		seed: 1, length: 13 * time.Second, faults: "at 9s bit-flip n2 path=00000001.wal for 500ms\nat 12s kill all for 500ms",
		change: func(s *sim.Spec) {
			s.Main = gen.Stagger(1, 400, workloads.All[0].Main(workloads.Params{Seed: 1, Nodes: 3, Concurrency: 3}))
		},
	}.run(t, node(t))
	var healed string
	for _, e := range left.Evidence {
		if e.Kind == "bit-flip" && e.Step == history.StepHeal {
			healed = e.Summary
		}
		if e.Kind == "kill" && slices.Contains(e.Nodes, "n2") {
			t.Errorf("a node that stays down was killed: %s", e.Summary)
		}
	}
	if want := "n2 stays down: it refuses to start with its damaged data"; !strings.Contains(healed, want) {
		t.Errorf("%q, %q wanted in it", healed, want)
	}
	last := make(map[string]history.View)
	for _, v := range left.Views {
		last[v.Node] = v
	}
	if last["n2"].State != history.Retired || last["n1"].Revision == 0 || last["n1"].Revision != last["n3"].Revision {
		t.Errorf("in the end: %+v", last)
	}
}

// TestMembersChangeAsInRealRuns changes members in every way, also while links are cut, and wants
// the cluster whole in the end, with a spare that is none of it.
func TestMembersChangeAsInRealRuns(t *testing.T) {
	need.Full(t)
	if doneQuickly(t) {
		return
	}
	const changes = `
at 500ms partition isolate-one for 6s
at 1s membership replace for 2s
at 4s membership promote node=leader for 2s
at 8s membership shrink for 2s
at 12s membership grow for 2s
at 16s membership wipe for 2s
`
	left := trial{
		seed: 1, length: 19 * time.Second, nodes: 5, faults: changes, change: func(s *sim.Spec) { s.Test.Spares = 1 },
	}.run(t, node(t))
	for _, e := range left.Evidence {
		if e.Kind == "membership" && !e.Proven {
			t.Errorf("%s of fault %d: %s %s", e.Step, e.Fault, e.Error, e.Summary)
		}
	}
	last := make(map[string]history.View)
	for _, v := range left.Views {
		last[v.Node] = v
	}
	if last["n6"].State != history.NoMember {
		t.Errorf("the spare is %+v", last["n6"])
	}
	for _, node := range harness.NodeNames(5) {
		if v := last[node]; len(v.Voters) != 5 || v.Revision != last["n1"].Revision {
			t.Errorf("in the end %s says %+v", node, v)
		}
	}
}

// TestFaultsAreTheAdminsWhereClientsHaveMadeUsers has nodes join and leave, and the leader hand
// over, in a cluster that asks everybody who they are.
func TestFaultsAreTheAdminsWhereClientsHaveMadeUsers(t *testing.T) {
	need.Full(t)
	if doneQuickly(t) {
		return
	}
	permission := workloads.All[slices.IndexFunc(workloads.All, func(w workloads.Workload) bool { return w.Name == "permission" })]
	left := trial{
		seed: 1, length: 8 * time.Second, faults: "at 3s membership replace for 2s\nat 6s transfer any for 1s",
		change: func(s *sim.Spec) {
			s.Test.Spares = 1
			s.Main = gen.Stagger(1, 70, permission.Main(workloads.Params{Seed: 1, Nodes: 3, Concurrency: 3}))
		},
	}.run(t, node(t))
	for _, e := range left.Evidence {
		if e.Step == history.StepInject && !e.Proven {
			t.Errorf("%s: %s %s", e.Kind, e.Error, e.Summary)
		}
	}
	if len(left.Evidence) != 4 {
		t.Errorf("%d steps of 2 faults", len(left.Evidence))
	}
}

func TestWhatCannotBeSimulatedIsRefused(t *testing.T) {
	for plan, want := range map[string]string{
		"at 1s memory one limit=64MiB for 1s": "memory",
		"at 1s cpu one share=0.1 for 1s":      "cpu",
	} {
		s := trial{length: time.Second}.spec(t, nil)
		s.Plan.Faults = []history.PlannedFault{{ID: 1, Kind: strings.Fields(plan)[2], Target: "one"}}
		if err := sim.Run(t.Context(), s); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "partition") {
			t.Errorf("%s: %v, an error wanted that names it and what is allowed", plan, err)
		}
	}
	s := trial{length: time.Second}.spec(t, nil)
	s.Plan.Faults = []history.PlannedFault{{ID: 7, Kind: "clock", Target: "one", Args: map[string]string{"skew": "sideways"}}}
	if err := sim.Run(t.Context(), s); err == nil || !strings.Contains(err.Error(), "sideways") {
		t.Errorf("%v, an error wanted that names the argument", err)
	}
}

func TestAProgramThatSpinsIsFound(t *testing.T) {
	need.Full(t)
	if doneQuickly(t) {
		return
	}
	p := load(t, build(t, "./testdata/spin"))
	err := sim.Run(t.Context(), trial{length: time.Second, nodes: 1}.spec(t, p))
	if err == nil || !strings.Contains(err.Error(), "n1") || !strings.Contains(err.Error(), "it spins") {
		t.Errorf("%v, an error wanted that says that n1 spins", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := sim.Run(ctx, trial{length: time.Second, nodes: 1}.spec(t, p)); !errors.Is(err, harness.ErrInterrupted) {
		t.Errorf("%v from a run whose context has ended", err)
	}
}

package harness

import (
	"slices"
	"testing"
	"time"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/harness/internal/hosttest"
)

// TestAWorkloadWithoutFinalReadsSeesItsLastFault has a fault that outlasts the main phase.
func TestAWorkloadWithoutFinalReadsSeesItsLastFault(t *testing.T) {
	t.Parallel()
	hosts, o := newHosts(t, "local")
	const second = history.Duration(time.Second)
	err := Run(t.Context(), Spec{
		Test:   history.Test{Nodes: 2, Concurrency: 2, Time: second, OpTimeout: 10 * second, Pace: history.AutoPace},
		Plan:   history.Plan{Faults: []history.PlannedFault{{ID: 1, Kind: "kill", Target: "n2", For: 60 * second}}},
		Main:   gen.Func(func(int) gen.Op { return gen.Op{F: "read"} }),
		System: onceSystem{program: hosttest.Echo(t)}, Hosts: hosts, Tag: o.Tag, Dir: o.Dir, Log: o.Log,
	})
	if err != nil {
		t.Fatal(err)
	}
	run, err := history.Load(o.Dir)
	if err != nil {
		t.Fatal(err)
	}
	quiesce := run.Phases[slices.IndexFunc(run.Phases, func(p history.Phase) bool { return p.Name == history.QuiescePhase })]
	if last := run.History[len(run.History)-1]; last.Type != history.OK || last.Time < quiesce.Start || last.Time > quiesce.End {
		t.Errorf("the last event is %+v; want a success before the final phase, within %+v", last, quiesce)
	}
}

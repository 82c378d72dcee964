package runspec

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/nemesis"
	"rift/workloads"
)

const (
	digestedOps = 1000 // operations of a stream that its digest covers
	listedOps   = 5    // operations of a stream that a plan shows as a sample
)

// BesideLane has work that overlaps with that in [history.ProvokeLane], in earlier releases.
const BesideLane = "beside"

// Plan returns everything that the run will do.
func (s Spec) Plan() history.Plan {
	t, faults := s.Test, s.Faults()
	var core []string
	if t.Liveness > 0 {
		var others []history.PlannedFault
		core, others = nemesis.LivenessOfRoles(t.Seed, time.Duration(t.Liveness), harness.NodeNames(t.Nodes), t.Roles)
		for _, f := range others {
			f.ID = len(faults) + 1
			faults = append(faults, f)
		}
	}
	if faults == nil {
		faults = []history.PlannedFault{}
	}
	if t.Exec != nil || s.Unkept {
		return history.Plan{Version: 1, Seed: t.Seed, Faults: faults, Streams: []history.Stream{}}
	}
	return history.Plan{
		Version: 1, Seed: t.Seed, Faults: faults, Core: core,
		Streams: []history.Stream{describe("main", s.Workload.Doc, s.Main(), t.Concurrency)},
	}
}

// Faults returns the faults of the main phase.
func (s Spec) Faults() []history.PlannedFault {
	switch t := s.Test; {
	case s.Recorded != nil:
		return slices.Clone(s.Recorded)
	case t.Plan != "" || t.Exec != nil:
		faults, _ := nemesis.Expand(t.Plan, t.Seed, time.Duration(t.Time)) // New has checked it
		return faults
	}
	return s.withUpgrade(s.generated())
}

// CheckQuorum returns an error if the test keeps a quorum that its plan is certain to take away.
func (s Spec) CheckQuorum() error {
	t := s.Test
	for _, l := range nemesis.Lines(t.Plan, t.Seed, time.Duration(t.Time)) {
		if t.KeepQuorum && len(l.Faults) > 0 && nemesis.StopsQuorum(l.Faults[0], t.Nodes) {
			return usage.Errorf("plan line %d: %s %s would leave no majority, but the test has keep-quorum; "+
				"pass --keep-quorum=false, or choose fewer nodes", l.Number, l.Faults[0].Kind, l.Faults[0].Target)
		}
	}
	return nil
}

// generated returns the faults of a test without a written plan.
func (s Spec) generated() []history.PlannedFault {
	switch t, length := s.Test, time.Duration(s.Test.Time); {
	case nemesis.HasScenarios(t):
		return s.scenarios()
	case t.Swarm:
		admin, faults := nemesis.SplitAdmin(s.faults)
		return nemesis.WithAdmin(t.Seed, length, s.fit(nemesis.Swarm(t.Seed, length, faults)), admin)
	default:
		return s.fit(nemesis.Schedule(t.Seed, length, s.faults))
	}
}

// scenarios returns the faults of a test with [nemesis.Scenario].
func (s Spec) scenarios() []history.PlannedFault {
	t, length := s.Test, time.Duration(s.Test.Time)
	plan := nemesis.Schedule(t.Seed, length, s.faults)
	if slowness := nemesis.Slowness(t); nemesis.HasChains(plan) {
		plan = nemesis.Stretch(nemesis.Schedule(t.Seed, time.Duration(float64(length)/slowness), s.faults), slowness)
	}
	if nemesis.HasStorm(plan) { // it depends on the cluster too
		plan = nemesis.Storm(t, lists.Filter(s.faults, func(c nemesis.Choice) bool {
			return !t.OnWasm() || slices.Contains(sim.Kinds(), c.Kind.Name)
		}))
	}
	if t.OnWasm() && !nemesis.HasChains(plan) {
		plan = nemesis.WithoutCallTriggers(plan)
	}
	if admin, _ := nemesis.SplitAdmin(s.faults); t.Swarm {
		return nemesis.WithAdmin(t.Seed, length, plan, admin)
	}
	return plan
}

// WaitsForFailover reports whether some faults last until a failover.
func WaitsForFailover(faults []history.PlannedFault) bool {
	return slices.ContainsFunc(faults, func(f history.PlannedFault) bool { return f.UntilFailover })
}

// PicksPoints reports whether some of the test's faults pick a crash point while it runs.
func (s Spec) PicksPoints() bool {
	return slices.ContainsFunc(s.Faults(), func(f history.PlannedFault) bool { return f.Trigger != nil && f.Trigger.On == history.OnPoint })
}

// fit makes generated faults take turns if the cluster is too small for them to overlap.
func (s Spec) fit(faults []history.PlannedFault) []history.PlannedFault {
	if s.Test.Nodes > nemesis.SmallCluster {
		return faults
	}
	return nemesis.TakeTurns(faults, time.Duration(s.Test.Time))
}

// FaultKinds returns the kinds of fault in a plan's main phase, in order of first appearance.
func FaultKinds(faults []history.PlannedFault) []string {
	main := lists.Filter(faults, func(f history.PlannedFault) bool { return f.Phase == "" })
	return lists.AddOnce(nil, lists.Map(main, func(f history.PlannedFault) string { return f.Kind })...)
}

// Main returns the generator of the main phase: the test's explicit operations, or else the
// workload's at the test's rate.
func (s Spec) Main() gen.Generator {
	if s.Test.Ops != nil {
		return gen.Listed(s.Test.Ops)
	}
	g := s.Workload.Main(s.params())
	if s.Test.Rate > 0 {
		g = gen.Stagger(int64(gen.Draw(s.Test.Seed, 0)), s.Test.Rate, g)
	}
	if s.Test.Clump > 0 {
		g = gen.Clump(time.Duration(s.Test.Clump), g)
	}
	return g
}

// Final returns a function that builds the generator of the final phase from the keys that were
// used. It returns nil if the workload has no final phase.
func (s Spec) Final() func(keys []string) gen.Generator {
	if s.Workload.Final == nil {
		return nil
	}
	return func(keys []string) gen.Generator {
		return s.Workload.Final(s.params(), keys, harness.FinalWorkers(s.Test))
	}
}

// params returns the inputs that determine the workload's operations.
func (s Spec) params() workloads.Params {
	t := s.Test
	return workloads.Params{
		Seed: t.Seed, Nodes: t.Nodes, Concurrency: t.Concurrency, Rate: t.Rate, Options: t.Options, Without: t.Without,
		Unordered: t.Model["fifo"] == "false", Operations: fileOf(s.System).OperationSpecs(),
	}
}

// describe generates the start of a stream, with the workers taking turns, and summarizes it.
func describe(phase, doc string, g gen.Generator, workers int) history.Stream {
	s := history.Stream{Phase: phase, Doc: doc}
	sum := sha256.New()
	for i := range digestedOps {
		var step gen.Step
		step, g = g.Next(gen.Context{Worker: i % workers, Workers: workers})
		if step.Status != gen.Ready {
			break
		}
		line, _ := json.Marshal(struct {
			gen.Op
			At history.Duration `json:"at,omitzero"`
		}{step.Op, history.Duration(step.At)})
		sum.Write(append(line, '\n'))
		s.Digested++
		if i < listedOps {
			s.First = append(s.First, line)
		}
	}
	s.Digest = hex.EncodeToString(sum.Sum(nil))
	return s
}

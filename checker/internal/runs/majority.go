package runs

import (
	"slices"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// MajorityOf returns the checker for a majority that has not served after a storm, or nil if a run
// has no such majority. It is [Liveness] for the time in which the fault in [history.MajorityLane]
// was the only one, and the system's recovery time is its limit.
//
// The store must promise to recover from the faults of the storm. Unless its design says that any
// majority serves, the checker applies only if it has elected leaders in the run, and a failure is
// only a suspicion.
func MajorityOf(r *history.Run) verdict.Checker {
	if r.Test.Design.MayNeedMoreThanMajority() {
		return nil
	}
	recovery := Recovery{Within: time.Duration(r.Test.Recovery), Survives: r.Test.Survives, Restarts: r.Test.Restarts, Holds: r.Holds}
	for _, heal := range r.Evidence {
		waited := time.Duration(heal.Measures[history.MeasureNoProgress] * float64(time.Millisecond))
		planned, _ := lists.Find(r.Plan.Faults, func(f history.PlannedFault) bool { return f.ID == heal.Fault })
		inject, ok := lists.Find(r.Evidence, func(e history.Evidence) bool { return e.Fault == heal.Fault && e.Step == history.StepInject })
		if waited == 0 || !ok || !inject.Proven || recovery.Within == 0 {
			continue
		}
		alone := interval{heal.Time - waited, heal.Time}
		recovery.Evidence = lists.Filter(r.Evidence, func(e history.Evidence) bool { return e.Fault != heal.Fault && e.Time < alone.to })
		disturbed := slices.ContainsFunc(recovery.Evidence, func(e history.Evidence) bool {
			return e.Time > alone.from && !e.Skipped && !e.Has(history.EffectAdmin)
		}) || slices.ContainsFunc(r.Exits, func(e history.NodeExit) bool { return alone.from < e.Time && e.Time < alone.to })
		core := othersThan(r.Views, inject.Nodes)
		if disturbed || len(core) <= len(inject.Nodes) || r.Test.Design.Quorum != history.AnyMajority && !hasElected(r.Views, alone.from) {
			continue
		}
		if recovery.excusesOutage(r.History, alone) || recovery.excuseHolds(alone.from, waited).why != "" {
			continue
		}
		planned.Phase = history.LivenessPhase
		return Liveness{
			Plan:     history.Plan{Faults: []history.PlannedFault{planned}, Core: core},
			Evidence: []history.Evidence{inject},
			Phases:   []history.Phase{{Name: history.LivenessPhase, Start: alone.from, End: alone.to}},
			Within:   waited,
		}
	}
	return nil
}

// hasElected reports whether two nodes have led in different terms before a time.
func hasElected(views []history.View, before time.Duration) bool {
	leading := lists.Filter(views, func(v history.View) bool { return v.State == "leader" && v.Term > 0 && v.Time < before })
	return slices.ContainsFunc(leading, func(v history.View) bool { return v.Node != leading[0].Node && v.Term > leading[0].Term })
}

// othersThan returns the members in some views, apart from some nodes.
func othersThan(views []history.View, nodes []string) (others []string) {
	for _, v := range views {
		if v.Counts() && !slices.Contains(nodes, v.Node) {
			others = lists.AddOnce(others, v.Node)
		}
	}
	slices.Sort(others)
	return others
}

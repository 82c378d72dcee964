package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// checkPlan returns an unknown result if the user's plan did not run as written.
func checkPlan(r *history.Run) []checker.Result {
	if !r.Test.HasWrittenPlan() {
		return nil
	}
	for _, l := range nemesis.Lines(r.Test.Plan, r.Test.Seed, time.Duration(r.Test.Time)) {
		if len(l.Faults) > 0 && isAdaptive(l.Faults[0].Lane, r.Plan.Faults) {
			continue // which of them run depends on the store
		}
		if how, advice := deviation(r, l); how != "" {
			summary := fmt.Sprintf("Line %d of the plan did not run as written: %s.", l.Number, how)
			return []checker.Result{{Checker: "plan", Summary: summary, Advice: advice}}
		}
	}
	return nil
}

// isAdaptive reports whether the faults in one of a plan's lanes need not all run.
func isAdaptive(lane string, plan []history.PlannedFault) bool {
	switch lane {
	case history.ChainLane:
		return nemesis.HasChains(plan)
	case history.ProvokeLane, runspec.BesideLane:
		return nemesis.Provokes(plan)
	}
	return strings.HasPrefix(lane, history.StormLanes)
}

// deviation returns how a run has departed from a line of its plan, and the fix. A line that
// repeats needs only one fault that ran as written, unless keeping a quorum has changed any.
func deviation(r *history.Run, l nemesis.PlanLine) (how, advice string) {
	const moreTime, moveFault = "Raise --time, or move the fault earlier.", "Give the fault another time or target."
	if l.Late > 0 {
		return plural.Count(l.Late, "fault") + " would start after the main phase ends", moreTime
	}
	ran := false
	for _, f := range l.Faults {
		injected := slices.IndexFunc(r.Evidence, func(e history.Evidence) bool { return e.Fault == f.ID && e.Step == history.StepInject })
		narrowed := slices.IndexFunc(r.Narrowed, func(n history.Narrowing) bool { return n.Fault == f.ID })
		switch {
		case narrowed >= 0 && r.Narrowed[narrowed].Quorum:
			return f.Kind + " was reduced to keep a quorum", "Pass --keep-quorum=false, or choose fewer nodes."
		case narrowed >= 0:
			how, advice = fmt.Sprintf("%s left out %s, which another fault was using", f.Kind, strings.Join(r.Narrowed[narrowed].Busy, ", ")), moveFault
		case f.Trigger.MayMiss():
			ran = true
		case injected < 0 && r.Test.Workload == history.TemplatesWorkload: // its commands may pause faults
			ran = true
		case injected < 0:
			how, advice = "the run ended before its "+f.Kind, moreTime
		case r.Evidence[injected].Skipped:
			how, advice = fmt.Sprintf("%s was skipped (%s)", f.Kind, r.Evidence[injected].Summary), moveFault
		case r.Evidence[injected].Error != "":
			how, advice = fmt.Sprintf("%s failed (%s)", f.Kind, r.Evidence[injected].Error), "Run `rift doctor`, which tests each fault on its own."
		case slices.ContainsFunc(r.Evidence, func(e history.Evidence) bool { return e.Fault == f.ID && e.Measures[history.MeasureNoFailover] > 0 }):
			how, advice = f.Kind+" caused no failover", "Aim it at the leader, and leave the other nodes a majority."
		default:
			ran = true
		}
	}
	if ran {
		return "", ""
	}
	return how, advice
}

package judge

import (
	"context"

	"rift/checker"
	"rift/harness/history"
	"rift/workloads"
)

// ownChecks returns the checkers for the invariants of a run's system file.
func ownChecks(r *history.Run, w workloads.Workload) (all []checker.Named) {
	for _, spec := range r.Test.Checks {
		c := checker.OwnCheck{Spec: spec, Observations: r.Observations}
		all = append(all, checker.Named{Name: c.Name(), Checker: c})
	}
	if w.Name == history.OwnWorkload && len(all)+len(r.Assertions) == 0 {
		all = append(all, checker.Named{Name: "checks", Checker: noChecks{}})
	}
	return all
}

// noChecks is the checker of own operations that nothing checks.
type noChecks struct{}

func (noChecks) Check(context.Context, history.History) checker.Result {
	return checker.Result{
		Summary: "The system file has no checks, so nothing was tested but that the nodes do not crash.",
		Advice:  "Add `checks:`, as docs/guides/application.md describes.",
	}
}

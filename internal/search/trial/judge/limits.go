package judge

import (
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
)

// checkLimits returns an unknown result if one of Rift's limits has cut what a check reads.
func checkLimits(r *history.Run) []checker.Result {
	for _, e := range r.Executions {
		if e.Dropped == 0 {
			continue
		}
		who := "command"
		if e.Check {
			who = "check"
		}
		return []checker.Result{{
			Checker: "limits", Advice: fmt.Sprintf("Make the %s print less, or redirect its output to a file.", who),
			Summary: fmt.Sprintf("The %s's output was cut at Rift's limit of %d MiB, so %s could not be checked.",
				who, history.MaxExecOutput>>20, plural.Count(int(e.Dropped), "byte")),
		}}
	}
	return nil
}

// addLimits adds to a report what Rift's limits have cut. That becomes its reason, unless it has a
// violation.
func addLimits(r *history.Run, report checker.Report) checker.Report {
	for _, cut := range checkLimits(r) {
		if report.Results = append(report.Results, cut); report.Verdict != checker.Invalid {
			report.Verdict, report.Reason = checker.Unknown, cut.Summary+" "+cut.Advice
		}
	}
	return report
}

// WasCut reports whether a limit has kept a check from reading all of a run.
func WasCut(report checker.Report) bool {
	return slices.ContainsFunc(report.Results, func(r checker.Result) bool { return r.Checker == "limits" || r.Counts["cut_lines"] > 0 })
}

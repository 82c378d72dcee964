package judge

import (
	"fmt"
	"slices"
	"strings"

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

// addServiceLimits withdraws a report's violations if the S3 service may have caused them.
func addServiceLimits(r *history.Run, report checker.Report) checker.Report {
	limit := checker.Result{Checker: "limits"}
	exited := slices.ContainsFunc(r.Exits, func(e history.NodeExit) bool { return r.Test.IsObjectStore(e.Node) })
	switch {
	case exited || r.Storage.ServiceLost:
		limit.Summary, limit.Advice = "Rift's S3 service has stopped, and lost its objects.", "Read its log, and check that the machine has enough memory."
	case len(r.Storage.Unsupported) > 0:
		limit.Summary = fmt.Sprintf("Rift's S3 service does not support %s.", strings.Join(r.Storage.Unsupported, "; "))
		limit.Advice = "Turn that feature off in the store, or run another S3 server as a role under `dependencies`."
	default:
		return report
	}
	if report.Verdict == checker.Valid {
		report.Notes = append(report.Notes, limit.Summary)
		return report
	}
	for i, result := range report.Results {
		if result.Verdict == checker.Invalid {
			report.Results[i].Verdict = checker.Unknown
		}
	}
	report.Results, report.Verdict, report.Reason = append(report.Results, limit), checker.Unknown, limit.Summary+" "+limit.Advice
	return report
}

// WasCut reports whether a check could not read all of a run, because of a limit or because some
// evidence was lost.
func WasCut(report checker.Report) bool {
	return len(report.Exercised().Lost()) > 0 || slices.ContainsFunc(report.Results, func(r checker.Result) bool { return r.Checker == "limits" })
}

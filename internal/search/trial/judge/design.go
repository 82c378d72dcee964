package judge

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/internal/search/trial/runspec"
)

// withFailovers adds the count of a run's failovers to its results. If none of them has worked,
// that is a result of its own.
func withFailovers(r *history.Run, results []checker.Result) []checker.Result {
	tries := replication.TriesOf(r)
	if runspec.IsOwn(r.Test.Workload) && len(r.Test.Roles) > 0 { // an application may need every node
		tries.Missed = nil
	}
	at := slices.IndexFunc(results, func(result checker.Result) bool { return result.Checker == "evidence" })
	if tries.Worked == 0 && len(tries.Missed) > 0 {
		miss := tries.Missed[0]
		at, results = len(results), append(results, checker.Result{
			Checker: "failover", Advice: replication.NoFailoverAdvice,
			Summary: fmt.Sprintf("There was no failover: no other node took over from %s within %s.",
				strings.Join(miss.Nodes, ", "), miss.Lasted.Truncate(time.Second)),
		})
	}
	results[at].Exercised.Count(verdict.Feature{Kind: verdict.Failover}, verdict.Tries{Tried: tries.Worked + len(tries.Missed), Worked: tries.Worked})
	return results
}

// majoritySuspicions returns the outage of a majority after a storm, if the system does not say
// whether any majority serves.
func majoritySuspicions(ctx context.Context, r *history.Run, h history.History) []verdict.Suspicion {
	c := checker.MajorityOf(r)
	if c == nil || r.Test.Design.Quorum == history.AnyMajority {
		return nil
	}
	result := checker.Safely(ctx, h, checker.Named{Name: "liveness", Checker: c})
	return lists.Map(result.Anomalies[:min(1, len(result.Anomalies))], func(a checker.Anomaly) verdict.Suspicion {
		return verdict.Suspicion{Anomaly: a, Assumes: "Any majority of the nodes can serve clients, since the store elects its leaders.", Declare: history.MajorityLine}
	})
}

// witnessAdvice returns advice if some nodes respond, but never report a revision as the others do.
func witnessAdvice(r *history.Run) string {
	var responding, reporting []string
	for _, v := range r.Views {
		if v.Counts() && v.State != history.Unreachable {
			if responding = lists.AddOnce(responding, v.Node); v.Revision > 0 {
				reporting = lists.AddOnce(reporting, v.Node)
			}
		}
	}
	silent := slices.DeleteFunc(responding, func(node string) bool { return slices.Contains(reporting, node) })
	if len(silent) == 0 || len(reporting) == 0 {
		return ""
	}
	slices.Sort(silent)
	return fmt.Sprintf("If a node only votes and holds no data, add `witnesses: [%s]` to the system file.", strings.Join(silent, ", "))
}

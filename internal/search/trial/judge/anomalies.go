package judge

import (
	"cmp"
	"context"
	"slices"
	"time"

	"rift/checker"
	"rift/checker/txn"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/injection"
)

// completeAnomalies gives each anomaly its guarantees and its time, unless its checker has. The
// results are those of the checkers, for the history h.
func completeAnomalies(ctx context.Context, run *history.Run, h history.History, checkers []checker.Named, results []checker.Result) {
	for i, r := range results {
		for j := range r.Anomalies {
			a := &r.Anomalies[j]
			if a.Breaks = r.Breaks(*a); a.Time == 0 {
				a.Time = timeOf(ctx, run, h, checkers[i], *a)
			}
			a.Time = min(a.Time, cmp.Or(run.Length(), a.Time))
		}
	}
}

// timeOf returns by when an anomaly had occurred, or [history.Never] if only the end of the run
// shows that.
func timeOf(ctx context.Context, run *history.Run, h history.History, c checker.Named, a checker.Anomaly) time.Duration {
	if o, ok := lists.Find(run.Observations, func(o history.Observation) bool { return o.Start == a.Observed }); ok && a.Observed > 0 {
		return o.End
	}
	_, end, ok := span(h, a.Ops)
	if !ok {
		return history.Never
	}
	if _, ofTxns := c.Checker.(txn.Checker); !ofTxns {
		if last := slices.Max(a.Ops); checker.PrefixClosed(c.Checker) || last < len(h) && run.Test.IsRead(h[last].F) {
			return end
		}
		return history.Never
	}
	// The proof of a cycle may need later reads, which a later fault may have spoiled.
	const maxRechecked = 50_000 // events
	next, ok := lists.Find(injection.Effective(run.Evidence), func(e history.Evidence) bool { return e.Time > end })
	before := slices.IndexFunc(h, func(op history.Op) bool { return op.Time >= next.Time })
	if !ok || before > 0 && before <= maxRechecked && a.Excuse == "" &&
		slices.ContainsFunc(checker.Safely(ctx, h[:before], c).Anomalies, func(early checker.Anomaly) bool { return early.Kind == a.Kind }) {
		return end
	}
	return history.Never
}

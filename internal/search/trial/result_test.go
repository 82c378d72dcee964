package trial

import (
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger/finding"
)

func TestATrialPassesOnlyIfTheCheckerThatFailedIsValid(t *testing.T) {
	result := func(name string, v checker.Verdict) checker.Result { return checker.Result{Checker: name, Verdict: v} }
	wanted := []finding.Symptom{{Violation: history.Violation{Checker: "set", Anomaly: "lost"}}}
	stale := checker.Result{Checker: "linearizable", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "stale-read"}}}
	for want, results := range map[Result][]checker.Result{
		Passed:          {result("set", checker.Valid), result("evidence", checker.Unknown)},
		Inconclusive:    {result("set", checker.Unknown), result("evidence", checker.Valid)},
		Failed:          {result("set", checker.Valid), stale},
		FailedOtherwise: {result("set", checker.Valid), result("convergence", checker.Invalid)},
	} {
		if got := Classify(checker.NewReport(results, nil), wanted); got != want {
			t.Errorf("%+v: got %d, want %d", results, got, want)
		}
	}
}

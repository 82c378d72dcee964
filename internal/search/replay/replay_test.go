package replay

import (
	"testing"

	"rift/checker"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
)

// reportOf returns a report in which a checker has found some kinds of anomaly.
func reportOf(name string, kinds ...string) checker.Report {
	r := checker.Result{Checker: name, Verdict: checker.Valid}
	for _, k := range kinds {
		r.Verdict = checker.Invalid
		r.Anomalies = append(r.Anomalies, checker.Anomaly{Kind: k})
	}
	return checker.NewReport([]checker.Result{r, {Checker: "stats", Verdict: checker.Valid}}, nil)
}

func TestCompare(t *testing.T) {
	wanted := finding.Symptoms(reportOf("linearizable", "stale-read"))
	for name, tc := range map[string]struct {
		report     checker.Report
		reproduced bool
		says       string
	}{
		"the same":     {reportOf("linearizable", "stale-read"), true, "reproduced: linearizable (stale-read); dir"},
		"among others": {reportOf("linearizable", "cas-violation", "stale-read", "stale-read"), true, "reproduced: linearizable (cas-violation), linearizable (stale-read); dir"},
		"another":      {reportOf("node-logs", "panic"), false, "not reproduced, but found a different violation: node-logs (panic); dir"},
		"none":         {reportOf("linearizable"), false, "not reproduced: valid; dir"},
		"no anomaly": {
			checker.NewReport([]checker.Result{{Checker: "recovery", Verdict: checker.Invalid}}, nil), false,
			"not reproduced, but found a different violation: recovery; dir",
		},
	} {
		r := compare(trial.Outcome{Dir: "dir", Report: tc.report}, wanted)
		if r.Reproduced != tc.reproduced || describe(r) != tc.says {
			t.Errorf("%s: %v, %q; want %v, %q", name, r.Reproduced, describe(r), tc.reproduced, tc.says)
		}
	}
}

func TestAnotherPanicIsNotReproduced(t *testing.T) {
	made := trial.Outcome{Report: reportOf("node-logs", "panic")}
	wanted := finding.Symptoms(made.Report)
	if !compare(made, wanted).Reproduced {
		t.Error("the same panic is not reproduced")
	}
	if wanted[0].Detail, wanted[0].Function = "panic: another", "main.other"; compare(made, wanted).Reproduced {
		t.Error("another panic counts as reproduced")
	}
}

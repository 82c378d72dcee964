package soak

import (
	"context"
	"testing"

	"rift/checker"
	"rift/reports"
)

// TestFailedAssertionsAreToldApart has two runs, in each of which another assertion failed.
func TestFailedAssertionsAreToldApart(t *testing.T) {
	failed := func(message string) checker.Report {
		return checker.NewReport([]checker.Result{{
			Checker: "assertions", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "assertion-failed"}},
			Table: &checker.Table{Columns: []string{"assertion", "kind", "finding"}, Rows: [][]string{{message, "always", "broken"}, {"other", "always", "held"}}},
		}}, nil)
	}
	for message, want := range map[string]string{
		"one leader": `assertions (assertion-failed), "one leader"`,
		"no gap":     `assertions (assertion-failed), "no gap"`,
	} {
		if got := alike(failed(message)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestARunThatIsStoppedAsItStartsIsInterrupted(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	stop()
	s, run := &Soak{Dir: t.TempDir(), Record: &reports.Soak{}}, reports.SoakRun{}
	stderr, err := makeRun(ctx, nil, endTime)
	if s.note(ctx, &run, stderr, err); run.Outcome != reports.OutcomeInterrupted {
		t.Errorf("its outcome is %s: %s", run.Outcome, run.Reason)
	}
}

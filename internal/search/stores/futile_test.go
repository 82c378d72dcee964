package stores

import (
	"slices"
	"testing"

	"rift/internal/search/ledger"
)

func TestWorkloadsThatNeverGetAVerdictAreLeftOut(t *testing.T) {
	s := &Subject{record: &ledger.Soak{}}
	s.series.Workloads = []string{"set", "values"}
	for i, step := range []struct {
		run  ledger.Run
		want []string
	}{
		{ledger.Run{Workload: "values", Outcome: ledger.OutcomeUnknown}, s.series.Workloads},
		{ledger.Run{Workload: "values", Outcome: ledger.OutcomeUnknown}, []string{"set"}},
		{ledger.Run{Workload: "set", Outcome: ledger.OutcomeUnknown}, []string{"set"}},
		{ledger.Run{Workload: "set", Outcome: ledger.OutcomeUnknown}, s.series.Workloads},
		{ledger.Run{Workload: "values", Outcome: ledger.OutcomeValid}, []string{"values"}},
	} {
		s.record.Runs = append(s.record.Runs, step.run)
		if got := s.usableWorkloads(); !slices.Equal(got, step.want) {
			t.Errorf("after run %d: got %v, want %v", i+1, got, step.want)
		}
	}
}

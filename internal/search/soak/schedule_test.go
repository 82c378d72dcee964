package soak

import (
	"slices"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
)

// scheduled returns the runs of a soak with some sources. end fills in how each has ended.
func scheduled(sources []Source, count int, end func(*ledger.Run)) (runs []ledger.Run) {
	for range count {
		run := ledger.Run{Source: schedule(sources, runs).Name, Outcome: ledger.OutcomeValid, Cost: history.Duration(time.Second)}
		end(&run)
		runs = append(runs, run)
	}
	return runs
}

func lose(run *ledger.Run) {
	run.Outcome = ledger.OutcomeInvalid
	run.Failures = []finding.Failure{{Symptom: finding.Symptom{Violation: history.Violation{Checker: "set", Anomaly: "lost"}}}}
}

func TestAnUrgentSourceComesFirstAndOneWithoutAShareLast(t *testing.T) {
	for want, sources := range map[string][]Source{
		"urgent": {{Name: "large", Share: 100}, {Name: "urgent", Urgent: true}},
		"small":  {{Name: "none"}, {Name: "small", Share: 1}},
		"alone":  {{Name: "alone"}},
	} {
		if runs := scheduled(sources, 5, func(*ledger.Run) {}); slices.ContainsFunc(runs, func(r ledger.Run) bool { return r.Source != want }) {
			t.Errorf("not all runs are those of %s: %v", want, runs)
		}
	}
}

func TestASourcePaysForTheRunsOfItsMembers(t *testing.T) {
	sources := []Source{{Name: "items", Share: 1, Members: []string{"a", "b"}}, {Name: "other", Share: 1}}
	if next := schedule(sources, []ledger.Run{{Source: "b", Outcome: ledger.OutcomeValid, Cost: 1e9}}); next.Name != "other" {
		t.Errorf("the next run is one of %s", next.Name)
	}
}

func TestASourceGetsItsShareOfTheCost(t *testing.T) {
	for name, tt := range map[string]struct {
		share    int
		end      func(*ledger.Run)
		min, max float64 // its cost, if that of an ordinary source is 1
	}{
		"an ordinary one":        {1, func(*ledger.Run) {}, 0.95, 1.05},
		"twice the share":        {2, func(*ledger.Run) {}, 1.9, 2.1},
		"expensive runs":         {1, func(r *ledger.Run) { r.Cost *= 10 }, 0.9, 1.1},
		"a busy machine":         {1, func(r *ledger.Run) { r.Took = 10 * r.Cost }, 0.95, 1.05},
		"the same failure again": {1, lose, 0.4, 0.6},
		"no verdict":             {1, func(r *ledger.Run) { r.Outcome = ledger.OutcomeUnknown }, 0.4, 0.6},
	} {
		spent := make(map[string]float64)
		scheduled([]Source{{Name: "it", Share: tt.share}, {Name: "other", Share: 1}}, 400, func(r *ledger.Run) {
			if r.Source == "it" {
				tt.end(r)
			}
			spent[r.Source] += float64(r.Cost)
		})
		if share := spent["it"] / spent["other"]; share < tt.min || share > tt.max {
			t.Errorf("%s: its share is %.2f, want %g to %g", name, share, tt.min, tt.max)
		}
	}
}

func TestRunsInProgressAreCharged(t *testing.T) {
	sources := []Source{{Name: "a", Share: 1}, {Name: "b", Share: 1}}
	if runs := scheduled(sources, 2, func(r *ledger.Run) { r.Outcome, r.Cost = "", 0 }); runs[0].Source == runs[1].Source {
		t.Errorf("two jobs both begin with %s", runs[0].Source)
	}
}

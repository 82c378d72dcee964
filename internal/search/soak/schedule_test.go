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

func TestASoakBeginsWithTheOpeningRuns(t *testing.T) {
	sources := []Source{{Name: "a", Weight: 1, Opening: 1}, {Name: "b", Weight: 100}, {Name: "c", Weight: 1, Opening: 2}}
	var got []string
	for _, run := range scheduled(sources, 5, func(*ledger.Run) {}) {
		got = append(got, run.Source)
	}
	if want := []string{"a", "c", "c", "b", "b"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTheShareOfASourceFollowsItsYield(t *testing.T) {
	for name, tt := range map[string]struct {
		weight   int
		end      func(*ledger.Run)
		min, max float64 // its cost, if that of an ordinary source is 1
	}{
		"an ordinary one":        {1, func(*ledger.Run) {}, 0.95, 1.05},
		"twice the weight":       {2, func(*ledger.Run) {}, 1.9, 2.1},
		"expensive runs":         {1, func(r *ledger.Run) { r.Cost *= 10 }, 0.9, 1.1},
		"a busy machine":         {1, func(r *ledger.Run) { r.Took = 10 * r.Cost }, 0.95, 1.05},
		"new behaviours":         {1, func(r *ledger.Run) { r.Discovered = 3 }, 1.5, 4},
		"the same failure again": {1, lose, 0.2, 0.4},
		"no verdict":             {1, func(r *ledger.Run) { r.Outcome = ledger.OutcomeUnknown }, 0.4, 0.6},
	} {
		spent := make(map[string]float64)
		scheduled([]Source{{Name: "it", Weight: tt.weight}, {Name: "other", Weight: 1}}, 400, func(r *ledger.Run) {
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
	sources := []Source{{Name: "a", Weight: 1}, {Name: "b", Weight: 1}}
	if runs := scheduled(sources, 2, func(r *ledger.Run) { r.Outcome, r.Cost = "", 0 }); runs[0].Source == runs[1].Source {
		t.Errorf("two jobs both begin with %s", runs[0].Source)
	}
}

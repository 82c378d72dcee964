package stores

import (
	"io"
	"maps"
	"slices"
	"testing"

	"rift/internal/search/ledger"
	"rift/internal/search/soak"
)

func TestAFaultWithoutEffectGetsAFewRunsOfItsOwn(t *testing.T) {
	series := newSeries([]string{"register"})
	series.Deployments = true
	s, record := New(series, io.Discard), &ledger.Soak{Turns: make(map[string]int)}
	if _, err := s.Begin(&soak.Soak{Record: record}); err != nil {
		t.Fatal(err)
	}
	record.Faults = map[string]bool{"kill": true, "unsafe-remove": false, "reshard": false, "unknown": false}
	if _, ok := s.untried(true); ok {
		t.Error("it interrupts the opening")
	}
	runs := make(map[string]int)
	for from, ok := s.untried(false); ok; from, ok = s.untried(false) {
		run, err := from.Next(1)
		if err != nil || !slices.Equal(run.Faults, []string{run.Style}) {
			t.Fatalf("the run for %s has the faults %v: %v", run.Style, run.Faults, err)
		}
		runs[run.Style+" on "+run.Test.System]++
		record.Faults["reshard"] = record.Faults["reshard"] || run.Style == "reshard"

		run.Source = from.Name
		if again, err := s.Again(run.Entry(1)); err != nil || again.Command("") != run.Command("") {
			t.Errorf("a resumed soak repeats %s as %s: %v", run.Command(""), again.Command(""), err)
		}
	}
	if want := map[string]int{"reshard on sharded": 1, "unsafe-remove on node": maxAimed}; !maps.Equal(runs, want) {
		t.Errorf("got the runs %v, want %v", runs, want)
	}
}

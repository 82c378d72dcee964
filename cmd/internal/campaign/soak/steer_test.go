package soak

import (
	"fmt"
	"slices"
	"testing"

	"rift/harness/history"
	"rift/reports"
)

// steered returns the record of 200 runs, of which half have one node and half have kills.
func steered(t *testing.T, generation int, fails func(Run) bool) *reports.Soak {
	t.Helper()
	s := &Soak{Record: &reports.Soak{Generation: generation}, Draw: func(n int) (Run, error) {
		r := history.Rand(int64(n), "test")
		return Run{
			Seed: int64(n), Faults: [][]string{{"kill", "pause"}, {"pause"}}[r.IntN(2)],
			Command: fmt.Sprintf("rift sim --workload set --nodes %d --rate %d --seed %d", 1+2*r.IntN(2), r.IntN(100), n),
		}, nil
	}}
	for i := range 200 {
		run, err := s.draw(i)
		if err != nil {
			t.Fatal(err)
		}
		if i > 0 && run.Seed <= s.Record.Runs[i-1].Seed {
			t.Fatalf("seed %d follows seed %d", run.Seed, s.Record.Runs[i-1].Seed)
		}
		ended := reports.SoakRun{Number: i + 1, Seed: run.Seed, Command: run.Command, Faults: run.Faults, Outcome: reports.OutcomeValid}
		if fails(run) {
			ended.Outcome, ended.Alike = reports.OutcomeInvalid, "set (lost)"
		}
		s.Record.Runs = append(s.Record.Runs, ended)
		s.Record.Sum()
	}
	return s.Record
}

func killsLoneNode(r Run) bool {
	return includes(conditionsOf(r.Command, r.Faults), []string{"--nodes 1", "kill"})
}

func TestAFrequentFailureIsAvoided(t *testing.T) {
	before, after := steered(t, 3, killsLoneNode), steered(t, Generation, killsLoneNode)
	if len(before.Avoided) > 0 {
		t.Errorf("a soak of an earlier release avoids %+v", before.Avoided)
	}
	if len(after.Avoided) != 1 || !slices.Equal(after.Avoided[0].Conditions, []string{"--nodes 1", "kill"}) {
		t.Fatalf("the soak avoids %+v", after.Avoided)
	}
	if n := after.Counts.Invalid; n <= minFailures || 2*n > before.Counts.Invalid {
		t.Errorf("%d runs failed, and %d without steering; want fewer than half, but more than the first", n, before.Counts.Invalid)
	}
}

func TestAFailureWithoutConditionsIsNotAvoided(t *testing.T) {
	for name, fails := range map[string]func(Run) bool{
		"in every run":          func(Run) bool { return true },
		"in few runs with them": func(r Run) bool { return killsLoneNode(r) && r.Seed%7 == 0 },
	} {
		if s := steered(t, Generation, fails); s.Skipped() > 0 || s.Counts.Invalid < minFailures {
			t.Errorf("%s: after %d failures, the soak avoids %+v", name, s.Counts.Invalid, s.Avoided)
		}
	}
}

package soak

import (
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/harness/finding"
	"rift/internal/harness/search/record"
	"rift/internal/harness/trial"
)

// TestWhatASoakShrinks adds runs of a minute to a soak of two hours. Each loses a write without any
// fault that the failure records.
func TestWhatASoakShrinks(t *testing.T) {
	s := &Soak{Pool: &trial.Pool{Jobs: 1}, Record: &record.Soak{Time: history.Duration(2 * time.Hour)}}
	add := func(kinds ...string) {
		r := s.Record
		r.Runs = append(r.Runs, record.Run{
			Number: len(r.Runs) + 1, Dir: "run", Outcome: record.OutcomeInvalid, Took: history.Duration(time.Minute), Faults: kinds,
			Failures: []finding.Failure{{Symptom: finding.Symptom{Violation: history.Violation{Checker: "set", Anomaly: "lost"}}}},
		})
		r.Worked += history.Duration(time.Minute)
	}
	// expect checks which run is shrunk next, and lets that succeed after some time.
	expect := func(why string, want int, took time.Duration) {
		t.Helper()
		got := 0
		s.Record.Sum()
		if next, ok := s.nextShrink(true); ok {
			run := s.run(next.Run)
			got, run.Tried, run.Failures[0].Minimal, run.Failures[0].Shrunk = run.Number, []int{0}, true, "small"
			s.Record.Shrinking += history.Duration(took)
		}
		if got != want {
			t.Fatalf("%s: it shrinks run %d, want %d", why, got, want)
		}
	}
	expect("nothing has failed", 0, 0)
	add("kill")
	expect("the first failure gets an advance", 1, 5*time.Minute)
	add("kill", "pause")
	expect("one that is explained does not", 0, 0)
	for range 40 {
		add("kill")
	}
	expect("now there is time for the one with another fault", 2, time.Second)
	expect("and for one more sample", 3, time.Second)
	expect("but not for the rest", 0, 0)
	add()
	s.Record.Runs[42].Failures[0].Checker, s.Record.Shrinking = "changes", history.Duration(20*time.Minute)
	expect("a sixth of the time is used up", 0, 0)
	s.Record.Listed = []string{s.Record.Failures[0].ID}
	expect("the exit code depends on whether it is the listed bug", 4, 0)
}

func TestASlowFailureDoesNotUseUpTheTimeForShrinking(t *testing.T) {
	for _, tt := range []struct{ took, worked, want time.Duration }{
		{took: 15 * time.Second, worked: time.Minute, want: 75 * time.Second},
		{took: time.Minute, worked: time.Minute}, // it waits
		{took: time.Minute, worked: 30 * time.Minute, want: 5 * time.Minute},
	} {
		s := &Soak{Pool: &trial.Pool{Jobs: 1}, Record: &record.Soak{Time: history.Duration(30 * time.Minute), Worked: history.Duration(tt.worked), Runs: []record.Run{{
			Number: 1, Dir: "run", Outcome: record.OutcomeInvalid, Took: history.Duration(tt.took),
			Failures: []finding.Failure{{Symptom: finding.Symptom{Violation: history.Violation{Checker: "set", Anomaly: "lost"}}}},
		}}}}
		s.Record.Sum()
		if got, _ := s.nextShrink(true); got.budget != tt.want {
			t.Errorf("a run of %s gets %s after %s, want %s", tt.took, got.budget, tt.worked, tt.want)
		}
	}
}

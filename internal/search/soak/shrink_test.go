package soak

import (
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/trial"
)

// A shrinkingSoak is a soak of two hours with one job, whose runs cost a minute each.
type shrinkingSoak struct {
	*Soak
	t *testing.T
}

func newShrinkingSoak(t *testing.T, opening bool) shrinkingSoak {
	return shrinkingSoak{&Soak{
		Pool: &trial.Pool{Jobs: 1}, Subject: &standIn{opening: opening},
		Record: &ledger.Soak{Time: history.Duration(2 * time.Hour)},
	}, t}
}

// add adds a run with some faults. It loses a write, without any fault that the failure records.
func (s shrinkingSoak) add(kinds ...string) *ledger.Run {
	r, minute := s.Record, history.Duration(time.Minute)
	r.Runs = append(r.Runs, ledger.Run{Number: len(r.Runs) + 1, Dir: "run", Took: minute, Cost: minute, Faults: kinds})
	r.Worked += minute
	lose(&r.Runs[len(r.Runs)-1])
	return &r.Runs[len(r.Runs)-1]
}

// search adds some valid runs.
func (s shrinkingSoak) search(runs int) {
	for range runs {
		r := s.add()
		*r = ledger.Run{Number: r.Number, Took: r.Took, Cost: r.Cost, Outcome: ledger.OutcomeValid}
	}
}

// expect checks which run is shrunk next, and lets that succeed at some cost.
func (s shrinkingSoak) expect(why string, want int, cost time.Duration) {
	s.t.Helper()
	got := 0
	s.Record.Sum()
	if next, ok := s.nextShrink(); ok {
		run := s.run(next.Run)
		got, run.Tried, run.Failures[0].Minimal, run.Failures[0].Shrunk = run.Number, []int{0}, true, "small"
		s.Record.Shrinking += history.Duration(cost)
	}
	if got != want {
		s.t.Fatalf("%s: it shrinks run %d, want %d", why, got, want)
	}
}

func TestWhatASoakShrinks(t *testing.T) {
	s := newShrinkingSoak(t, false)
	s.expect("nothing has failed", 0, 0)
	s.add("kill")
	s.expect("the share for shrinking cannot pay for it yet", 0, 0)
	s.search(2)
	s.expect("the first failure is new", 1, 4*time.Minute)
	s.add("kill", "pause")
	s.expect("one that is explained waits", 0, 0)
	for range 40 {
		s.add("kill")
	}
	s.expect("now there is time for the one with another fault", 4, time.Second)
	s.expect("and for one more sample", 5, time.Second)
	s.expect("but not for the rest", 0, 0)
	s.add().Failures[0].Checker = "changes"
	s.Record.Shrinking = history.Duration(20 * time.Minute)
	s.expect("a new one waits while shrinking has had its share", 0, 0)
	s.Record.Worked = s.Record.Time - history.Duration(5*time.Minute)
	s.expect("but not at the end of the soak", 45, 0)
	s.add().Failures[0].Checker = "values"
	s.Record.Worked = s.Record.Time
	s.expect("the time is up", 0, 0)
}

func TestAFailureThatDecidesTheExitCodeIsShrunkAfterTheTimeIsUp(t *testing.T) {
	s := newShrinkingSoak(t, false)
	s.add("kill")
	s.search(2)
	s.expect("the first failure is new", 1, time.Hour)
	s.add("kill")
	s.Record.Worked = s.Record.Time
	s.expect("nothing is listed", 0, 0)
	s.Record.Listed = []string{s.Record.Failures[0].ID}
	s.expect("it may be the listed bug", 4, 0)
}

func TestShrinkingWaitsForTheOpeningUnlessAnotherJobContinuesIt(t *testing.T) {
	s := newShrinkingSoak(t, true)
	s.add("kill")
	s.search(2)
	s.expect("with one job", 0, 0)
	s.Pool.Jobs = 2
	s.expect("with two", 1, 0)
}

func TestManyJobsPayForShrinkingSooner(t *testing.T) {
	s := newShrinkingSoak(t, false)
	s.add("kill").Cost = history.Duration(2 * time.Second)
	s.Pool.Jobs = 2
	s.expect("with two jobs", 0, 0)
	s.Pool.Jobs = 8
	s.expect("with eight", 1, 0)
}

func TestAShortSoakShrinksBeforeItsEnd(t *testing.T) {
	s := newShrinkingSoak(t, false)
	r := s.add("kill")
	r.Cost, r.Took = history.Duration(time.Second), history.Duration(time.Second)
	s.Record.Time, s.Record.Worked = history.Duration(2*time.Minute), history.Duration(time.Minute)
	s.expect("a minute is left", 0, 0)
	s.Record.Worked += history.Duration(20 * time.Second)
	s.expect("the rest is just enough", 1, 0)
}

func TestAFindingThatWasNotShrunkInTimeIsTriedAgainLaterAndForLonger(t *testing.T) {
	s := newShrinkingSoak(t, false)
	s.add("kill").Cost = history.Duration(3 * time.Second)
	s.Record.Sum()
	s.Pool.Jobs = 8
	first, _ := s.nextShrink()
	s.Pool.Jobs = 1
	s.run(1).Tried, s.Record.Shrinking = []int{0}, history.Duration(first.budget)
	s.add("kill").Cost = history.Duration(3 * time.Second)
	s.expect("right after the first attempt", 0, 0)
	for range 10 {
		s.add("kill")
	}
	s.Record.Sum()
	if second, ok := s.nextShrink(); !ok || second.Run != 2 || second.budget != 2*first.budget {
		t.Errorf("the first attempt got %s, and the second is %+v", first.budget, second)
	}
}

func TestUntestedGuaranteesComeBeforeALongShrinkAtTheEnd(t *testing.T) {
	s := newShrinkingSoak(t, true)
	s.add("kill")
	s.Record.Time, s.Record.Worked = history.Duration(10*time.Minute), history.Duration(6*time.Minute)
	s.Record.Scope = &guarantee.Scope{Kinds: []string{"kill"}, Faults: []guarantee.Kind{{Name: "kill", Class: "crashes"}}, Nodes: 1}
	s.expect("four minutes are left", 0, 0)
	s.Record.Worked = history.Duration(9 * time.Minute)
	s.expect("one is left", 1, 0)
}

package ledger

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
)

var kindOf = map[faultclass.Class]string{
	"crashes": "kill", "network": "partition", "clocks": "clock", "power": "power", "disk-errors": "disk-error", "damage": "bit-flip", "admin": "compact",
}

// A buggySoak is that of a store which loses writes whenever a run has what one of its bugs needs.
type buggySoak struct {
	Soak
	bugs  []faultclass.Set
	hides func() bool // whether a run passes by chance
}

func newBuggySoak(unpromised faultclass.Set, bugs ...faultclass.Set) *buggySoak {
	uses := []guarantee.Workload{{Name: "set", Tests: []guarantee.Name{guarantee.Durability}}}
	scope := &guarantee.Scope{Kinds: slices.Collect(maps.Values(kindOf)), Uses: uses, Nodes: 3, Unpromised: unpromised}
	return &buggySoak{Soak{Scope: scope}, bugs, func() bool { return false }}
}

func failure(cause string, n guarantee.Name, faults faultclass.Set) finding.Failure {
	f := finding.Parse(cause, "", nil)[0]
	f.Violates = []guarantee.Violation{{Guarantee: n, Faults: faults}}
	return f
}

func (s *buggySoak) run(faults faultclass.Set, retry Retry) {
	r := Run{Number: len(s.Runs) + 1, Outcome: OutcomeValid, Retry: retry, Unpromised: s.Scope.Unpromised, Thinned: true}
	r.Faults = lists.Map(faults.List(), func(c faultclass.Class) string { return kindOf[c] })
	if slices.ContainsFunc(s.bugs, faults.Covers) && !s.hides() {
		r.Outcome, r.Failures = OutcomeInvalid, []finding.Failure{failure("set (lost)", guarantee.Durability, faults)}
	} else {
		for _, c := range lists.AddOnce(faults.List(), faults.Class()) {
			tried := guarantee.Extent{Runs: 1, Operations: 500, Kinds: r.Faults}
			r.Evidence.Tallies = append(r.Evidence.Tallies, guarantee.Tally{Faults: c, Held: []guarantee.Name{guarantee.Durability}, Extent: tried})
		}
	}
	s.Runs = append(s.Runs, r)
}

// retry runs all retries that the record asks for.
func (s *buggySoak) retry() {
	for {
		s.Sum()
		if next := slices.Concat(NextToSettle(&s.Soak), NextToClear(&s.Soak)); len(next) > 0 && next[0].Control {
			s.run(RunOf(&s.Soak, next[0].Run).Failures[0].Violates[0].Faults, next[0])
		} else if len(next) > 0 {
			s.run(next[0].Faults, next[0])
		} else if c, ok := lists.Find(Cases(&s.Soak), func(c guarantee.Case) bool { return len(c.Untried) > 0 }); ok {
			s.run(c.Faults.Only(c.Untried[0]), Retry{Run: c.Run, Faults: c.Faults.Only(c.Untried[0])})
		} else {
			return
		}
	}
}

func TestAViolationEndsUpInTheClassThatItsBugNeeds(t *testing.T) {
	for seed := range int64(500) {
		r := history.Rand(seed, "test")
		class := func() faultclass.Class { return faultclass.All[r.IntN(len(faultclass.All))] }
		needs := faultclass.SetOf([]faultclass.Class{class(), class()}[:1+r.IntN(2)]...)
		s := newBuggySoak(0, needs)
		for range 6 {
			s.run(faultclass.SetOf(class(), class(), class()), Retry{})
		}
		s.run(needs|faultclass.SetOf(class(), class()), Retry{})
		s.retry()
		for _, c := range s.Guarantees {
			wanted := c.Guarantee == guarantee.Durability && c.Faults == needs.Class()
			hidden := c.Guarantee == guarantee.Durability && c.Faults.Includes(needs.Class()) && c.Result != guarantee.Violated
			if (c.Result == guarantee.Violated && !c.Implied) != wanted || c.Tentative || c.Inconclusive && c.Guarantee == guarantee.Durability || hidden {
				t.Fatalf("seed %d: the bug needs %v, and a cell is %+v", seed, needs.List(), c)
			}
		}
	}
}

func TestAPromiseExcusesOnlyWhatNeedsItsClass(t *testing.T) {
	power := faultclass.SetOf(faultclass.Power)
	for _, other := range faultclass.All[:len(faultclass.All)-1] {
		s := newBuggySoak(power, power, faultclass.SetOf(other))
		s.run(faultclass.SetOf(faultclass.Single...), Retry{})
		if s.Sum(); s.Gate() != checker.Unknown {
			t.Errorf("before the retry, the gate is %s", s.Gate())
		}
		s.retry()
		if c := lists.First(Cases(&s.Soak), guarantee.Case.Excused); (c.Class() == faultclass.Power) == faultclass.Power.Includes(other) {
			t.Errorf("with a second bug that needs %s, the excused violation belongs to %s", other, c.Class())
		}
		if want := map[bool]checker.Verdict{true: checker.Valid, false: checker.Invalid}[other == faultclass.Power]; s.Gate() != want || s.Verdict != want {
			t.Errorf("with a second bug that needs %s, the soak is %s: %s", other, s.Verdict, s.Reason)
		}
	}
}

func TestOmittedRunsKeepTheirEvidenceAndTheVerdict(t *testing.T) {
	power := faultclass.SetOf(faultclass.Power)
	s := newBuggySoak(power, power)
	s.run(power, Retry{})
	s.retry()
	for range RecentRuns {
		s.run(power, Retry{})
		s.run(faultclass.SetOf(faultclass.Crashes), Retry{Run: len(s.Runs), Promised: true})
	}
	s.Sum()
	before := fmt.Sprint(s.Verdict, s.Guarantees)
	omitted := Omit(&s.Soak, func(Run) bool { return true })
	if s.Sum(); len(omitted) < RecentRuns/2 || fmt.Sprint(s.Verdict, s.Guarantees) != before {
		t.Errorf("without %d runs, it is %s, with %+v", len(omitted), s.Verdict, s.Guarantees[1])
	}
}

func TestFindingsAreOrderedByHarmAndJoinedIfInseparable(t *testing.T) {
	damage := faultclass.SetOf(faultclass.Damage)
	first, second := failure(`node-logs (panic), "a"`, guarantee.NoCrashes, damage), failure(`node-logs (panic), "b"`, guarantee.NoCrashes, damage)
	s := newBuggySoak(0)
	for _, c := range []struct {
		failures []finding.Failure
		want     string
	}{
		{[]finding.Failure{first, second}, "1 a, 1 b"},
		{[]finding.Failure{first, second}, "1 a, 1 b"},
		{[]finding.Failure{failure("set (lost)", guarantee.Durability, 0)}, "1 , 2 a, 2 b"},
		{[]finding.Failure{second}, "1 , 2 b, 3 a"},
	} {
		s.Runs = append(s.Runs, Run{Number: len(s.Runs) + 1, Outcome: OutcomeInvalid, Failures: c.failures})
		s.Sum()
		if got := lists.Join(s.Failures, ", ", func(g Group) string { return fmt.Sprint(g.Entry, " ", g.Example.Detail) }); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestAFindingIsSeenOnlyWithTheFaultsOfItsOwnRuns(t *testing.T) {
	s, crashes := newBuggySoak(0), faultclass.SetOf("crashes")
	for i, faults := range []faultclass.Set{0, crashes} {
		f := failure([]string{"set (lost)", "convergence (diverged)"}[i], []guarantee.Name{guarantee.Durability, guarantee.Results}[i], faults)
		s.Runs = append(s.Runs, Run{Number: i + 1, Outcome: OutcomeInvalid, Failures: []finding.Failure{f}, Thinned: true})
	}
	s.Sum()
	g := lists.First(s.Failures, func(g Group) bool { return slices.Equal(g.Runs, []int{2}) })
	if g.Faults != faultclass.None || g.SeenWith() != crashes.Class() {
		t.Errorf("the second finding belongs to %q, and was seen with %q", g.Faults, g.SeenWith())
	}
}

func TestOfTheOlderValidRunsOnlyTheFirstOfEachKindIsListed(t *testing.T) {
	older := []Run{{}, {}, {Discovered: 3}, {Source: "absence"}, {Source: "absence"}, {Deployment: "sharded"}, {Recovery: make([]history.ExecCall, 1)}}
	s := Soak{Runs: append(older, make([]Run, RecentRuns)...)}
	for i := range s.Runs {
		s.Runs[i].Number, s.Runs[i].Outcome = i+1, OutcomeValid
	}
	omitted := lists.Map(Omit(&s, func(Run) bool { return true }), func(r Run) int { return r.Number })
	if want := []int{2, 3, 5}; !slices.Equal(omitted, want) {
		t.Errorf("omitted %v, want %v", omitted, want)
	}
}

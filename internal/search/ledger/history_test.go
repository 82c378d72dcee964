package ledger

import (
	"fmt"
	"slices"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger/finding"
)

var lostLog = finding.Failure{
	Symptom: finding.Symptom{Violation: history.Violation{Checker: "set", Anomaly: "lost"}},
	Minimal: true, Cause: &finding.Cause{Files: []string{"log"}},
}

// soakWith returns a finished soak with a valid run, and one for each of some failures.
func soakWith(failures ...finding.Failure) *Soak {
	s := &Soak{State: Done, Flags: map[string]string{}, Runs: []Run{{Number: 1, Outcome: OutcomeValid}}}
	for i, f := range failures {
		s.Runs = append(s.Runs, Run{Number: i + 2, Outcome: OutcomeInvalid, Failures: []finding.Failure{f}})
	}
	return s
}

func TestAFindingIsFixedOnlyByItsOwnTest(t *testing.T) {
	id := lostLog.IDs()[0]
	var last *Soak
	for i, night := range []struct {
		fails, passesRecheck bool
		trend                Trend
		label                string
	}{
		{fails: true},
		{trend: NotSeen},
		{fails: true, passesRecheck: true, trend: StillFailing, label: "still failing since 0"},
		{passesRecheck: true, trend: Fixed},
		{passesRecheck: true},
		{fails: true, trend: Returned, label: "returned"},
		{fails: true, trend: StillFailing, label: "still failing since 5"},
	} {
		s := soakWith()
		if s.Listed = []string{id}; night.fails {
			s = soakWith(lostLog)
		}
		if s.Name = fmt.Sprint(i); last != nil {
			s.Follow(last)
		}
		if night.passesRecheck {
			s.Rechecks = []Recheck{{Name: id, Verdict: checker.Valid}}
		}
		s.Sum()
		stale, _ := Stale(s)
		if last = s; i > 0 && (len(s.Earlier) != 1 || s.Earlier[0].Trend != night.trend) || night.fails && Label(s.Failures[0]) != night.label ||
			slices.Contains(stale, id) != (night.passesRecheck && !night.fails) {
			t.Errorf("night %d: earlier %+v, findings %+v, stale %v", i, s.Earlier, s.Failures, stale)
		}
	}
}

func TestOnlyWhatAChangeHasCausedFailsIt(t *testing.T) {
	for origin, want := range map[finding.Origin][2]checker.Verdict{ // without the list, and with it
		finding.AlreadyPresent: {checker.Valid, checker.Valid},
		finding.Introduced:     {checker.Invalid, checker.Invalid},
		finding.MoreFrequent:   {checker.Invalid, checker.Invalid},
		finding.OriginUnknown:  {checker.Unknown, checker.Valid},
		"":                     {checker.Unknown, checker.Valid},
	} {
		old, twin := lostLog, lostLog
		old.Baseline.Origin, twin.Baseline.Origin = finding.AlreadyPresent, origin
		for i, listed := range [][]string{nil, lostLog.IDs()} {
			s := soakWith(old, twin, old)
			s.Flags["base"], s.Listed = "old", listed
			if s.Sum(); s.Gate() != want[i] || s.Verdict != want[i] {
				t.Errorf("%q beside an old bug with its ID, listed %v: %v, %s", origin, listed, s.Gate(), s.Reason)
			}
		}
	}
}

func TestWhatIsUnfinishedIsNotValid(t *testing.T) {
	for name, change := range map[string]func(*Soak){
		"":                   func(*Soak) {},
		"running":            func(s *Soak) { s.State = Running },
		"an unknown case":    func(s *Soak) { s.Rechecks = []Recheck{{Name: "a", IsCase: true}} },
		"a case with no run": func(s *Soak) { s.Rechecks = []Recheck{{Name: "a", IsCase: true, Verdict: checker.Invalid}} },
	} {
		s := soakWith()
		change(s)
		if s.Sum(); (s.Verdict == checker.Valid) != (name == "") {
			t.Errorf("%q: %s", name, s.Reason)
		}
	}
}

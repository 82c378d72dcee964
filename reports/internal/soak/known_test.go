package soak

import (
	"testing"

	"rift/checker"
)

// failing returns a soak with one invalid run for each failure.
func failing(name string, failures ...string) *Soak {
	s := &Soak{Name: name}
	for i, alike := range failures {
		s.Runs = append(s.Runs, Run{Number: i + 1, Outcome: OutcomeInvalid, Alike: alike})
	}
	s.Sum()
	return s
}

func TestAFailureIsKnownOnlyIfAllItsCausesAre(t *testing.T) {
	monday, tuesday := failing("monday", "a + b"), failing("tuesday", "a", "c")
	if status := monday.Failures[0].Status; status != "" {
		t.Errorf("the first soak calls its failure %q", status)
	}
	tuesday.Follow(monday)
	want := map[string]string{
		"a": "known since monday", "b": "known since monday", "c": "known since tuesday", "a + e": "known since monday",
		"d": "new", "a + d": "new", "e": "listed as known", "d + e": "new",
	}
	for failure, status := range want {
		s := failing("wednesday", failure)
		s.Follow(tuesday)
		s.Listed = []string{"e"}
		if s.Sum(); s.Failures[0].Status != status {
			t.Errorf("%s is %q, want %q", failure, s.Failures[0].Status, status)
		}
		if s.Verdict != checker.Invalid || (s.Gate() == checker.Valid) != (failure == "e") {
			t.Errorf("with %s, the verdict is %s and the gate %s", failure, s.Verdict, s.Gate())
		}
	}
}

func TestListedFailuresDoNotMakeUpForInconclusiveRuns(t *testing.T) {
	s := failing("night", "a")
	s.Listed, s.Runs = []string{"a"}, append(s.Runs, Run{Number: 2, Outcome: OutcomeUnknown}, Run{Number: 3, Outcome: OutcomeUnknown})
	if s.Sum(); s.Gate() != checker.Unknown {
		t.Errorf("the gate is %s", s.Gate())
	}
}

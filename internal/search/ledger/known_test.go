package ledger

import (
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/internal/search/ledger/finding"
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

func statuses(s *Soak) string {
	var all []string
	for _, g := range s.Failures {
		all = append(all, g.Status)
	}
	return strings.Join(all, ", ")
}

// shrunkTo returns a soak with one lost write for each file, which a power failure must lose. The
// run with the file "" has not been shrunk.
func shrunkTo(name string, files ...string) *Soak {
	s := failing(name, slices.Repeat([]string{"set (lost)"}, len(files))...)
	for i, file := range files {
		f := finding.Parse("set (lost)", "", []string{"power"})[0]
		if file != "" {
			f.Minimal, f.Shrunk, f.Cause = true, "../small", &finding.Cause{Files: []string{file}}
		}
		s.Runs[i].Failures = []finding.Failure{f}
	}
	s.Sum()
	return s
}

func TestAnIDHidesOnlyItsOwnCause(t *testing.T) {
	monday, tuesday := shrunkTo("monday", "log"), shrunkTo("tuesday", "log", "table")
	tuesday.Follow(monday)
	for listed, want := range map[string]string{
		"":                    "known since monday, new",
		monday.Failures[0].ID: "listed as known, new",
		"set (lost)":          "listed as known, listed as known",
	} {
		tuesday.Listed = []string{listed}
		if tuesday.Sum(); statuses(tuesday) != want || (tuesday.Gate() == checker.Valid) != (listed == "set (lost)") {
			t.Errorf("with %q listed: %s, and the gate is %s; want %s", listed, statuses(tuesday), tuesday.Gate(), want)
		}
	}
	old := failing("of an earlier release", "set (lost)")
	monday.Follow(old)
	if monday.Sum(); statuses(monday) != "known since "+old.Name {
		t.Errorf("after a soak without IDs, the finding is %s", statuses(monday))
	}
}

func TestAnIDExcusesOnlyWhatIsShownToHaveItsCause(t *testing.T) {
	s := shrunkTo("night", "log", "")
	id := s.Failures[0].ID
	s.Listed = []string{id}
	if s.Sum(); s.Gate() != checker.Invalid || !slices.Equal(s.Doubtful(), []int{1}) || statuses(s) != PartlyListed {
		t.Errorf("the gate is %s, %v are doubtful, and the finding is %s", s.Gate(), s.Doubtful(), statuses(s))
	}
	s.Runs[1].Failures[0].GoneWithout = []string{id}
	if s.Sum(); s.Gate() != checker.Valid || len(s.Doubtful()) > 0 {
		t.Errorf("once it is gone without the cause, the gate is %s", s.Gate())
	}
}

func TestEachSymptomIsKnownOnItsOwn(t *testing.T) {
	monday, tuesday := failing("monday", "a + b"), failing("tuesday", "a", "c")
	if status := monday.Failures[0].Status; status != "" {
		t.Errorf("the first soak calls its failure %q", status)
	}
	tuesday.Follow(monday)
	want := map[string]string{
		"a": "known since monday", "b": "known since monday", "c": "known since tuesday", "a + e": "known since monday, listed as known",
		"d": "new", "a + d": "known since monday, new", "e": "listed as known", "d + e": "new, listed as known",
	}
	for failure, status := range want {
		s := failing("wednesday", failure)
		s.Follow(tuesday)
		s.Listed = []string{"e"}
		if s.Sum(); statuses(s) != status {
			t.Errorf("%s is %q, want %q", failure, statuses(s), status)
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

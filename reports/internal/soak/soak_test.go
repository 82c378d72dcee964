package soak

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
)

// TestASoakTellsWhatNeverHeld has an assertion that holds in one of two runs, and one in none.
func TestASoakTellsWhatNeverHeld(t *testing.T) {
	var s Soak
	s.AddAssertions([]string{"one leader"}, []string{"it changes", "a snapshot is sent"})
	s.AddAssertions([]string{"it changes"}, []string{"a snapshot is sent"})
	s.AddAssertions(nil, []string{"it changes"})
	if got := s.neverHeld(); !slices.Equal(got, []string{`"a snapshot is sent"`}) {
		t.Errorf("never held: %v", got)
	}
}

func TestASoakNeedsHalfOfItsRunsValid(t *testing.T) {
	for _, c := range []struct {
		valid, others int
		other         Outcome
		want          checker.Verdict
		says          string
	}{
		{5, 5, OutcomeUnknown, checker.Valid, "5 of 10 runs (50%)"},
		{5, 10, OutcomeUnknown, checker.Unknown, "only 5 of 15 runs (33%)"},
		{2, 3, OutcomeUnmade, checker.Unknown, "Most common cause: no port"},
	} {
		s := Soak{Runs: slices.Concat(slices.Repeat([]Run{{Outcome: OutcomeValid}}, c.valid), slices.Repeat([]Run{{Outcome: c.other, Reason: "no port"}}, c.others))}
		if s.Sum(); s.Verdict != c.want || !strings.Contains(s.Reason, c.says) {
			t.Errorf("%+v: %s: %s", c, s.Verdict, s.Reason)
		}
	}
}

func TestAFrequentViolationDoesNotHideAnotherInItsRuns(t *testing.T) {
	first, rare := history.Violation{Checker: "changes", Anomaly: "missed-event"}, history.Violation{Checker: "changes", Anomaly: "repeated-event"}
	s := &Soak{Runs: []Run{
		{Number: 1, Outcome: OutcomeInvalid, Alike: first.String(), Violations: []history.Violation{first}},
		{Number: 2, Outcome: OutcomeInvalid, Alike: first.String(), Violations: []history.Violation{first, rare}},
	}}
	s.Sum()
	for name, write := range map[string]func(io.Writer, *Soak) error{
		"text": func(w io.Writer, s *Soak) error { return WriteText(w, "", s) }, "HTML": WriteHTML, "Markdown": WriteMarkdown,
	} {
		var out strings.Builder
		if err := write(&out, s); err != nil || !regexp.MustCompile(`(?s)Missed event.*Repeated event`).MatchString(out.String()) || len(s.Failures[1].Runs) != 1 {
			t.Errorf("%s: %v\n%.2000s", name, err, &out)
		}
	}
}

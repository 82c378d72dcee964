package soak

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
)

// TestASoakTellsWhatNeverHeld has an assertion that holds in one of two runs, and one in none.
func TestASoakTellsWhatNeverHeld(t *testing.T) {
	var s ledger.Soak
	s.AddAssertions([]string{"one leader"}, []string{"it changes", "a snapshot is sent"})
	s.AddAssertions([]string{"it changes"}, []string{"a snapshot is sent"})
	s.AddAssertions(nil, []string{"it changes"})
	if got := (summary{&s}).neverHeld(); !slices.Equal(got, []string{`"a snapshot is sent"`}) {
		t.Errorf("never held: %v", got)
	}
}

func TestAFrequentViolationDoesNotHideAnotherInItsRuns(t *testing.T) {
	first, rare := history.Violation{Checker: "changes", Anomaly: "missed-event"}, history.Violation{Checker: "changes", Anomaly: "repeated-event"}
	s := &ledger.Soak{Runs: []ledger.Run{
		{Number: 1, Outcome: ledger.OutcomeInvalid, Alike: first.String(), Violations: []history.Violation{first}},
		{Number: 2, Outcome: ledger.OutcomeInvalid, Alike: first.String(), Violations: []history.Violation{first, rare}},
	}}
	s.Sum()
	for name, write := range map[string]func(io.Writer, *ledger.Soak) error{
		"text": func(w io.Writer, s *ledger.Soak) error { return WriteText(w, "", s) }, "HTML": WriteHTML, "Markdown": WriteMarkdown,
	} {
		var out strings.Builder
		if err := write(&out, s); err != nil || !regexp.MustCompile(`(?s)Missed event.*Repeated event`).MatchString(out.String()) || len(s.Failures[1].Runs) != 1 {
			t.Errorf("%s: %v\n%.2000s", name, err, &out)
		}
	}
}

func TestMoreTimeIsCalledUselessOnlyIfNothingIsLeftToDo(t *testing.T) {
	open := []guarantee.Cell{{Result: guarantee.Untested}}
	for _, c := range []struct {
		runs, lastNew int
		cells         []guarantee.Cell
		want          string
	}{
		{40, 30, nil, "more time would add little"},
		{40, 30, open, ""},
		{40, 31, nil, "a longer soak would find more"},
		{19, 1, nil, ""},
	} {
		s := ledger.Soak{Guarantees: c.cells}
		for number := 1; number <= c.runs; number++ {
			s.Runs = append(s.Runs, ledger.Run{Number: number, Outcome: ledger.OutcomeValid})
			s.AddBehaviour(fmt.Sprint("log: ", min(number, c.lastNew)), number)
		}
		advice := regexp.MustCompile(`more time would add little|a longer soak would find more`)
		if got := strings.Join(summary{&s}.reach(), "\n"); advice.FindString(got) != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestAllStatesAreClaimedOnlyIfNothingIsMissing(t *testing.T) {
	with := func(o crashstate.Outcome) crashstate.Setup {
		return crashstate.Setup{Recorded: true, Points: []crashstate.Point{{States: []crashstate.State{{Outcome: o}}}}}
	}
	for name, other := range map[string]crashstate.Setup{
		"valid":        with(crashstate.Valid),
		"untried":      with(crashstate.Untried),
		"unreached":    with(crashstate.Unreached),
		"unknown":      with(crashstate.Unknown),
		"not recorded": {},
		"given up":     {Recorded: true, Problem: "run 2 had no verdict"},
	} {
		s := ledger.Soak{Enumeration: crashstate.Enumeration{Setups: []crashstate.Setup{with(crashstate.Valid), other}}}
		if line := (summary{&s}).states()[0]; strings.Contains(line, "recovered from all") != (name == "valid") {
			t.Errorf("%s: %s", name, line)
		}
	}
}

func TestASummarySaysHowAListedIDMatches(t *testing.T) {
	whole := finding.Parse("set (lost)", "", []string{"power"})[0]
	shrunk := whole
	shrunk.Minimal, shrunk.Shrunk, shrunk.Cause = true, "../small", &finding.Cause{Files: []string{"log"}}
	for listed, warns := range map[string]bool{"bug-f0673f": true, shrunk.IDs()[0]: false} { // the first is a released ID
		s := summary{&ledger.Soak{Listed: []string{listed}}}
		for i, f := range []finding.Failure{shrunk, whole} {
			s.Runs = append(s.Runs, ledger.Run{Number: i + 1, Outcome: ledger.OutcomeInvalid, Failures: []finding.Failure{f}})
			s.Sum()
			text, excused := s.cardOf(s.Failures[0]).Warning, s.Gate() == checker.Valid
			if excused != f.Minimal || excused == strings.Contains(text, "does not excuse run 2") || strings.Contains(text, "List "+s.Failures[0].ID+" instead") != warns {
				t.Errorf("with %s listed, the gate is %s: %s", listed, s.Gate(), text)
			}
		}
	}
}

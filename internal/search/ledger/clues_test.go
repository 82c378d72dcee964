package ledger

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
)

// soakOfLogs returns a soak with a run for each log. Those that begin with a ! have lost data.
func soakOfLogs(t *testing.T, logs ...string) *Soak {
	s := new(Soak)
	for i, log := range logs {
		log, failed := strings.CutPrefix(log, "!")
		run := &history.Run{Logs: []string{filepath.Join(t.TempDir(), "n1.log")}}
		if err := os.WriteFile(run.Logs[0], []byte("listening on port 80\n"+log), 0o644); err != nil {
			t.Fatal(err)
		}
		r, report := Run{Number: i + 1, Outcome: OutcomeValid}, checker.Report{Verdict: checker.Valid}
		if failed {
			r.Outcome, r.Failures, report.Verdict = OutcomeInvalid, finding.Parse("set (lost)", "", nil), checker.Invalid
		}
		KeepClues(s, &r, run, finding.Lines(run, report))
		s.apply(Entry{Run: &r})
	}
	s.Sum()
	return s
}

func TestAFindingQuotesTheLineThatOnlyItsRunsHave(t *testing.T) {
	const full, reset = "ERROR: table 1 is full\n", "error: connection 7 was reset\n"
	many := func(n int, log string) []string { return slices.Repeat([]string{log}, n) }
	for name, c := range map[string]struct {
		logs []string
		want string
	}{
		"the only error":             {[]string{"!" + full}, "n1 logged “ERROR: table 1 is full”."},
		"the first of a few":         {[]string{"!" + full + reset}, "n1 logged “ERROR: table 1 is full”."},
		"one of too many":            {[]string{"!" + lists.Join(strings.Split("abcdefghi", ""), "\n", func(s string) string { return "cannot open " + s })}, ""},
		"not an error by its level":  {[]string{"!level=info msg=\"vote failed\"\n"}, ""},
		"a later run passes with it": {[]string{"!" + full, "ERROR: table 22 is full\n"}, ""},
		"among routine errors": {
			[]string{"!" + reset + full, reset, "!" + full + reset},
			"n1 logged “ERROR: table 1 is full”. Such a line is in 2 of the 2 failing runs, and in no passing run.",
		},
		"in few of the runs":     {[]string{"!" + full, "!", "!", ""}, ""},
		"a plain line by chance": {[]string{"!evicting key 3\n", ""}, ""},
		"a plain line each time": {
			slices.Concat(many(5, "!evicting key 3\n"), many(5, "")),
			"n1 logged “evicting key 3”. Such a line is in 5 of the 5 failing runs, and in no passing run.",
		},
	} {
		if s := soakOfLogs(t, c.logs...); len(s.Failures) != 1 || strings.Join(s.Failures[0].Clues, " ") != c.want {
			t.Errorf("%s: got %q", name, lists.Map(s.Failures, func(g Group) []string { return g.Clues }))
		}
	}
}

func TestAnErrorKeepsTwoCausesApartAndChangesNoID(t *testing.T) {
	const size = "!invalid message size 9\n"
	runsOf := func(s *Soak) [][]int { return lists.Map(s.Failures, func(g Group) []int { return g.Runs }) }
	s := soakOfLogs(t, "!", "!", "!", size, size, "", "", "")
	if got := runsOf(s); len(got) != 2 || !slices.Equal(got[1], []int{4, 5}) || len(s.Failures[0].Clues) > 0 || len(s.Failures[1].Clues) != 1 {
		t.Fatalf("the findings have the runs %v", got)
	}
	shrink := func(run int) string {
		f := &s.Runs[run-1].Failures[0]
		f.Minimal, f.Shrunk, f.Cause = true, finding.Itself, &finding.Cause{Files: []string{"log"}}
		s.Sum()
		return f.IDs()[0]
	}
	if id := shrink(1); len(s.Failures) != 2 || s.Failures[0].ID != id || s.Failures[1].ID != "" {
		t.Errorf("once a run without the error is shrunk, the findings have the runs %v", runsOf(s))
	}
	if id := shrink(4); len(s.Failures) != 1 || s.Failures[0].ID != id {
		t.Errorf("once both have the same cause, the findings have the runs %v", runsOf(s))
	}
	if got := runsOf(soakOfLogs(t, "!", "!", size, size, "")); len(got) != 1 {
		t.Errorf("with one passing run to compare with, the findings have the runs %v", got)
	}
}

func TestASoakKeepsUnsupportedRequestsAndEnteredFunctions(t *testing.T) {
	s := &Soak{Changed: &ChangedCode{Sum: "a", Functions: map[string][]int{"append": {0}, "unused": {1}}}}
	run := &history.Run{Storage: history.Storage{Unsupported: []string{"GET with tagging"}}}
	run.Simulation.Coverage = history.Coverage{{Sum: "a", Functions: 2, Reached: []byte{1}}}
	for i, o := range []Outcome{OutcomeValid, OutcomeInvalid} {
		r := Run{Number: i + 1, Outcome: o}
		KeepClues(s, &r, run, nil)
		s.apply(Entry{Run: &r})
	}
	var merged Soak
	if AddPart(&merged, s); !slices.Equal(merged.Unsupported, run.Storage.Unsupported) || !slices.Equal(s.Runs[1].Entered, []string{"append"}) {
		t.Errorf("unsupported: %q; entered: %q", merged.Unsupported, s.Runs[1].Entered)
	}
}

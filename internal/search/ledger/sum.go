package ledger

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/checker"
	"rift/internal/base/cli/plural"
	"rift/internal/history/faultclass"
	"rift/internal/history/replication"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
)

// Group is a group of runs that ended the same way.
type Group struct {
	What   string `json:"what"`   // what happened in these runs
	Reason string `json:"reason"` // the reason of the first run
	Runs   []int  `json:"runs"`   // their numbers
	// Status says whether a failure is new or known. It is empty if there was nothing to compare.
	Status string `json:"status,omitempty"`
	// Trend compares a finding with earlier soaks. If it is still failing, Since names the first.
	Trend Trend  `json:"trend,omitempty"`
	Since string `json:"since,omitempty"`
	// Finding describes a group of failures. Dir is the directory of its example, relative to the
	// soak's.
	finding.Finding
	Dir string `json:"dir,omitempty"`
	// Guarantee and Faults name the most harmful cell that a finding violates.
	Guarantee guarantee.Name   `json:"guarantee,omitempty"`
	Faults    faultclass.Class `json:"faults,omitempty"`
	// Clues has a sentence on what its nodes logged, and one on where in their code it begins, as
	// far as those are known.
	Clues []string `json:"clues,omitempty"`
	// Entry is its number in the summaries. Findings that have only occurred together share one.
	Entry int `json:"entry,omitempty"`

	cases     []guarantee.Case // before they are placed
	worst     guarantee.Case
	rechecked []rechecked
	example   int   // the number of the example's run
	unexcused []int // the Members that are excused neither by a list nor by a promise
}

// MaxShown is how many runs of a group a summary names. The others are only counted.
const MaxShown = 10

// Shown returns the first runs of a group, which are those that summaries list.
func (g Group) Shown() []int { return g.Runs[:min(len(g.Runs), MaxShown)] }

// Sum counts and groups the runs, and sets the overall verdict.
func (s *Soak) Sum() {
	excuses := statusesOf(excusesOf(s))
	s.Counts, s.Failures, s.Misbehaviour, s.Unproven = s.Omitted.Counts, s.findings(excuses), s.misbehaviour(excuses), []Group{}
	s.Replication = s.Omitted.Replication
	for _, r := range s.Runs {
		if s.isCurrent(r) {
			s.Replication = s.Replication.Plus(replicationOf(r))
		}
		Count(&s.Counts, r.Outcome)
		switch {
		case r.Outcome == OutcomeUnknown && len(r.Misbehaviour) == 0:
			s.Unproven = join(s.Unproven, "unknown verdict", r)
		case r.Outcome == OutcomeUnmade:
			s.Unproven = join(s.Unproven, "could not run", r)
		}
	}
	for _, groups := range [][]Group{s.Failures, s.Unproven} {
		slices.SortStableFunc(groups, func(a, b Group) int { return cmp.Compare(len(b.Runs), len(a.Runs)) })
	}
	s.sumExercised()
	s.sumSuspicions()
	s.sumGuarantees()
	s.sumEarlier()
	if s.Verdict, s.Reason = s.verdict(s.numberEntries()); s.State == Running && s.Verdict == checker.Valid {
		s.Verdict, s.Reason = checker.Unknown, fmt.Sprintf("The %s has not finished. So far: %s", s.kind(), s.Reason)
	}
	s.Reason = strings.TrimSpace(s.Reason)
}

// replicationOf returns what a run adds to [Soak.Replication]. Without a verdict, it is no evidence
// that the store has survived anything.
func replicationOf(r Run) replication.Summary {
	if !Checked(r) {
		r.Replication.Events = replication.Events{}
	}
	return r.Replication
}

// Count adds a run with some outcome to c.
func Count(c *Counts, o Outcome) { c.add(o, 1) }

func (c *Counts) add(o Outcome, n int) {
	switch o {
	case OutcomeValid:
		c.Valid += n
	case OutcomeInvalid:
		c.Invalid += n
	case OutcomeUnknown:
		c.Unknown += n
	case OutcomeInterrupted:
		c.Interrupted += n
	case OutcomeUnmade:
		c.Unmade += n
	}
}

// mainCause returns a sentence with the most common reason for inconclusive runs, or "".
func (s *Soak) mainCause() string {
	groups := slices.Concat(s.Unproven, s.Misbehaviour)
	if len(groups) == 0 {
		return ""
	}
	return " Most common cause: " + slices.MaxFunc(groups, func(a, b Group) int { return len(a.Runs) - len(b.Runs) }).Reason
}

// join adds a run to the group named what whose reason is like its own.
func join(groups []Group, what string, r Run) []Group {
	why := withoutFigures(r.Reason)
	at := slices.IndexFunc(groups, func(g Group) bool { return g.What == what && withoutFigures(g.Reason) == why })
	if at < 0 {
		at, groups = len(groups), append(groups, Group{What: what, Reason: r.Reason, example: r.Number})
	}
	groups[at].Runs = append(groups[at].Runs, r.Number)
	return groups
}

// figures matches what may differ between two runs that ended the same way: numbers, times and node
// names.
var figures = regexp.MustCompile(`\b(0x)?[0-9][0-9a-f.,:]*( ?(ns|µs|ms|s|m|h)\b)?|\bn[0-9]\b`)

// withoutFigures replaces the figures in a sentence.
func withoutFigures(s string) string { return figures.ReplaceAllString(s, "…") }

// Ended returns the number of finished runs.
func (c Counts) Ended() int { return c.Valid + c.Invalid + c.Unknown + c.Interrupted + c.Unmade }

// Enough reports whether at least half of the runs are valid.
func (c Counts) Enough() bool { return c.Valid > 0 && 2*c.Valid >= c.Ended() }

// String formats the counts: "12 runs: 10 valid, 1 invalid, 1 unknown".
func (c Counts) String() string {
	var parts []string
	for _, p := range []struct {
		n    int
		what string
	}{{c.Valid, "valid"}, {c.Invalid, "invalid"}, {c.Unknown, "unknown"}, {c.Interrupted, "interrupted"}, {c.Unmade, "could not run"}} {
		if p.n > 0 {
			parts = append(parts, fmt.Sprintf("%s %s", plural.Thousands(p.n), p.what))
		}
	}
	if len(parts) == 0 {
		return "no run has finished"
	}
	return plural.Count(c.Ended(), "run") + ": " + strings.Join(parts, ", ")
}

// RunOf returns a run by its number. One part of a soak has only some of the numbers.
func RunOf(s *Soak, number int) Run {
	i, _ := IndexOf(s, number)
	return s.Runs[i]
}

// IndexOf returns where the run with a number is among the soak's runs, or where it belongs.
func IndexOf(s *Soak, number int) (index int, found bool) {
	return slices.BinarySearchFunc(s.Runs, number, func(r Run, n int) int { return r.Number - n })
}

// Worst returns the most severe outcome that was counted.
func (c Counts) Worst() Outcome {
	switch {
	case c.Invalid > 0:
		return OutcomeInvalid
	case c.Valid > 0:
		return OutcomeValid
	}
	return OutcomeUnknown
}

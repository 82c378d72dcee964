package soak

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/terminal"
	"rift/internal/search/ledger"
)

// showProgress updates the progress line from the record. The soak's time is up at end, if it has
// a limit.
func (s *Soak) showProgress(end time.Time) {
	r := s.Record
	line, limited := r.Counts.String(), r.Time > 0
	if ended := r.Counts.Ended(); ended > 0 && r.Worked > 0 {
		line += fmt.Sprintf("  %.0f runs/h", float64(ended)/time.Duration(r.Worked).Hours())
	}
	if r.Wanted > 0 {
		line += "  " + plural.Count(max(0, r.Wanted-r.Counts.Ended()), "run") + " left"
	}
	for _, one := range s.shrinking {
		line += "  " + s.doing(one)
	}
	for _, what := range s.deciding {
		line += "  " + terminal.Escape(what)
	}
	s.Pool.Show(func() string {
		if !limited {
			return line
		}
		return fmt.Sprintf("%s  %s left", line, max(0, time.Until(end)).Round(time.Second))
	})
}

// doing says what a job does with a run.
func (s *Soak) doing(one shrinking) string {
	switch {
	case one.compares && one.repeats:
		b := s.failureAt(one.Place).Baseline
		return fmt.Sprintf("does the base have run %d's failure? change %d/%d, base %d/%d", one.Run, b.Own.Failed, b.Own.Tries, b.Base.Failed, b.Base.Tries)
	case one.compares:
		return fmt.Sprintf("shrinking run %d to try it on the base", one.Run)
	case one.repeats:
		return fmt.Sprint("repeating run ", one.Run)
	}
	return fmt.Sprint("shrinking run ", one.Run)
}

// announce adds to the progress line, until done is called.
func (s *Soak) announce(what string) (done func()) {
	s.deciding = append(s.deciding, what)
	return func() { s.deciding = slices.DeleteFunc(s.deciding, func(other string) bool { return other == what }) }
}

// isQuiet reports whether the progress line says enough about a run. It does for the many short
// runs in a gate or between those on real nodes, unless they fail.
func (s *Soak) isQuiet(r ledger.Run) bool {
	short := s.Record.IsGate() || r.Simulated && s.Pool.Cluster != history.Simulated
	return short && (r.Outcome == ledger.OutcomeValid || r.Outcome == ledger.OutcomeUnknown)
}

// printRun prints a run that has ended.
func (s *Soak) printRun(r *ledger.Run) {
	run, more := r.Parts()
	if s.Record.IsSearch() { // its runs are known by their seeds
		run += fmt.Sprintf("  seed %-10d", r.Seed)
	}
	line := strings.TrimRight(run+"  "+more, " ")
	if columns := terminal.Columns(s.Pool.Out); columns > 0 && terminal.Width(line) > columns {
		line = run + "\n    " + more
	}
	s.Pool.Print(func() { fmt.Fprintln(s.Pool.Out, line) })
}

// printShrunk prints the finding that a run turned out to show, unless nothing was learned about a
// finding that is understood.
func (s *Soak) printShrunk(r *ledger.Run, g ledger.Group, minimal bool) {
	if outcome := map[bool]string{true: "shrunk", false: "not shrunk"}[minimal]; minimal || !g.Example.Minimal {
		s.Pool.Print(func() { fmt.Fprintf(s.Pool.Out, "run %-4d %-11s %s\n", r.Number, outcome, terminal.Escape(g.Name())) })
	}
}

package page

import (
	"fmt"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
)

// HeldThreads describes the holds that may explain the first violation of a run; see
// [finding.Holds].
func HeldThreads(run *history.Run, rep checker.Report) (lines []string) {
	const most = 4
	if rep.Verdict != checker.Invalid || !run.Test.NamesHolds() {
		return nil
	}
	at := time.Duration(history.Never)
	ops, _ := run.History.Operations() // the page reports the error
	if found := headlined(anomalies(rep.Results), rep.Reason); len(found) > 0 {
		if f := newFocus(ops, found[0]); f.From >= 0 {
			at = time.Duration(f.When)
		}
	}
	for _, h := range finding.Holds(run, at, most) {
		lines = append(lines, prose.Visible(h.String()))
	}
	return lines
}

// holdsText says how the simulation disturbed the threads inside the nodes' programs.
func holdsText(run *history.Run, rep checker.Report) string {
	s := run.Simulation
	if len(run.Holds) == 0 {
		return ""
	}
	text := "held or woken late " + plural.Count(len(run.Holds), "time")
	if s.Processors > 1 {
		text += fmt.Sprintf(", on %d processors", s.Processors)
	}
	if rep.Verdict == checker.Invalid && !run.Test.NamesHolds() {
		text += "; shrinking shows whether that matters, and where"
	}
	return text
}

// gapsText says which programs got no holds or no coverage, and why.
func gapsText(gaps history.Gaps) string {
	return lists.Join(gaps, " ", func(g history.Gap) string { return g.String() + "." })
}

package soak

import (
	"io"
	"path/filepath"
	"slices"

	"rift/checker"
	"rift/internal/base/cli/shell"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/reports/internal/render"
)

// writeGate writes the summary of a gate for a terminal. People read that after each change, so it
// leaves the details to the page.
func (s summary) writeGate(w io.Writer, dir string) error {
	p := render.NewPrinter(w)
	p.Heading("Gate")
	facts := append([]render.Fact{{Name: "Tested", Value: s.tested()}}, s.deployments()...)
	if s.Verdict == checker.Valid {
		facts = append(facts, s.wholeTable().checked()...)
	}
	p.Rows(render.FactRows(facts))
	if first, ok := lists.Find(s.Runs, func(r ledger.Run) bool { return r.Outcome == ledger.OutcomeInvalid }); ok {
		p.Heading("First failure")
		printRun(p, dir, first)
	} else if s.Verdict != checker.Valid {
		printGroups(p, misbehaviourHeading, dir, s, s.Misbehaviour)
		printGroups(p, unprovenHeading, dir, s, lists.Filter(s.Unproven, s.decides))
	}
	p.Line("\nsummary %s", filepath.Join(dir, HTMLFile))
	p.Verdict(s.Verdict, s.Reason)
	return p.Err
}

// decides reports whether a group of inconclusive runs keeps a gate from passing.
func (s summary) decides(g ledger.Group) bool {
	return slices.ContainsFunc(g.Runs, func(number int) bool {
		r := ledger.RunOf(s.Soak, number)
		return ledger.Unexplained(r) || s.State == ledger.Done && ledger.Lacks(s.Soak, ledger.Requirement(r))
	})
}

// printRun prints a failed run of the soak in dir, and the commands for that run alone.
func printRun(p *render.Printer, dir string, r ledger.Run) {
	p.Line("  Run %d, %s: %s", r.Number, ledger.Requirement(r), r.Reason)
	if report := r.Report(); report != "" {
		p.Line("    report     %s", filepath.Join(dir, report))
		p.Command("    shrink     ", shell.Rift("shrink", filepath.Join(dir, r.Dir)))
	}
	p.Command("    reproduce  ", shell.Typed(r.Command))
}

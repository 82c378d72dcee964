package soak

import (
	"slices"

	"rift/checker"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/reports/internal/fault"
	"rift/reports/internal/render"
)

// An outline is what the page, the Markdown and the terminal all show, in this order: whether the
// soak passed, what broke, what was tested, and then the details.
type outline struct {
	summary
	Sections []section
	Tested   []statement
	Table    table // without rows unless it belongs among what was tested
	Details  []detail
}

// A detail is a part that a reader has to ask for.
type detail struct {
	Head     string
	Lines    []string
	Commands []render.Command
	Grids    []grid // only the page has these
}

// A grid is a table whose first row is its header.
type grid struct {
	Caption string
	Rows    [][]string
}

func newOutline(soak *ledger.Soak) outline {
	s := summary{soak}
	o := outline{summary: s, Sections: s.sections(), Tested: s.tested()}
	if !s.IsGate() { // it is too short for the checklists
		o.Table = s.table()
	}
	states := detail{Head: s.statesHeading(), Lines: s.states(), Grids: s.stateGrids()}
	if points := fault.Points(s.Points); len(states.Lines) == 0 && len(points) > 0 {
		states = detail{Head: "Crash points", Lines: points.Lines(), Grids: []grid{{Rows: points.Rows()}}}
	}
	o.Details = lists.Filter([]detail{
		{Head: "If the store promises less", Commands: s.promises()},
		{Head: "Coverage", Lines: s.reach(), Grids: s.missedGrids()},
		states,
		{Head: "Runs without a verdict", Lines: lists.Map(slices.DeleteFunc(slices.Clone(s.Unproven), s.decides), func(g ledger.Group) string {
			return "In " + s.numbers(g) + ": " + g.Reason
		})},
		{Head: "Settings", Lines: lists.Map(s.facts(), func(f render.Fact) string { return f.Name + ": " + f.Value })},
	}, func(d detail) bool { return len(d.Lines)+len(d.Commands) > 0 })
	return o
}

// Cards returns those of all sections.
func (o outline) Cards() (all []card) {
	for _, one := range o.Sections {
		all = append(all, one.Cards...)
	}
	return all
}

// Next says what to do, unless the reason of the verdict or a finding does.
func (o outline) Next() string {
	switch _, untested := o.untestedWorkload(); {
	case o.resumable() && o.State != ledger.Running:
		return "The soak was stopped early. To continue it, run it again with --resume."
	case o.Gate() != checker.Valid:
		return ""
	case untested:
		return "Check why a workload had no verdict: the store may refuse some requests."
	case ledger.Base(o.Soak) != "":
		return "Nothing here stands in the way of the change."
	case len(o.Failures)+len(o.Misbehaviour)+len(o.Suspicions)+len(o.earlier(ledger.NotSeen)) == 0:
		return "There is nothing to fix."
	}
	return ""
}

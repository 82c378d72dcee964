package soak

import (
	"fmt"
	"slices"

	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/reports/internal/render"
)

// This file puts the table of guarantees into words.

// name names some cells of one row: “Reads are current” with crashes and power failures.
func name(cells ...cell) string {
	return "“" + cells[0].Guarantee.Title() + "” with " + prose.List(lists.Map(cells, func(c cell) string { return c.Faults.Noun() }))
}

// Notes returns a line for each cell that was violated or held only in a weaker model, one on the
// outages, and one for each reason why something is not finished, or was not tested in full.
func (t table) Notes() (lines []string) {
	for _, c := range t.where(func(c cell) bool { return c.Result == guarantee.Violated && !c.Implied }) {
		lines = append(lines, fmt.Sprintf("%s: %s. %s", name(c), c.Look().Meaning, c.Detail()))
	}
	for _, c := range t.where(func(c cell) bool { return c.Result == guarantee.Held && c.Models() != "" }) {
		lines = lists.AddOnce(lines, fmt.Sprintf("“%s”: %s.", c.Guarantee.Title(), c.Models()))
	}
	for _, c := range t.where(func(c cell) bool { return c.Result == guarantee.Held && c.Reason != "" }) {
		lines = lists.AddOnce(lines, c.Reason)
	}
	for _, c := range t.where(func(c cell) bool { return c.Inconclusive }) {
		lines = lists.AddOnce(lines, c.Reason+" "+c.Remedy)
	}
	if outages := t.where(func(c cell) bool { return c.LongestOutage > 0 }); len(outages) > 0 {
		lines = append(lines, "The longest outage: "+lists.Join(outages, "; ", func(c cell) string { return seconds(c.LongestOutage) + " with " + c.Faults.Noun() })+".")
	}
	return slices.Concat(lines, t.missing(), t.leftOut())
}

// missing says what the unfinished checklists lack, and what to do about it.
func (t table) missing() (lines []string) {
	const named = 5
	for _, c := range t.where(cell.Open) {
		var items []string
		for _, other := range t.where(func(other cell) bool { return other.Open() && other.Remedy == c.Remedy }) {
			own := lists.Filter(other.Checklist.Missing, func(i guarantee.Item) bool { return i.Test != guarantee.Milder })
			items = lists.AddOnce(items, lists.Map(own, guarantee.Item.String)...)
		}
		if len(items) > 0 {
			lines = lists.AddOnce(lines, fmt.Sprintf("Still to test: %s. %s", prose.FirstFew(items, named), c.Remedy))
		}
	}
	return lines
}

// leftOut says why the table lacks some rows and columns.
func (t table) leftOut() (lines []string) {
	for _, c := range t.ruledOut {
		var names []string
		for _, other := range lists.Filter(t.ruledOut, func(other cell) bool { return other.Reason == c.Reason }) {
			if slices.Contains(t.Columns, other.Faults) {
				names = lists.AddOnce(names, "“"+other.Guarantee.Title()+"”")
			} else if slices.ContainsFunc(t.Rows, func(r row) bool { return r.Name == other.Guarantee }) {
				names = lists.AddOnce(names, other.Faults.Noun())
			}
		}
		if len(names) > 0 {
			lines = lists.AddOnce(lines, fmt.Sprintf("Not in the table: %s. %s %s", prose.List(names), c.Reason, c.Remedy))
		}
	}
	return lines
}

// promises returns the lines with which the subject can promise less, each with an instruction.
// It never proposes to give up what has held before.
func (s summary) promises() []render.Command {
	if s.Scope == nil || ledger.Base(s.Soak) != "" {
		return nil
	}
	neverHeld := lists.Filter(s.Guarantees, func(c guarantee.Cell) bool {
		return !slices.Contains(s.HeldBefore, c.Faults) && guarantee.Find(s.Before, c.Guarantee, c.Faults).Result != guarantee.Held
	})
	how := map[bool]string{true: "set this in its system file", false: "pass this flag"}[s.Scope.HasFile]
	return lists.Map(s.Scope.Promises(neverHeld), func(p guarantee.Promise) render.Command {
		return render.Command{Name: "If " + p.If + ", " + how + ":", Value: p.Line}
	})
}

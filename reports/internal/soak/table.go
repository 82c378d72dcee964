package soak

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/reports/internal/render"
)

// A table is a soak's guarantees, as all formats show them.
type table struct {
	Columns  []faultclass.Class
	Rows     []row
	ruledOut []cell // of the rows and columns that it leaves out
}

type row struct {
	Name  guarantee.Name
	Cells []cell
}

type cell struct {
	guarantee.Cell
	findings []string       // their names
	Before   guarantee.Cell // in the soak that it is compared with, if any
}

// table returns the table of guarantees, without the rows and columns that cannot apply. It
// compares only the cells that both soaks have finished, and that follow from no other.
func (s summary) table() table {
	possible := lists.Filter(s.Guarantees, func(c guarantee.Cell) bool { return !c.RuledOut })
	applies := func(c guarantee.Cell) bool {
		return slices.ContainsFunc(possible, func(other guarantee.Cell) bool { return other.Guarantee == c.Guarantee }) &&
			slices.ContainsFunc(possible, func(other guarantee.Cell) bool { return other.Faults == c.Faults })
	}
	t := s.tableOf(lists.Filter(s.Guarantees, applies))
	t.ruledOut = s.tableOf(s.Guarantees).where(func(c cell) bool { return !applies(c.Cell) })
	for _, r := range t.Rows {
		for i, c := range r.Cells {
			if c.Result == guarantee.Untested || c.Before.Result == guarantee.Untested || c.Implied {
				r.Cells[i].Before = guarantee.Cell{}
			}
		}
	}
	return t
}

func (s summary) tableOf(cells []guarantee.Cell) (t table) {
	const width = 80
	for _, c := range cells {
		if len(t.Rows) == 0 || t.Rows[len(t.Rows)-1].Name != c.Guarantee {
			t.Rows = append(t.Rows, row{Name: c.Guarantee})
		}
		var names []string
		for i, g := range s.Failures {
			if slices.Contains(c.Findings, i) {
				names = lists.AddOnce(names, strings.TrimSpace(cmp.Or(g.ID, "“"+prose.Clip(g.Title, width)+"”")+status(g)))
			}
		}
		last := &t.Rows[len(t.Rows)-1]
		last.Cells, t.Columns = append(last.Cells, cell{c, names, guarantee.Find(s.Before, c.Guarantee, c.Faults)}), lists.AddOnce(t.Columns, c.Faults)
	}
	return t
}

// status returns a space and a finding's status in parentheses, or "" if it has none.
func status(g ledger.Group) string {
	if g.Status == "" {
		return ""
	}
	return " (" + ledger.Label(g) + ")"
}

// where returns the cells that match, row by row.
func (t table) where(matches func(cell) bool) (all []cell) {
	for _, r := range t.Rows {
		all = append(all, lists.Filter(r.Cells, matches)...)
	}
	return all
}

// HasHeld reports whether any cell has held. If none has, the table only repeats the findings.
func (t table) HasHeld() bool {
	return len(t.where(func(c cell) bool { return c.Result == guarantee.Held })) > 0
}

// A look is how a cell appears. Its sign suffices without colour.
type look struct{ Sign, Meaning string }

var (
	held       = look{"✓", "no violation in these tests"}
	violated   = look{"✗", "violated"}
	unpromised = look{"○", "violated, but not promised"}
	unfinished = look{"·", "not finished"}
	ruledOut   = look{"–", "cannot be tested"}
)

// Look returns how the cell appears.
func (c cell) Look() look {
	switch {
	case c.Result == guarantee.Held:
		return held
	case c.RuledOut:
		return ruledOut
	case c.Result != guarantee.Violated:
		return unfinished
	case c.Unpromised:
		return unpromised
	}
	return violated
}

// Alarms reports whether the cell should draw the eye. One that follows from another does not.
func (c cell) Alarms() bool { return c.Look() == violated && !c.Implied }

// Legend explains the signs that the table uses.
func (t table) Legend() string {
	used := lists.Filter([]look{held, violated, unpromised, unfinished, ruledOut}, func(l look) bool {
		return len(t.where(func(c cell) bool { return c.Look() == l })) > 0
	})
	return lists.Join(used, "; ", func(l look) string { return l.Sign + " " + l.Meaning }) + "."
}

// Was returns the cell's result in the soak that it is compared with, or "" if that is no news.
func (c cell) Was() string {
	switch b := c.Before; {
	case b.Result != c.Result:
		return string(b.Result)
	case c.Result == guarantee.Violated && !c.Implied && c.Strongest != "" && b.Strongest != c.Strongest:
		return b.Strongest.Words()
	}
	return ""
}

// Models names the strongest model that held, if a stronger one did not.
func (c cell) Models() string {
	if c.Strongest == "" || c.Broken == "" {
		return ""
	}
	return c.Strongest.Words() + ", but not " + c.Broken.Words()
}

func seconds(d history.Duration) string {
	return strconv.FormatFloat(time.Duration(d).Round(100*time.Millisecond).Seconds(), 'g', 6, 64) + " s"
}

// extent says how much was tried: "3 runs, 900 operations and 2 failovers".
func extent(e guarantee.Extent) string {
	var parts []string
	add := func(n int, unit string) {
		if n > 0 {
			parts = append(parts, plural.Count(n, unit))
		}
	}
	add(e.Runs, "run")
	add(e.Operations, "operation")
	add(e.Injected, "fault")
	add(e.Failovers, "failover")
	add(e.CrashStates, "crash state")
	return prose.List(parts)
}

// Detail returns all that is known about the cell, in sentences.
func (c cell) Detail() string {
	const named = 3
	var all []string
	add := func(applies bool, sentence string) {
		if applies {
			all = append(all, sentence)
		}
	}
	add(c.Result == guarantee.Held, "No violation in "+extent(c.Extent)+".")
	add(c.Result == guarantee.Held && len(c.Kinds) > 0, "Faults: "+strings.Join(c.Kinds, ", ")+".")
	add(len(c.findings) > 0 && !c.Implied, "See "+prose.FirstFew(c.findings, named)+".")
	add(c.Models() != "", prose.Capitalize(c.Models())+".")
	add(c.Models() == "" && c.Strongest != "", "Checked as "+c.Strongest.Words()+".")
	add(c.LongestOutage > 0, fmt.Sprintf("The typical outage lasted %s, and the longest %s.", seconds(c.TypicalOutage), seconds(c.LongestOutage)))
	add(c.ReadOutage != c.WriteOutage, fmt.Sprintf("Reads were unavailable for up to %s, and writes for up to %s.", seconds(c.ReadOutage), seconds(c.WriteOutage)))
	add(c.Reason != "", c.Reason)
	add(c.Checklist.Total > 0, fmt.Sprintf("Done: %d of %s.", c.Checklist.Done, plural.Count(c.Checklist.Total, "test")))
	add(len(c.Checklist.Missing) > 0, "Missing: "+lists.Join(c.Checklist.Missing, ", ", guarantee.Item.String)+".")
	add(c.Remedy != "", c.Remedy)
	return strings.Join(all, " ")
}

// grid returns the table as text, with a header.
func (t table) grid(title func(guarantee.Name) string) [][]string {
	grid := [][]string{append([]string{""}, lists.Strings(t.Columns)...)}
	for _, r := range t.Rows {
		grid = append(grid, append([]string{title(r.Name)}, lists.Map(r.Cells, func(c cell) string {
			if c.Before.Result != "" && c.Before.Result != c.Result {
				return cell{Cell: c.Before}.Look().Sign + "→" + c.Look().Sign
			}
			return c.Look().Sign
		})...))
	}
	return grid
}

// print writes the table with its notes for a terminal. A narrow one gets shorter labels.
func (t table) print(p *render.Printer) {
	const wide = 100
	if len(t.Rows) == 0 {
		return
	}
	grid := t.grid(guarantee.Name.Title)
	if p.Columns > 0 && p.Columns < wide {
		grid = t.grid(func(n guarantee.Name) string { return prose.Spaced(string(n)) })
		if at := slices.Index(t.Columns, faultclass.DiskErrors); at >= 0 {
			grid[0][at+1] = "disk"
		}
	}
	p.Heading("Guarantees")
	p.Table(grid[0], grid[1:])
	p.Line("  %s", t.Legend())
	for _, note := range t.Notes() {
		p.Line("  - %s", note)
	}
}

// markdown returns the table with its legend, or "" if it has no rows.
func (t table) markdown() string {
	if len(t.Rows) == 0 {
		return ""
	}
	return render.MarkdownTable(t.grid(guarantee.Name.Title)) + t.Legend() + "\n\n"
}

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
	"rift/internal/search/ledger/guarantee"
	"rift/reports/internal/render"
)

const guaranteesHeading = "Guarantees"

// A table is a soak's guarantees, as all formats show them.
type table struct {
	Columns []faultclass.Class
	Rows    []row
	Alone   bool   // its page has no findings to link to
	whole   *table // with the rows and columns that cannot apply; nil if this one has them
}

type row struct {
	Name  guarantee.Name
	Cells []cell
}

type cell struct {
	guarantee.Cell
	Entries []entry        // of its findings
	Before  guarantee.Cell // in the soak that it is compared with, if any
}

// Table returns the table of guarantees, without the rows and columns that cannot apply. It has no
// rows if the soak has none.
func (s summary) Table() table {
	possible := lists.Filter(s.Guarantees, func(c guarantee.Cell) bool { return !c.RuledOut })
	t := s.tableOf(lists.Filter(s.Guarantees, func(c guarantee.Cell) bool {
		return slices.ContainsFunc(possible, func(other guarantee.Cell) bool { return other.Guarantee == c.Guarantee }) &&
			slices.ContainsFunc(possible, func(other guarantee.Cell) bool { return other.Faults == c.Faults })
	}))
	t.whole = new(s.wholeTable())
	return t
}

func (s summary) wholeTable() table { return s.tableOf(s.Guarantees) }

func (s summary) tableOf(cells []guarantee.Cell) (t table) {
	entries := s.Entries()
	for _, c := range cells {
		if len(t.Rows) == 0 || t.Rows[len(t.Rows)-1].Name != c.Guarantee {
			t.Rows = append(t.Rows, row{Name: c.Guarantee})
		}
		own := lists.Filter(entries, func(e entry) bool {
			return slices.ContainsFunc(c.Findings, func(i int) bool { return i >= 0 && i < len(s.Failures) && s.Failures[i].Entry == e.Entry })
		})
		last := &t.Rows[len(t.Rows)-1]
		last.Cells, t.Columns = append(last.Cells, cell{c, own, guarantee.Find(s.Before, c.Guarantee, c.Faults)}), lists.AddOnce(t.Columns, c.Faults)
	}
	return t
}

// where returns the cells that match, row by row.
func (t table) where(matches func(cell) bool) (all []cell) {
	for _, r := range t.Rows {
		all = append(all, lists.Filter(r.Cells, matches)...)
	}
	return all
}

// A look is how a cell appears. Its sign and its word each suffice without colour.
type look struct{ Sign, Word, Class, meaning string }

var (
	held       = look{"✓", "held", "is-valid", "held"}
	violated   = look{"✗", "violated", "is-invalid", "violated"}
	implied    = look{"(✗)", "follows", "is-implied", "follows from another violation"}
	unpromised = look{"○", "not promised", "is-unpromised", "violated, but not promised"}
	untested   = look{"?", "untested", "is-unknown", "untested, or a run may have violated it"}
	partial    = look{"n/m", "tests done", "is-unknown", "untested: only n of the m tests on its checklist are done"}
	ruledOut   = look{"–", "untested", "is-ruled-out", "cannot be tested with this system file and these flags"}
)

// Look returns how the cell appears.
func (c cell) Look() look {
	switch {
	case c.Result == guarantee.Held:
		return held
	case c.RuledOut:
		return ruledOut
	case c.Open() && c.Checklist.Done < c.Checklist.Total:
		return partial
	case c.Result != guarantee.Violated:
		return untested
	case c.Unpromised:
		return unpromised
	case c.Implied:
		return implied
	}
	return violated
}

// Sign returns that of the cell's look, or else how much of its checklist is done.
func (c cell) Sign() string {
	if c.Look() == partial {
		return fmt.Sprintf("%d/%d", c.Checklist.Done, c.Checklist.Total)
	}
	return c.Look().Sign
}

// Legend explains the signs that the table uses.
func (t table) Legend() string {
	used := lists.Filter([]look{held, violated, implied, unpromised, partial, untested, ruledOut}, func(l look) bool {
		return len(t.where(func(c cell) bool { return c.Look() == l })) > 0
	})
	return lists.Join(used, "; ", func(l look) string { return l.Sign + " " + l.meaning }) + "."
}

// HasChanges reports whether any cell differs from the soak that it is compared with.
func (t table) HasChanges() bool { return len(t.where(func(c cell) bool { return c.Was() != "" })) > 0 }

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

// Figure says in a few characters how much was tried for a held cell, or how long its outages were.
func (c cell) Figure() string {
	switch {
	case c.Result != guarantee.Held:
		return ""
	case c.LongestOutage > 0:
		return fmt.Sprintf("%s, max %s", seconds(c.TypicalOutage), seconds(c.LongestOutage))
	case c.Operations == 0:
		return plural.Count(c.Runs, "run")
	}
	return plural.Thousands(c.Operations) + " ops"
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
	const named, width = 3, 80
	var all []string
	add := func(applies bool, sentence string) {
		if applies {
			all = append(all, sentence)
		}
	}
	names := lists.Map(c.Entries, func(e entry) string { return cmp.Or(e.ID, "“"+prose.Clip(e.Title, width)+"”") })
	add(c.Result == guarantee.Held, "Held in "+extent(c.Extent)+".")
	add(c.Result == guarantee.Held && len(c.Kinds) > 0, "Faults: "+strings.Join(c.Kinds, ", ")+".")
	add(len(names) > 0 && !c.Implied, "See "+prose.FirstFew(lists.AddOnce(nil, names...), named)+".")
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
func (t table) grid(title func(guarantee.Name) string, text func(cell) string) [][]string {
	grid := [][]string{append([]string{""}, lists.Strings(t.Columns)...)}
	for _, r := range t.Rows {
		grid = append(grid, append([]string{title(r.Name)}, lists.Map(r.Cells, text)...))
	}
	return grid
}

// print writes the table for a terminal. A narrow one gets shorter labels.
func (t table) print(p *render.Printer) {
	const wide = 100
	if len(t.Rows) == 0 {
		return
	}
	narrow := p.Columns > 0 && p.Columns < wide
	title := guarantee.Name.Title
	if narrow {
		title = func(n guarantee.Name) string { return prose.Spaced(string(n)) }
	}
	grid := t.grid(title, func(c cell) string {
		if c.Before.Result != "" && c.Before.Result != c.Result {
			return cell{Cell: c.Before}.Sign() + "→" + c.Sign()
		}
		return c.Sign()
	})
	if at := slices.Index(t.Columns, faultclass.DiskErrors); narrow && at >= 0 {
		grid[0][at+1] = "disk"
	}
	p.Heading(guaranteesHeading)
	p.Table(grid[0], grid[1:])
	p.Line("  %s", t.Legend())
	for _, note := range t.notes() {
		p.Line("  %s", note)
	}
}

// markdown returns the table with its notes.
func (t table) markdown() string {
	if len(t.Rows) == 0 {
		return ""
	}
	grid := t.grid(guarantee.Name.Title, func(c cell) string {
		text := strings.TrimSpace(c.Sign() + " " + c.Figure())
		if c.Was() != "" {
			text += " (was " + c.Was() + ")"
		}
		return text
	})
	return "### " + guaranteesHeading + "\n\n" + render.MarkdownTable(grid) + t.Legend() + "\n\n" + render.MarkdownList(t.notes())
}

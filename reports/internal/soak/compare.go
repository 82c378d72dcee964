package soak

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"

	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/reports/internal/render"
)

// A Comparison shows two soaks in one table. Both must have been summed up.
type Comparison struct{ Old, New *ledger.Soak }

// A list is a heading with some lines.
type list struct {
	Head  string
	Lines []string
}

// Table returns the new soak's table, with the old results. It includes the cells that only the old
// one has.
func (c Comparison) Table() table {
	both := *c.New
	both.Before, both.Guarantees = c.Old.Guarantees, slices.Clone(both.Guarantees)
	for _, old := range c.Old.Guarantees {
		if guarantee.Find(both.Guarantees, old.Guarantee, old.Faults).Result == "" {
			both.Guarantees = append(both.Guarantees, guarantee.Cell{
				Guarantee: old.Guarantee, Faults: old.Faults, Result: guarantee.Untested, Reason: "Only the first soak has checked it.",
			})
		}
	}
	return summary{&both}.tableOf(both.Guarantees)
}

// Title names both soaks.
func (c Comparison) Title() string { return "From " + c.Old.Name + " to " + c.New.Name }

// Sides returns a header, and a row for each fact about both soaks.
func (c Comparison) Sides() [][]string {
	var rows [][]string
	add := func(name string, of func(summary) string) {
		rows = append(rows, []string{name, of(summary{c.Old}), of(summary{c.New})})
	}
	add("", func(s summary) string { return s.Name })
	add("System", summary.Subject)
	add("Verdict", func(s summary) string { return prose.Mark(s.Verdict) + " " + s.Verdict.String() })
	add("Runs", func(s summary) string { return s.Counts.String() })
	add("Build", func(s summary) string { return s.Build.Digest })
	for _, name := range lists.AddOnce(slices.Sorted(maps.Keys(c.Old.Flags)), slices.Sorted(maps.Keys(c.New.Flags))...) {
		if c.Old.Flags[name] != c.New.Flags[name] && name != "set" && name != "system" {
			add("--"+name, func(s summary) string { return cmp.Or(s.Flags[name], "(default)") })
		}
	}
	return rows
}

// Lists returns the cells that have changed, and the findings that one soak or both have had.
func (c Comparison) Lists() []list {
	t := c.Table()
	var changes []string
	for _, one := range t.where(func(one cell) bool { return one.Was() != "" }) {
		same := t.where(func(other cell) bool {
			return other.Guarantee == one.Guarantee && other.Was() == one.Was() && other.now() == one.now()
		})
		changes = lists.AddOnce(changes, fmt.Sprintf("%s: was %s, now %s.", name(same...), one.Was(), one.now()))
	}
	if len(changes) == 0 && len(t.Rows) > 0 {
		changes = []string{"No cell has another result."}
	}
	names := func(of, other *ledger.Soak, shared bool) []string {
		return lists.Map(lists.Filter(of.Failures, func(g ledger.Group) bool { return has(other, g) == shared }), ledger.Group.Name)
	}
	return lists.Filter([]list{
		{"Changes", changes},
		{"Findings only in " + c.New.Name, names(c.New, c.Old, false)},
		{"Findings only in " + c.Old.Name, names(c.Old, c.New, false)},
		{"Findings in both", names(c.New, c.Old, true)},
	}, func(l list) bool { return len(l.Lines) > 0 })
}

// now is the counterpart of [cell.Was].
func (c cell) now() string {
	if c.Before.Result == c.Result {
		return c.Strongest.Words()
	}
	return string(c.Result)
}

// has reports whether a soak has a finding of another. Without IDs, their symptoms decide.
func has(s *ledger.Soak, g ledger.Group) bool {
	return slices.ContainsFunc(s.Failures, func(own ledger.Group) bool {
		if own.ID != "" && g.ID != "" {
			return own.ID == g.ID || slices.Contains(own.OtherIDs, g.ID) || slices.Contains(g.OtherIDs, own.ID)
		}
		return own.Example.Like(g.Example.Symptom) && own.Faults == g.Faults
	})
}

// Write writes the comparison as text, markdown or html.
func (c Comparison) Write(w io.Writer, format string) error {
	if (c.Old.Command == nil) != (c.New.Command == nil) {
		return usage.Errorf("cannot compare %s with %s: both must test a store, or both a command", c.Old.Name, c.New.Name)
	}
	switch t, sides := c.Table(), c.Sides(); format {
	case "html":
		return pageTemplate().ExecuteTemplate(w, "compare.tmpl", struct {
			Comparison
			frame
		}{c, newFrame(c.Title())})
	case "markdown":
		text := "## " + render.MarkdownText(c.Title()) + "\n\n" + render.MarkdownTable(sides) + t.markdown() + render.MarkdownList(t.Notes())
		for _, l := range c.Lists() {
			text += "### " + render.MarkdownText(l.Head) + "\n\n" + render.MarkdownList(l.Lines)
		}
		_, err := io.WriteString(w, text)
		return err
	case "text":
		p := render.NewPrinter(w)
		p.Rows(sides)
		t.print(p)
		for _, l := range c.Lists() {
			p.List(l.Head, l.Lines)
		}
		return p.Err
	}
	return usage.Errorf("invalid --format %s for two soaks: must be text, markdown or html", format)
}

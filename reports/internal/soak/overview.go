package soak

import (
	"cmp"
	"fmt"
	"slices"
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

// This file puts the table of guarantees into words.

// Subject names what the soak has tested, with its version and the settings that the user chose.
func (s summary) Subject() string {
	name := strings.TrimSpace(s.System + " " + s.SystemVersion)
	if set := strings.Trim(s.Flags["set"]+","+s.Flags["bug"], ","); set != "" {
		name += " (" + strings.ReplaceAll(set, ",", ", ") + ")"
	}
	return name
}

// Overview says in a line each what was tested, what broke, what is new and what was not tested.
func (s summary) Overview() []render.Fact {
	t := s.wholeTable()
	if len(t.Rows) == 0 {
		return s.changes()
	}
	broke := t.name(t.where(func(c cell) bool { return c.Look() == violated }))
	if excused := t.where(func(c cell) bool { return c.Look() == unpromised && !c.Implied }); len(excused) > 0 && broke == "" {
		broke = "Only what was not promised: " + t.name(excused)
	}
	if broke == "" && len(s.Failures)+len(s.Misbehaviour) > 0 {
		broke = "Nothing for certain, but some runs went wrong"
	}
	facts := []render.Fact{
		{ID: "tested", Name: "Tested", Value: s.tested()},
		{ID: "broke", Name: "Violated", Value: cmp.Or(broke, "Nothing") + "."},
	}
	if !s.IsGate() && ledger.Base(s.Soak) == "" {
		facts = append(facts, render.Fact{ID: "new", Name: "New", Value: s.news(t)})
	}
	facts = append(facts, render.Fact{ID: "untested", Name: "Not fully tested", Value: cmp.Or(t.name(t.where(isUntested)), "Every cell has a result") + "."})
	return slices.Concat(s.changes(), facts, s.deployments())
}

// deployments says which deployments of the reference node have a verdict, and what was left out.
func (s summary) deployments() (facts []render.Fact) {
	var names []string
	for _, r := range s.Runs {
		if r.Deployment != "" && ledger.Checked(r) {
			names = lists.AddOnce(names, r.Deployment)
		}
	}
	if slices.Sort(names); len(names) > 0 {
		facts = append(facts, render.Fact{ID: "deployments", Name: "Deployments", Value: strings.Join(names, ", ") + "."})
	}
	if len(s.LeftOut) > 0 {
		facts = append(facts, render.Fact{ID: "left-out", Name: "Left out", Value: strings.Join(s.LeftOut, " ")})
	}
	return facts
}

// realRuns counts the finished runs on real nodes, if the soak also has simulated ones.
func (s summary) realRuns() int {
	if !s.IsGate() && !slices.Contains(s.Required, ledger.RealNodes) {
		return 0
	}
	return lists.Count(s.Runs, func(r ledger.Run) bool { return !r.Simulated && r.Ended() && !ledger.Unfinished(r) })
}

// checked sums up the table of a gate without violations. A gate is too short for the checklists.
func (t table) checked() []render.Fact {
	cells := t.where(func(c cell) bool { return c.Runs > 0 })
	guarantees := lists.AddOnce(nil, lists.Map(cells, func(c cell) string { return strings.ToLower(c.Guarantee.Title()) })...)
	faults := lists.AddOnce(nil, lists.Map(cells, func(c cell) string { return c.Faults.Noun() })...)
	facts := []render.Fact{
		{Name: "Checked", Value: prose.Capitalize(strings.Join(guarantees, "; ")) + "."},
		{Name: "With", Value: prose.Capitalize(prose.List(faults)) + "."},
	}
	if untested := t.where(func(c cell) bool { return c.Runs == 0 }); len(untested) > 0 {
		facts = append(facts, render.Fact{Name: "Not tested", Value: t.name(untested) + "."})
	}
	return facts
}

func isUntested(c cell) bool { return c.Result == guarantee.Untested }

func (s summary) tested() string {
	var sizes []int
	var workloads []string
	operations := s.Omitted.Succeeded
	for _, r := range lists.Filter(s.Runs, ledger.Checked) {
		sizes, workloads, operations = append(sizes, r.Nodes), lists.AddOnce(workloads, r.Workload), operations+r.Succeeded
	}
	finished := s.Counts.Valid + s.Counts.Invalid + s.Counts.Unknown
	text := fmt.Sprintf("%s in %s", plural.Count(finished, "run"), time.Duration(s.Worked).Round(time.Second))
	if len(sizes) == 0 || slices.Max(sizes) == 0 {
		return text + "."
	}
	nodes := plural.Count(slices.Max(sizes), map[bool]string{false: "real node", true: "simulated node"}[s.Flags["cluster"] == history.Simulated])
	if slices.Min(sizes) < slices.Max(sizes) {
		nodes = "up to " + nodes
	}
	where := "on " + nodes
	if onReal := s.realRuns(); onReal > 0 {
		where = fmt.Sprintf("%s on real nodes and %s simulated", plural.Thousands(onReal), plural.Thousands(finished-onReal))
	}
	tried := guarantee.Extent{Operations: operations, Failovers: s.Replication.Failovers, CrashStates: s.Enumeration.Counts().Tried()}
	if s.IsGate() { // its verdict has that
		tried = guarantee.Extent{}
	}
	return strings.TrimSuffix(fmt.Sprintf("%s, %s: %s, %s", text, where, plural.Count(len(workloads), "workload"), extent(tried)), ", ") + "."
}

func (s summary) news(t table) string {
	if s.Previous == "" && s.Flags["known"] == "" {
		return "There is no earlier soak to compare with."
	}
	text := "No finding"
	if n := lists.Count(s.Entries(), func(e entry) bool { return s.IsNews(e.Group) }); n > 0 {
		text = plural.Count(n, "finding")
	}
	if s.Previous != "" {
		text += " since " + s.Previous
	}
	if worse := t.where(func(c cell) bool { return c.Look() == violated && c.Before.Result == guarantee.Held }); len(worse) > 0 {
		text += fmt.Sprintf("; %s went from held to violated", plural.Count(len(worse), "cell"))
	}
	return text + "."
}

// name names some cells briefly: whole rows and columns first, and then the others row by row.
func (t table) name(cells []cell) string {
	const most = 3
	t = *cmp.Or(t.whole, &t)
	if len(cells) == len(t.Rows)*len(t.Columns) {
		return "Everything"
	}
	var parts []string
	// A cell that cannot be tested does not keep its row or column from being whole.
	whole := func(in func(cell) bool) bool {
		return lists.Count(cells, in) > 1 && len(t.where(func(c cell) bool {
			return in(c) && !c.RuledOut && !slices.ContainsFunc(cells, func(own cell) bool { return own.Guarantee == c.Guarantee && own.Faults == c.Faults })
		})) == 0
	}
	left := slices.Clone(cells)
	take := func(in func(cell) bool) bool {
		before := len(left)
		left = slices.DeleteFunc(left, in)
		return len(left) < before
	}
	for _, r := range t.Rows {
		if in := func(c cell) bool { return c.Guarantee == r.Name }; lists.Count(cells, in) == len(t.Columns) && take(in) {
			parts = append(parts, "“"+r.Name.Title()+"”")
		}
	}
	columns := lists.Filter(t.Columns, func(class faultclass.Class) bool {
		in := func(c cell) bool { return c.Faults == class }
		return whole(in) && take(in)
	})
	if len(columns) > 0 {
		parts = append(parts, "all guarantees with "+prose.List(lists.Map(columns, faultclass.Class.Noun)))
	}
	for _, r := range t.Rows {
		in := func(c cell) bool { return c.Guarantee == r.Name }
		if nouns := lists.Map(lists.Filter(left, in), func(c cell) string { return c.Faults.Noun() }); len(parts) < most && take(in) {
			if len(nouns) > most {
				nouns = []string{fmt.Sprint(len(nouns), " classes of faults")}
			}
			parts = append(parts, "“"+r.Name.Title()+"” with "+prose.List(nouns))
		}
	}
	if len(left) > 0 {
		parts = append(parts, plural.Count(len(left), "more cell"))
	}
	return prose.Capitalize(strings.Join(parts, "; "))
}

// notes returns a line for each violated cell, for each row that held, and for each reason why
// cells are untested.
func (t table) notes() (lines []string) {
	for _, c := range t.where(func(c cell) bool { return c.Result == guarantee.Violated && !c.Implied }) {
		lines = append(lines, fmt.Sprintf("%s %s. %s", c.Look().Sign, t.name([]cell{c}), c.Detail()))
	}
	for _, r := range t.Rows {
		if note := r.note(); note != "" {
			lines = append(lines, fmt.Sprintf("%s “%s”: %s", held.Sign, r.Name.Title(), note))
		}
	}
	if outages := t.where(func(c cell) bool { return c.LongestOutage > 0 }); len(outages) > 0 {
		lines = append(lines, "The longest outages of reads and of writes: "+lists.Join(outages, "; ", cell.outages)+".")
	}
	return append(lines, t.Gaps()...)
}

// outages gives the cell's longest ones. Release 965c0b0b did not tell reads from writes.
func (c cell) outages() string {
	if c.ReadOutage+c.WriteOutage == 0 {
		return seconds(c.LongestOutage) + " with " + c.Faults.Noun()
	}
	return fmt.Sprintf("%s and %s with %s", seconds(c.ReadOutage), seconds(c.WriteOutage), c.Faults.Noun())
}

// note sums up the held cells of a row, or returns "" if it has none.
func (r row) note() string {
	cells := lists.Filter(r.Cells, func(c cell) bool { return c.Result == guarantee.Held })
	if len(cells) == 0 {
		return ""
	}
	var models []string
	for _, c := range cells {
		if c.Models() != "" {
			models = lists.AddOnce(models, " "+prose.Capitalize(c.Models())+".")
		}
	}
	var parts []string
	span := func(unit string, of func(cell) int) {
		switch counts := lists.Filter(lists.Map(cells, of), func(n int) bool { return n > 0 }); {
		case len(counts) == 0:
		case len(counts) < len(cells):
			parts = append(parts, "up to "+plural.Count(slices.Max(counts), unit))
		case slices.Min(counts) < slices.Max(counts):
			parts = append(parts, plural.Thousands(slices.Min(counts))+" to "+plural.Count(slices.Max(counts), unit))
		default:
			parts = append(parts, plural.Count(counts[0], unit))
		}
	}
	span("operation", func(c cell) int { return c.Operations })
	span("failover", func(c cell) int { return c.Failovers })
	if span("crash state", func(c cell) int { return c.CrashStates }); len(parts) == 0 {
		span("run", func(c cell) int { return c.Runs })
	}
	return prose.List(parts) + " per cell." + strings.Join(models, "")
}

// Gaps returns a line for each reason why cells are untested, with its remedy.
func (t table) Gaps() (lines []string) {
	const named = 5
	t = *cmp.Or(t.whole, &t)
	for _, c := range t.where(isUntested) {
		same := t.where(func(other cell) bool { return isUntested(other) && other.Reason == c.Reason })
		var missing []string
		for _, other := range lists.Filter(same, cell.Open) {
			own := lists.Filter(other.Checklist.Missing, func(i guarantee.Item) bool { return i.Test != guarantee.Milder })
			missing = lists.AddOnce(missing, lists.Map(own, guarantee.Item.String)...)
		}
		reason := c.Reason
		if len(missing) > 0 {
			reason += " Missing: " + prose.FirstFew(missing, named) + "."
		}
		lines = lists.AddOnce(lines, fmt.Sprintf("%s %s. %s %s", same[0].Look().Sign, t.name(same), reason, c.Remedy))
	}
	return lines
}

// Promises returns the lines with which the subject can promise less, each with an instruction.
// It never proposes to give up what has held before.
func (s summary) Promises() []render.Command {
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

package linear

import (
	"cmp"
	"slices"
	"sort"

	"rift/checker/internal/timeline"
	"rift/checker/verdict"
)

// This file finds the violations that need no search. It looks at an object as some cells, which
// each hold a value, and some totals, which operations add to. It asks of each response only
// whether any of the operations around it could explain it. So it never proves a history valid, but
// it takes O(n log n) time however many values repeat or operations are indeterminate.

// A footprint is what a call sees of the cells and the totals, and what it then changes.
type footprint struct {
	sees    []content // the cells hold these values
	misses  []content // the cells hold other values than these
	writes  []content // at most one for each cell
	finds   []amount  // the totals have these sizes
	changes []change
	// blurs names the cells and the totals that the call changes in some other way. They then prove
	// nothing in the whole history.
	blurs []string
}

// content is a value in a cell.
type content struct {
	cell, value string
	initial     bool // the cell holds the value at first
}

// amount is the size of a total, which is zero at first.
type amount struct {
	total  string
	size   int
	breach string // what it means if the total cannot have that size, in a clause
}

// change adds to a total. Its limit is the least that a negative change may leave, or the most that
// a positive one may.
type change struct {
	total     string
	by, limit int
	breach    string // what it means to pass the limit, in a clause; empty if there is no limit
}

// refute looks for a violation in the operations of a key, whose search has given up. Its verdict
// is unknown if it finds none.
func (m Model) refute(v timeline.View, o timeline.Object) decision {
	ops, err := m.decode(v, o.Spans)
	if err != nil || m.footprint == nil {
		return decision{}
	}
	if reason, shown := newPass(ops, m.footprint).run(); reason != "" {
		return decision{verdict: verdict.Invalid, method: "one pass", cut: shown[0].End, reason: reason, evidence: known(slices.Clone(shown)...)}
	}
	if m.simplify == nil {
		return decision{}
	}
	o.Spans = m.simplify(ops)
	for _, decide := range m.shortcuts {
		if d := decide(v, o); d.verdict == verdict.Invalid {
			return d
		}
	}
	return decision{}
}

// A pass visits the invocations and the completions of some operations in their order.
type pass struct {
	ops     []op
	prints  []footprint // by operation
	blurred map[string]bool
	cells   map[string]*cell
	totals  map[string]*total
}

func newPass(ops []op, of func(Call) footprint) *pass {
	p := &pass{ops: ops, blurred: make(map[string]bool), cells: make(map[string]*cell), totals: make(map[string]*total)}
	for _, o := range ops {
		f := of(o.Call)
		p.prints = append(p.prints, f)
		for _, name := range f.blurs {
			p.blurred[name] = true
		}
	}
	return p
}

// run returns what is wrong with the first response that nothing explains, or "". It also returns
// the operations that show it, of which the first has that response.
func (p *pass) run() (reason string, shown []timeline.Span) {
	var completed []int
	for i, o := range p.ops {
		if !o.Pending {
			completed = append(completed, i)
		}
	}
	slices.SortFunc(completed, func(a, b int) int { return cmp.Compare(p.ops[a].End, p.ops[b].End) })
	invoked := 0
	for _, i := range completed {
		o, f := p.ops[i], p.prints[i]
		for ; invoked < len(p.ops) && p.ops[invoked].Start < o.End; invoked++ {
			p.invoke(p.ops[invoked], p.prints[invoked])
		}
		if reason, others := p.checkCells(o.Span, f); reason != "" {
			return reason, append([]timeline.Span{o.Span}, others...)
		}
		if reason := p.checkTotals(o.Span, f); reason != "" {
			return reason, []timeline.Span{o.Span}
		}
	}
	return "", nil
}

// invoke records what an operation may do from now on.
func (p *pass) invoke(o op, f footprint) {
	for _, w := range f.writes {
		entry(p.cells, w.cell).mayWrite(w.value, o)
	}
	for _, c := range f.changes {
		entry(p.totals, c.total).invoked.add(c.by)
	}
}

// checkCells checks what a completed operation has seen, and records what it shows of the cells.
func (p *pass) checkCells(s timeline.Span, f footprint) (reason string, others []timeline.Span) {
	for i, c := range slices.Concat(f.sees, f.misses) {
		if p.blurred[c.cell] {
			continue
		}
		if reason, others = entry(p.cells, c.cell).explain(s, demand{c, i >= len(f.sees)}); reason != "" {
			return reason, others
		}
	}
	for _, c := range slices.Concat(f.sees, f.writes) {
		entry(p.cells, c.cell).show(c.value, s)
	}
	return "", nil
}

// checkTotals does the same for the totals.
func (p *pass) checkTotals(s timeline.Span, f footprint) (reason string) {
	for _, a := range f.finds {
		t := entry(p.totals, a.total)
		possible := t.invoked
		for _, c := range f.changes {
			if c.total == a.total { // the operation's own change comes later
				possible.remove(c.by)
			}
		}
		if least, most := bounds(t.completedBefore(s.Start), possible); !p.blurred[a.total] && (a.size < least || a.size > most) {
			return a.breach
		}
	}
	for _, c := range f.changes {
		t := entry(p.totals, c.total)
		certain := t.completedBefore(s.End)
		certain.add(c.by)
		t.completed = append(t.completed, sumsAt{certain, s.End})
		least, most := bounds(certain, t.invoked)
		if c.breach != "" && !p.blurred[c.total] && (c.by < 0 && most < c.limit || c.by > 0 && least > c.limit) {
			return c.breach
		}
	}
	return ""
}

// entry returns the element of a map, and creates it if it is missing.
func entry[K comparable, V any](m map[K]*V, key K) *V {
	if m[key] == nil {
		m[key] = new(V)
	}
	return m[key]
}

// A demand is met by one value of a cell or, if it is negated, by all the others.
type demand struct {
	content
	negated bool
}

// A cell has the writes that have been invoked so far, and the values that have been seen.
type cell struct {
	written    map[string]timeline.Span // by value: the write that completes last
	lastWrites leaders                  // by completion
	pending    map[string]int           // by value: the number of indeterminate writes
	allPending int
	shown      []leadersAt                // the operations that wrote or saw a value, by invocation
	showings   map[string][]leadersAt     // the same for each value
	borrowed   map[demand]*borrowedWrites // the indeterminate writes that must have taken effect
}

// borrowedWrites counts the indeterminate writes that have met a demand.
type borrowedWrites struct {
	count int
	last  timeline.Span // the operation that saw the latest one
}

// mayWrite records the invocation of a write.
func (c *cell) mayWrite(value string, o op) {
	if c.written == nil {
		c.written, c.pending = make(map[string]timeline.Span), make(map[string]int)
	}
	if o.Pending {
		c.pending[value]++
		c.allPending++
	} else if o.End > c.written[value].End {
		c.written[value] = o.Span
		c.lastWrites.add(ranked{o.Span, value, o.End + 1})
	}
}

// show records that the cell held a value at some time during an operation that has just completed.
func (c *cell) show(value string, s timeline.Span) {
	if c.showings == nil {
		c.showings = make(map[string][]leadersAt)
	}
	extend := func(list []leadersAt) []leadersAt {
		l := leadersBefore(list, timeline.Never)
		l.add(ranked{s, value, s.Start + 1})
		return append(list, leadersAt{l, s.End})
	}
	c.shown, c.showings[value] = extend(c.shown), extend(c.showings[value])
}

// explain looks for a write that can have met the demand of an operation which has just completed.
// If there is none, it returns the reason, and the operations that show it.
//
// A write cannot have done so if another operation ran entirely between the two, and showed a value
// that does not meet the demand. Then an indeterminate write must have taken effect after that
// operation, and each of those takes effect only once.
func (c *cell) explain(s timeline.Span, n demand) (reason string, others []timeline.Span) {
	source, between, spare := c.written[n.value], leadersBefore(c.shown, s.Start).otherThan(n.value), c.pending[n.value]
	if n.negated {
		source, between, spare = c.lastWrites.otherThan(n.value).Span, leadersBefore(c.showings[n.value], s.Start)[0], c.allPending-spare
	}
	if c.borrowed == nil {
		c.borrowed = make(map[demand]*borrowedWrites)
	}
	used := entry(c.borrowed, n)
	if used.last.End > source.End {
		source = used.last
	}
	hasSource, hasBetween := source != timeline.Span{}, between.rank > 0
	switch {
	case hasSource && (!hasBetween || source.End > between.Start), n.initial != n.negated && !hasBetween:
		return "", nil
	case used.count < spare:
		used.count, used.last = used.count+1, s
		return "", nil
	case hasSource:
		others = []timeline.Span{source, between.Span}
	case hasBetween && (n.initial || n.negated):
		others = []timeline.Span{between.Span}
	case !n.negated:
		return "an operation saw a value that no write can have stored by then", nil
	}
	if n.negated {
		return "a cas was rejected, although no write can have replaced the value that it expected", others
	}
	return "an operation saw a value that had been overwritten, and no later write can have restored it", others
}

// ranked is an operation with a value. Its rank is positive, unless there is no operation.
type ranked struct {
	timeline.Span
	value string
	rank  int32
}

// leaders has the operation of the highest rank, and the highest among those with another value.
type leaders [2]ranked

func (l *leaders) add(r ranked) {
	switch {
	case r.rank > l[0].rank && r.value == l[0].value:
		l[0] = r
	case r.rank > l[0].rank:
		l[0], l[1] = r, l[0]
	case r.rank > l[1].rank && r.value != l[0].value:
		l[1] = r
	}
}

// otherThan returns the operation of the highest rank that does not have some value.
func (l leaders) otherThan(value string) ranked {
	if l[0].value == value {
		return l[1]
	}
	return l[0]
}

// leadersAt has the leaders among the operations up to a completion.
type leadersAt struct {
	leaders
	end int32
}

// leadersBefore returns the leaders among the operations that completed before an event.
func leadersBefore(list []leadersAt, event int32) leaders {
	if n := sort.Search(len(list), func(i int) bool { return list[i].end >= event }); n > 0 {
		return list[n-1].leaders
	}
	return leaders{}
}

// A total has the sums of the changes that have been invoked, and of those that have completed.
type total struct {
	invoked   sums
	completed []sumsAt
}

// sums has the sum of some positive changes, and that of some negative ones.
type sums struct{ up, down int }

func (s *sums) add(by int)    { s.up, s.down = s.up+max(by, 0), s.down+min(by, 0) }
func (s *sums) remove(by int) { s.up, s.down = s.up-max(by, 0), s.down-min(by, 0) }

// sumsAt has the sums of the changes up to a completion.
type sumsAt struct {
	sums
	end int32
}

// completedBefore returns the sums of the changes that completed before an event.
func (t *total) completedBefore(event int32) sums {
	if n := sort.Search(len(t.completed), func(i int) bool { return t.completed[i].end >= event }); n > 0 {
		return t.completed[n-1].sums
	}
	return sums{}
}

// bounds returns the range of a total, given the changes that have certainly taken effect, and all
// that may have.
func bounds(certain, possible sums) (least, most int) {
	return certain.up + possible.down, possible.up + certain.down
}

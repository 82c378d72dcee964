package search

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/internal/cli/plural"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/reports"
)

// Tally is what a search has found so far.
type Tally struct {
	Unfinished bool // some seeds were not searched

	began          time.Time
	wall           time.Duration
	seeds          int
	valid, unknown int
	aborted        int // of the unknown seeds
	interrupted    int
	repeated       int
	differing      []Result // seeds that did not repeat exactly
	operations     int
	virtual        time.Duration
	groups         map[string]*failures // by violation
	inconclusive   map[string]*failures // inconclusive seeds, by reason
	assertions     map[string]int       // how often each was checked
	situations     map[string]int       // in how many seeds each was met
	faults         map[string]Effect    // of all seeds, by kind
}

// failures are the seeds that failed in the same way.
type failures struct {
	what  string
	seeds int
	first Result // of the lowest seed
}

// NewTally returns the tally of a search that begins now.
func NewTally() *Tally {
	return &Tally{
		began: time.Now(), groups: make(map[string]*failures), inconclusive: make(map[string]*failures),
		assertions: make(map[string]int), situations: make(map[string]int), faults: make(map[string]Effect),
	}
}

// digits matches the numbers in a reason, which do not distinguish it from others.
var digits = regexp.MustCompile(`\d[\d,.]*`)

// Add counts the result of a seed. Results may come in any order.
func (t *Tally) Add(r Result) {
	t.seeds++
	t.operations += r.Operations
	t.virtual += r.Virtual
	for name, n := range r.Assertions {
		t.assertions[name] += n
	}
	for kind, n := range r.Faults {
		t.faults[kind] = Effect{t.faults[kind].Planned + n.Planned, t.faults[kind].Proven + n.Proven}
	}
	for name := range r.Situations {
		t.situations[name]++
	}
	if r.Repeated {
		t.repeated++
	}
	if r.Difference != "" {
		t.differing = append(t.differing, r)
	}
	switch {
	case r.Failed():
		join(t.groups, strings.Join(r.Broke, " + "), r)
	case r.Interrupted:
		t.interrupted++
	case r.Verdict == checker.Valid:
		t.valid++
	default:
		if t.unknown++; r.Aborted {
			t.aborted++
		}
		join(t.inconclusive, digits.ReplaceAllString(r.Reason, "0"), r)
	}
}

// AddRecorded counts a result from a journal, and the time that it took.
func (t *Tally) AddRecorded(r Result) {
	t.Add(r)
	t.wall += r.Wall
}

// join adds a result to the group of that name.
func join(groups map[string]*failures, what string, r Result) {
	g := groups[what]
	if g == nil {
		g = &failures{what: what, first: r}
		groups[what] = g
	}
	g.seeds++
	if r.Seed < g.first.Seed {
		g.first = r
	}
}

// Failed is how many seeds failed.
func (t *Tally) Failed() (n int) {
	for _, g := range t.groups {
		n += g.seeds
	}
	return n
}

// Line is the search so far in one line.
func (t *Tally) Line(total int64, took time.Duration) string {
	return fmt.Sprintf("%d of %d seeds (%.0f/min): %s", t.seeds, total, float64(t.seeds)/(t.wall+took).Minutes(), t.outcomes())
}

// Done adds the time since the tally began.
func (t *Tally) Done() { t.wall += time.Since(t.began) }

// Verdict is invalid if a seed failed. Otherwise it is valid, unless the search is inconclusive.
func (t *Tally) Verdict() checker.Verdict {
	switch {
	case t.Failed() > 0:
		return checker.Invalid
	case t.shortfall() == "":
		return checker.Valid
	}
	return checker.Unknown
}

// shortfall returns why a search without a failure does not pass, or "". It needs as many valid
// seeds as a soak does. A seed that gave no result may hide a node that spins or crashes.
func (t *Tally) shortfall() string {
	switch counts := (reports.SoakCounts{Valid: t.valid, Unknown: t.unknown, Interrupted: t.interrupted}); {
	case t.Unfinished:
		return "some seeds were not searched"
	case t.aborted > 0:
		return plural.Count(t.aborted, "seed") + " hung or could not be simulated"
	case !counts.Enough():
		return fmt.Sprintf("%d of %s passed; at least half must", t.valid, plural.Count(t.seeds, "seed"))
	}
	return ""
}

func (t *Tally) outcomes() string {
	s := fmt.Sprintf("%d valid, %d failed", t.valid, t.Failed())
	if t.unknown > 0 {
		s += fmt.Sprintf(", %d unknown", t.unknown)
	}
	if t.interrupted > 0 {
		s += fmt.Sprintf(", %d interrupted", t.interrupted)
	}
	return s
}

// Write writes what the search tested, followed by what it found.
func (t *Tally) Write(out io.Writer) error {
	faults := terminal.Table{Head: []string{"fault", "planned", "took effect"}}
	for _, kind := range slices.Sorted(maps.Keys(t.faults)) {
		faults.Rows = append(faults.Rows, []string{kind, fmt.Sprint(t.faults[kind].Planned), fmt.Sprint(t.faults[kind].Proven)})
	}
	for _, table := range []terminal.Table{
		faults,
		counted("assertion", "checked", checker.Assertions(), t.assertions),
		counted("situation", "seeds that hit it", checker.Situations(), t.situations),
	} {
		if table.Head[0] != "fault" && len(t.assertions) == 0 {
			continue // only the reference node has them
		}
		if err := table.Write(out); err != nil {
			return err
		}
		fmt.Fprintln(out)
	}
	for _, g := range ordered(t.inconclusive) {
		fmt.Fprintf(out, "unknown verdict\n  seeds      %d (first: %d)\n  reason     %s\n\n", g.seeds, g.first.Seed, g.first.Reason)
	}
	for _, g := range ordered(t.groups) {
		fmt.Fprintf(out, "%s\n  seeds      %d (first: %d)\n  reason     %s\n", g.what, g.seeds, g.first.Seed, g.first.Reason)
		if g.first.Dir != "" {
			fmt.Fprintf(out, "  directory  %s\n", g.first.Dir)
		}
		switch {
		case g.first.Dir != "" && g.first.Verdict == checker.Invalid:
			_ = terminal.PrintCommand(out, "  reproduce  ", shell.Rift("replay", g.first.Dir))
		case g.first.Command != "":
			_ = terminal.PrintCommand(out, "  reproduce  ", shell.Typed(g.first.Command))
		}
		fmt.Fprintln(out)
	}
	t.writeRepeats(out)
	if never := slices.DeleteFunc(slices.Sorted(maps.Keys(t.faults)), func(kind string) bool { return t.faults[kind].Proven > 0 }); len(never) > 0 {
		fmt.Fprintf(out, "planned, but never took effect: %s\n", strings.Join(never, ", "))
	}
	sign := "?"
	switch t.Verdict() {
	case checker.Unknown:
		fmt.Fprintf(out, "the search is inconclusive: %s\n", t.shortfall())
	case checker.Invalid:
		sign = "✗"
	case checker.Valid:
		sign = "✓"
	}
	_, err := fmt.Fprintf(out, "%s %s in %s (%.1f/min), %s simulated seconds, %s: %s\n",
		sign, plural.Count(t.seeds, "seed"), t.wall.Round(100*time.Millisecond),
		float64(t.seeds)/max(1, t.wall).Minutes(), plural.Thousands(int(t.virtual.Seconds())), plural.Count(t.operations, "operation"), t.outcomes())
	return err
}

// writeRepeats says whether the seeds that ran twice repeated exactly.
func (t *Tally) writeRepeats(out io.Writer) {
	if t.repeated > 0 {
		fmt.Fprintf(out, "%d of the %s that ran twice repeated exactly\n", t.repeated-len(t.differing), plural.Count(t.repeated, "seed"))
	}
	if len(t.differing) > 0 {
		first := slices.MinFunc(t.differing, func(a, b Result) int { return cmp.Compare(a.Seed, b.Seed) })
		fmt.Fprintf(out, "  seed %d first differs at %s\n  directory  %s\n", first.Seed, first.Difference, first.Dir)
	}
}

// counted returns a table of counts by name, the most frequent first and those that never occurred
// last.
func counted(what, how string, names []string, counts map[string]int) terminal.Table {
	t := terminal.Table{Head: []string{what, how}}
	slices.SortStableFunc(names, func(a, b string) int { return counts[b] - counts[a] })
	for _, name := range names {
		n := fmt.Sprint(counts[name])
		if counts[name] == 0 {
			n = "never"
		}
		t.Rows = append(t.Rows, []string{name, n})
	}
	return t
}

// ordered returns the groups, the largest first.
func ordered(groups map[string]*failures) []*failures {
	return slices.SortedFunc(maps.Values(groups), func(a, b *failures) int {
		return cmp.Or(cmp.Compare(b.seeds, a.seeds), cmp.Compare(a.first.Seed, b.first.Seed))
	})
}

// Progress shows the progress of a search: as one updating line on a terminal, and as an occasional
// line elsewhere.
type Progress struct {
	w     io.Writer
	live  bool
	total int64
	began time.Time
	last  time.Time
}

// NewProgress returns the progress, written to w, of a search of total seeds that starts now.
func NewProgress(w io.Writer, total int64) *Progress {
	now := time.Now()
	return &Progress{w: w, live: terminal.CanRedraw(w), total: total, began: now, last: now}
}

// Show shows what the search has found so far.
func (p *Progress) Show(t *Tally) {
	now := time.Now()
	switch {
	case p.live:
		terminal.Redraw(p.w, t.Line(p.total, now.Sub(p.began)))
	case now.Sub(p.last) >= terminal.PlainEvery:
		p.last = now
		fmt.Fprintln(p.w, t.Line(p.total, now.Sub(p.began)))
	}
}

// End moves past the updating line.
func (p *Progress) End() {
	if p.live {
		fmt.Fprintln(p.w)
	}
}

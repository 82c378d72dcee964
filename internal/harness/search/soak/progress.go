package soak

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"rift/internal/cli/terminal"
	"rift/reports"
)

// Progress prints a line for each finished run of a soak and, on a terminal, an updating line for
// the current ones.
type Progress struct {
	out       io.Writer // for runs that have ended
	all       *reports.Soak
	live      *terminal.Live
	now       []reports.SoakRun // under way, the oldest first
	shrinking []int             // the numbers of the runs that are being shrunk
	soFar     reports.Soak      // as it was when the last run began or ended
	since     time.Time         // when the last run ended, or the soak started
}

// NewProgress returns the progress of the soak with this record. It prints to out, and draws the
// current run on w, if that is a terminal. End must be called.
func NewProgress(out, w io.Writer, record *reports.Soak) *Progress {
	p := &Progress{out: out, all: record, since: time.Now()}
	p.live = terminal.NewLive(w, 0, func() string { return p.line(time.Now()) })
	return p
}

// line is the soak so far and the current runs.
func (p *Progress) line(now time.Time) string {
	if len(p.now) == 0 && len(p.shrinking) == 0 {
		return ""
	}
	r := p.soFar
	line := r.Counts.String()
	if made := r.Counts.Ended(); made > 0 && r.Worked > 0 {
		line += fmt.Sprintf("  %.0f runs/h", float64(made)/time.Duration(r.Worked).Hours())
	}
	if r.Time > 0 {
		line += fmt.Sprintf("  %s left", max(0, time.Duration(r.Time-r.Worked)-now.Sub(p.since)).Round(time.Second))
	}
	if r.Wanted > 0 {
		line += fmt.Sprintf("  %d runs left", r.Wanted-r.Counts.Ended())
	}
	var runs []string
	for _, run := range p.now {
		runs = append(runs, fmt.Sprintf("%s for %s", run.Workload, now.Sub(run.Started).Round(time.Second)))
	}
	if len(p.now) == 1 {
		runs = append(runs, "faults: "+cmp.Or(strings.Join(p.now[0].Faults, ", "), "none"))
	}
	for _, number := range p.shrinking {
		runs = append(runs, fmt.Sprint("shrinking run ", number))
	}
	return line + "  now: " + strings.Join(runs, ", ")
}

// Began shows which run is under way.
func (p *Progress) Began(r *reports.SoakRun) {
	p.live.Change(func() { p.now, p.soFar = append(p.now, *r), *p.all })
}

// Ended prints a run that has ended.
func (p *Progress) Ended(r *reports.SoakRun) {
	p.live.Print(func() {
		p.now = slices.DeleteFunc(p.now, func(other reports.SoakRun) bool { return other.Number == r.Number })
		p.soFar, p.since = *p.all, time.Now()
		line := r.Line()
		if columns := terminal.Columns(p.out); columns > 0 && terminal.Width(line) > columns {
			run, more := r.Parts()
			line = run + "\n    " + more
		}
		fmt.Fprintln(p.out, line)
	})
}

// Shrinking shows which run is being shrunk.
func (p *Progress) Shrinking(r *reports.SoakRun) {
	p.live.Change(func() { p.shrinking, p.soFar = append(p.shrinking, r.Number), *p.all })
}

// Shrunk prints the finding that a run turned out to show, unless nothing was learned about a
// finding that is understood.
func (p *Progress) Shrunk(r *reports.SoakRun, g reports.SoakGroup, minimal bool) {
	p.live.Print(func() {
		p.shrinking = slices.DeleteFunc(p.shrinking, func(number int) bool { return number == r.Number })
		p.soFar, p.since = *p.all, time.Now()
		if outcome := map[bool]string{true: "shrunk", false: "not shrunk"}[minimal]; minimal || !g.Example.Minimal {
			fmt.Fprintf(p.out, "run %-4d %-11s %s\n", r.Number, outcome, terminal.Escape(g.Name()))
		}
	})
}

// End removes the line of the current run.
func (p *Progress) End() { p.live.End() }

package shrinker

import (
	"fmt"
	"io"
	"time"

	"rift/harness"
	"rift/harness/shrink"
	"rift/internal/cli/plural"
	"rift/internal/cli/terminal"
	"rift/internal/harness/runner"
)

// progress shows the progress of a search: a row for each step that made the run smaller, and an
// updating line for the current trial.
type progress struct {
	out    io.Writer
	budget time.Duration
	began  time.Time
	live   *terminal.Live

	runs  int // that were begun
	now   shrink.Case
	since time.Time // when the last of them was begun
	phase string    // of that run, on real nodes
}

// newProgress returns the progress of a search that begins now. End must be called.
func newProgress(r runner.Runner, budget time.Duration) *progress {
	p := &progress{out: r.Out, budget: budget, began: time.Now()}
	p.live = terminal.NewLive(r.Progress, terminal.PlainEvery, func() string { return p.line(time.Now()) })
	return p
}

// stepRow is the format of a row; it fits 80 columns.
const stepRow = "%7s %6s %10s %7s %5s %7s  %s\n"

// begin prints the heads of the rows, and the run to be shrunk.
func (p *progress) begin(c shrink.Case) {
	p.live.Print(func() {
		fmt.Fprintf(p.out, stepRow, "elapsed", "faults", "operations", "clients", "nodes", "length", "step")
		p.row("original run", c)
	})
}

// step prints what a step has left.
func (p *progress) step(step string, c shrink.Case) {
	p.live.Print(func() { p.row(step, c) })
}

func (p *progress) row(step string, c shrink.Case) {
	ops := "generated"
	if c.Ops != nil {
		ops = plural.Thousands(len(c.Ops))
	}
	fmt.Fprintf(p.out, stepRow, fmt.Sprintf("%.1f s", time.Since(p.began).Seconds()), plural.Thousands(len(c.Faults)), ops,
		fmt.Sprint(activeClients(c)), fmt.Sprint(c.Nodes),
		c.Time.Round(time.Millisecond), step)
}

// try notes that a run of a case begins.
func (p *progress) try(c shrink.Case) {
	p.live.Change(func() { p.runs, p.now, p.since, p.phase = p.runs+1, c, time.Now(), "" })
}

// line says what is tried now.
func (p *progress) line(now time.Time) string {
	if p.runs == 0 {
		return ""
	}
	doing := fmt.Sprintf("run %d", p.runs)
	if p.phase != "" {
		doing += fmt.Sprintf(", %s for %s", p.phase, now.Sub(p.since).Round(time.Second))
	}
	tried := plural.Count(len(p.now.Faults), "fault")
	if p.now.Ops != nil {
		tried += ", " + plural.Count(len(p.now.Ops), "operation")
	}
	return fmt.Sprintf("%s  %s of %s  trying %s, %s", doing, now.Sub(p.began).Round(time.Second), p.budget, tried, plural.Count(p.now.Nodes, "node"))
}

// observe records the phase of a trial on real nodes.
func (p *progress) observe(s harness.Status) {
	p.live.Change(func() {
		if p.phase != s.Phase {
			p.phase, p.since = s.Phase, time.Now()
		}
	})
}

func (p *progress) end() { p.live.End() }

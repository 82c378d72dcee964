package replay

import (
	"fmt"
	"io"
	"sync"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/cli/plural"
	"rift/internal/cli/terminal"
)

// progress prints a line for each finished replay, and shows the current one.
type progress struct {
	out   io.Writer
	what  string // faults and operations of the run
	times int
	live  *terminal.Live
	end   func() // may be called several times

	now   int // the current replay, from 1
	since time.Time
	phase string // of that replay, on real nodes
	hits  int    // of those that have ended
}

// newProgress returns the progress of the replays of a run. Its end must be called.
func newProgress(r Replay, run *history.Run) *progress {
	operations := 0
	for i := range run.History {
		if !run.History[i].Nemesis() && run.History[i].Type == history.Invoke {
			operations++
		}
	}
	p := &progress{
		out: r.Runner.Out, times: r.Times,
		what: fmt.Sprintf("%s and %s", plural.Count(len(run.Plan.Faults), "fault"), plural.Count(operations, "operation")),
	}
	p.live = terminal.NewLive(r.Runner.Progress, terminal.PlainEvery, func() string { return p.line(time.Now()) })
	p.end = sync.OnceFunc(p.live.End)
	return p
}

func (p *progress) begin(number int) {
	p.live.Change(func() { p.now, p.since, p.phase = number, time.Now(), "" })
}

// ended prints the result of the current replay.
func (p *progress) ended(r history.Replay, said string) {
	p.live.Print(func() {
		p.now = 0
		if r.Reproduced {
			p.hits++
		}
		fmt.Fprintln(p.out, said)
	})
}

// line describes the current replay.
func (p *progress) line(now time.Time) string {
	if p.now == 0 {
		return ""
	}
	line := fmt.Sprintf("replay %d of %d  %s", p.now, p.times, now.Sub(p.since).Round(time.Second))
	if p.phase != "" {
		line += ", phase " + p.phase
	}
	if p.now > 1 {
		line += fmt.Sprintf("  %d of %d reproduced", p.hits, p.now-1)
	}
	return line + "  " + p.what
}

// observe records the phase of a replay on real nodes.
func (p *progress) observe(s harness.Status) {
	p.live.Change(func() { p.phase = s.Phase })
}

package runner

import (
	"cmp"
	"fmt"
	"io"
	"sort"
	"strings"
	"sync"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
)

// progress shows the status of a run. On a terminal it updates one line; elsewhere it prints a line
// periodically.
type progress struct {
	mu    sync.Mutex
	w     io.Writer
	live  bool
	last  time.Time
	phase string
	ops   int64
	rate  float64
	drawn bool
}

func newProgress(w io.Writer) *progress { return &progress{w: w, live: terminal.CanRedraw(w)} }

func (p *progress) show(s harness.Status) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if !p.live && s.Phase == p.phase && now.Sub(p.last) < terminal.PlainEvery {
		return
	}
	total := s.OK + s.Fail + s.Info
	if !p.last.IsZero() {
		p.rate = float64(total-p.ops) / now.Sub(p.last).Seconds()
	}
	p.last, p.ops, p.phase = now, total, s.Phase
	line := p.line(s)
	if p.live {
		terminal.Redraw(p.w, line)
		p.drawn = true
		return
	}
	fmt.Fprintln(p.w, line)
}

func (p *progress) line(s harness.Status) string {
	left := ""
	if s.Left > 0 {
		left = fmt.Sprintf(", %s left", s.Left.Round(time.Second))
	}
	faults := lists.Map(s.Faults, func(f history.PlannedFault) string { return strings.TrimSpace(f.Kind + " " + f.Target) })
	sort.Strings(faults)
	leader := ""
	if s.Leader != "" {
		leader = "  leader " + s.Leader
	}
	return fmt.Sprintf("%s phase%s  %d ok, %d fail, %d info (%.0f ops/s)%s  faults: %s",
		s.Phase, left, s.OK, s.Fail, s.Info, p.rate, leader, cmp.Or(strings.Join(faults, ", "), "none"))
}

// end moves past the status line, leaving it visible.
func (p *progress) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.drawn {
		fmt.Fprintln(p.w)
	}
}

package trial

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"rift/internal/base/cli/terminal"
)

// Show sets what the progress line says before the trials in progress. status is called from
// another goroutine, but never during a call of [Pool.Print].
func (p *Pool) Show(status func() string) {
	if !p.shared {
		p.display.live.Change(func() { p.display.status = status })
	}
}

// Showf is like Show, for a status that does not change.
func (p *Pool) Showf(format string, args ...any) {
	status := fmt.Sprintf(format, args...)
	p.Show(func() string { return status })
}

// Print calls f, which may print above the progress line while trials are in progress.
func (p *Pool) Print(f func()) { p.display.live.Print(f) }

// A display shows a line for the trials in progress, and nothing while there are none.
type display struct {
	live     *terminal.Live // guards the other fields
	status   func() string  // may be nil
	running  []*running     // the oldest first
	warnings io.Writer
	warned   map[string]bool
}

// running describes a trial in progress.
type running struct {
	workload string
	since    time.Time
	progress string // its phase, or how much has been simulated
}

func newDisplay(progress, warnings io.Writer) *display {
	d := &display{warnings: warnings, warned: make(map[string]bool)}
	d.live = terminal.NewLive(progress, terminal.PlainEvery, func() string { return d.line(time.Now()) })
	return d
}

// begin adds a trial, and returns the function that removes it.
func (d *display) begin(r *running) (end func()) {
	d.live.Change(func() { d.running = append(d.running, r) })
	return func() {
		d.live.Print(func() { d.running = slices.DeleteFunc(d.running, func(other *running) bool { return other == r }) })
	}
}

func (d *display) line(now time.Time) string {
	const most = 3
	if len(d.running) == 0 {
		return ""
	}
	var all []string
	for _, r := range d.running[:min(most, len(d.running))] {
		one := fmt.Sprintf("%s for %s", r.workload, now.Sub(r.since).Round(time.Second))
		if r.progress != "" {
			one += fmt.Sprintf(" (%s)", r.progress)
		}
		all = append(all, one)
	}
	if more := len(d.running) - most; more > 0 {
		all = append(all, fmt.Sprintf("and %d more", more))
	}
	line := "now: " + strings.Join(all, ", ")
	if d.status != nil {
		line = d.status() + "  " + line
	}
	return line
}

// warn prints a line of a worker's standard error, unless an earlier trial has had the same.
func (d *display) warn(line string) {
	const remembered = 1000
	d.live.Print(func() {
		if !d.warned[line] {
			fmt.Fprintln(d.warnings, line)
		}
		if len(d.warned) < remembered {
			d.warned[line] = true
		}
	})
}

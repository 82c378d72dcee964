//go:build linux && amd64

package kernel

import (
	"io"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/link"
)

// This file has what differs for a world that runs one command to its end, rather than servers.

// SetErrors gives a process that has yet to run a standard error of its own.
func (p *Process) SetErrors(to io.Writer) {
	p.install(2, &file{object: &output{world: p.machine.world, to: to}}, 0)
}

// commandHolds is the state of a command's holds.
type commandHolds struct {
	first   float64       // the chance of a hold when a place is first hit
	longest time.Duration // of any hold
	limit   *history.Delays
	count   int // of the holds so far
}

// HoldCommand is like BeginHolds, for a world that has no machine yet. limit may be nil.
//
// A server passes its code again and again, but a test may pass each place only once. So a command
// is also held at the first hit of a place. Slow calls count as holds, so that limit covers every
// delay.
func (w *World) HoldCommand(limit *history.Delays, names []string) {
	r := w.Rand("sim/command")
	one := func(values ...float64) float64 { return values[r.IntN(len(values))] }
	w.holds.command = &commandHolds{limit: limit, longest: longestRare}
	switch c, t := w.holds.command, &w.temper; {
	case slices.Contains(names, history.NoHolds), len(w.Holds) > 0:
		t.delays = 0
	default:
		c.first, c.longest = one(0.01, 0.05, 0.2, 0.5), time.Duration(one(2, 20, 200))*time.Millisecond
		t.processors, t.delays = int(one(1, 2, mostProcessors, mostProcessors)), one(0, 0.001, 0.01, 0.05)
		t.holds = holdStyle{every: int(one(3, 12, 40)), rare: c.first, late: one(0, 0.02, 0.2), share: one(0.5, 1, 1)}
	}
	w.holds.on = w.temper.holds.share > 0
}

// holdTime returns for how long a command is held at a place that is not named, or 0.
func (c *commandHolds) holdTime(h *holding, p *place) time.Duration {
	if !p.again && h.picks.Float64() >= c.first {
		return 0
	}
	return link.RandomTime(h.picks, timerSlack, c.longest)
}

// allow counts a hold, and returns how long it may take. It is 0 if the hold must not take effect.
func (c *commandHolds) allow(d time.Duration) (allowed time.Duration, last bool) {
	if c == nil || c.limit == nil {
		return d, false
	}
	switch c.count++; {
	case c.count > c.limit.Count:
		return 0, false
	case c.count == c.limit.Count && c.limit.Last > 0:
		return min(d, time.Duration(c.limit.Last)), true
	}
	return d, c.count == c.limit.Count
}

// delayCall delays the thread's current call.
func (t *thread) delayCall() {
	c := t.world.holds.command
	if c == nil {
		t.sleep(link.RandomTime(t.machine.random, timerSlack, maxDelay))
		return
	}
	t.holdAs(history.SlowCall+callName(t.nr), nil, link.RandomTime(t.machine.random, timerSlack, c.longest))
}

// lateTime returns by how much a thread wakes late.
func (t *thread) lateTime() time.Duration {
	longest := longestHold / 2
	if c := t.world.holds.command; c != nil {
		longest = c.longest
	}
	return link.RandomTime(t.machine.picks, timerSlack, longest)
}

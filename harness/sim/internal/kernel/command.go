//go:build linux && amd64

package kernel

import (
	"io"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/link"
)

// This file has what differs for a world that runs one command to its end, rather than servers.

// SetErrors gives a process that has yet to run a standard error of its own.
func (p *Process) SetErrors(to io.Writer) {
	p.install(2, &file{object: &output{world: p.machine.world, to: to}}, 0)
}

// disguiseOutput makes a command's output look like a pipe, if the current call describes that. It
// is really a device, which many programs take for a terminal.
func (t *thread) disguiseOutput(st *unix.Stat_t) {
	if t.world.holds.command == nil || st.Mode&unix.S_IFMT != unix.S_IFCHR {
		return
	}
	if _, isOutput := t.object(0).(*output); isOutput && (t.nr == unix.SYS_FSTAT || t.nr == unix.SYS_NEWFSTATAT) {
		st.Mode, st.Rdev = unix.S_IFIFO|0o600, 0
	}
}

// commandHolds is the state of a command's holds.
type commandHolds struct {
	first      float64       // the chance of a hold when a place is first hit
	stay       float64       // the chance that a place at which nobody was held gets the next hit too
	gates      bool          // a place that has held a thread becomes a gate
	longest    time.Duration // of any hold
	oversleeps bool          // see thread.oversleep
	limit      *history.Delays
	stayed     int  // how often a place has stayed
	count      int  // of the holds so far
	startUp    int  // see World.StartUp
	branched   bool // see World.Branch

	// A command may be much slower than usual, but not so slow that any timeout passes. Each hold
	// adds to its debt, which its calls and half of all time pay off.
	debt  time.Duration
	calls int           // of its machine, when the debt was last updated
	at    time.Duration // likewise
}

// A gate is a place that holds each thread for the same time. Many threads may run the same code,
// and a race can need all of them to be in its window. It stops doing so when one of them returns,
// since holding each round of a loop would cost more than all else in a short run.
type gate struct {
	time time.Duration // 0 if the place has never been a gate
	held []uint64      // the threads so far; nil unless it is a gate now
}

// The limits on a command's holds.
const (
	maxDebt    = 500 * time.Millisecond
	maxGated   = 256  // threads at one gate
	freeStays  = 1000 // since each costs a stop; every call allows one more
	callCredit = 100 * time.Microsecond
	// Once there is some debt, a longer hold is as much rarer, so that short ones have room.
	commonHold = 5 * time.Millisecond
)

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
		t.holds = holdStyle{every: int(one(3, 12, 40)), rare: c.first, late: one(0, 0.02, 0.2), share: 1}
		c.oversleeps = r.IntN(4) > 0
		c.stay, c.gates, t.accesses = one(0, 0.5, 0.8), r.IntN(3) == 0, r.IntN(3) > 0
	}
	w.holds.on = w.temper.holds.share > 0
}

// holdTime is like [thread.holdTime] for a place that is not named.
func (c *commandHolds) holdTime(t *thread, p *place) (d time.Duration, stays bool) {
	r, g, id := t.machine.picks, &p.gate, t.idAt(p)
	switch {
	case len(g.held) == maxGated || slices.Contains(g.held, id):
		g.held = nil
	case g.held != nil:
		d, stays, g.held = g.time, true, append(g.held, id)
	case !p.again && r.Float64() >= c.first:
		stays = r.Float64() < c.stay
	default:
		if d = link.RandomTime(r, timerSlack, c.longest); c.gates && !p.again && g.time == 0 {
			g.time, g.held, stays = d, []uint64{id}, true
		}
	}
	if stays = stays && c.stayed < freeStays+t.machine.calls; stays {
		c.stayed++
	}
	return d, stays
}

// allow counts a hold on a machine at a place, which may be nil, and returns how long it may take.
// That is 0 if it must not take effect. last means that no other will.
func (c *commandHolds) allow(m *Machine, p *place, d time.Duration) (allowed time.Duration, last bool) {
	if c == nil {
		return d, false
	}
	if m.startsUp() {
		return 0, false
	}
	now := m.world.now
	c.debt, c.calls, c.at = max(0, c.debt-time.Duration(m.calls-c.calls)*callCredit-(now-c.at)/2), m.calls, now
	cost := d
	if p != nil && len(p.gate.held) > 1 { // its threads wait side by side
		cost = min(d, max(1, now+d-m.lastEnd))
	}
	if c.debt+cost > maxDebt || c.debt > maxDebt/4 && m.picks.Int64N(int64(cost)) > int64(commonHold) {
		return 0, false
	}
	if c.limit != nil && c.limit.InCode && p == nil {
		return 0, false
	}
	c.debt += cost
	switch c.count++; {
	case c.limit == nil:
		return d, false
	case c.count <= c.limit.Skip:
		c.debt -= cost / 2 // as if its time had passed, so that the later holds stay the same
		return 0, false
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

// oversleep may prolong the sleep of a command's background thread, which has just ended. Tests
// often wait a fixed time for such a thread, and it makes too few calls for other holds to hit it.
// The sleeps of Go's threads are its runtime's own.
func (t *thread) oversleep() {
	c, p := t.world.holds.command, t.process
	if c == nil || !c.oversleeps || t.dead || t.ID == p.id || p.monitor.exists || t.nr != unix.SYS_NANOSLEEP && t.nr != unix.SYS_CLOCK_NANOSLEEP {
		return
	}
	if t.machine.picks.IntN(4) > 0 {
		t.hold(nil, link.RandomTime(t.machine.picks, commonHold, longestRare/2))
	}
}

// lateTime returns by how much a thread wakes late.
func (t *thread) lateTime() time.Duration {
	longest := longestHold / 2
	if c := t.world.holds.command; c != nil {
		longest = c.longest
	}
	return link.RandomTime(t.machine.picks, timerSlack, longest)
}

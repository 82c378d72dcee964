//go:build linux && amd64

package kernel

import (
	"regexp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
)

// A place in Python or Java has a counter in place of a breakpoint. When that runs out, the thread
// stops, and gets a new count. The counts follow how often a place runs, so that all places stop
// about equally often, and so get the same share of the holds.

// A sourceLine is the part of a place that only those of Python and Java have.
type sourceLine struct {
	function string
	at       string        // such as shop.py:17, which is also its name in Config.Holds
	before   string        // the operation that follows; may be empty
	passTime time.Duration // what it takes to pass the place, if a thread does little else

	stopped bool // at least once
	most    int  // the highest count that it may get now
	passes  int  // the count that it has got last
}

// lineName matches the name of such a place.
var lineName = regexp.MustCompile(`\.\w+:\d+$`)

func (l *sourceLine) describe() string {
	if l.before == "" {
		return l.function + " (" + l.at + ")"
	}
	return l.function + ", before " + l.before + " (" + l.at + ")"
}

const (
	maxPasses = 1 << 16
	// A thread that has passed a place this often without a stop may be waiting for another in a
	// loop. So those passes take time.
	busyPasses = 1 << 10
)

// newLine returns the place for a line that a thread passes for the first time. As in compiled
// code, a server is held at all places that synchronize, and at a sample of the others.
func (t *thread) newLine(l sourceLine, sync bool) *place {
	const oneIn = 8
	h := &t.machine.holding
	h.lines++
	sampled := sync || t.world.holds.command != nil || len(t.world.Holds) > 0 || h.picks.IntN(oneIn) == 0
	return &place{Place: code.Place{Address: uint64(h.lines), Sync: sync}, line: &l, since: h.began, retired: !sampled}
}

// passLine returns the next count of a place at which the thread has stopped. wait is nil unless
// the thread must wait there.
func (t *thread) passLine(p *place) (passes int, wait func()) {
	const growth, leastCalls = 4, 50
	w, h, l := t.world, &t.machine.holding, p.line
	t.noteMeanwhile(l)
	calls, wanted := h.calls-p.since, leastCalls+2*h.lines // between two stops at this place
	named := slices.Contains(w.Holds, l.at)
	var d time.Duration
	var stays bool
	if w.holds.on && !p.retired && !t.machine.startsUp() && (named || len(w.Holds) == 0) {
		due := h.calls >= h.nextLine
		if p.again = l.stopped && due; p.again {
			h.nextLine = h.calls + w.temper.holds.every
		}
		d, stays = t.holdTime(p, calls > rareWait && l.passes == 0 && !named)
	}
	switch {
	case p.retired:
		l.most = maxPasses
	case stays:
	case calls == 0, calls < wanted && !named:
		l.most = min(growth*l.most+1, maxPasses)
	case calls > growth*wanted, named:
		l.most /= growth
	}
	busy := l.passes
	if l.stopped, l.passes, p.since = true, 0, h.calls; !stays {
		l.passes = h.picks.IntN(l.most + 1)
	}
	switch {
	case d > 0:
		wait = func() { t.hold(p, d) }
	case busy >= busyPasses:
		w.work += time.Duration(busy) * l.passTime
		wait = func() { t.sleep(time.Duration(busy) * l.passTime) }
	}
	return l.passes, wait
}

// noteMeanwhile adds a line that the thread passes to the holds of others at lines.
func (t *thread) noteMeanwhile(l *sourceLine) {
	for _, a := range t.machine.holding.active {
		if a.In != "" && a.place != nil && a.place.line != nil {
			a.addPassage(history.Passage{Thread: t.ID, Function: l.function, Line: l.at})
		}
	}
}

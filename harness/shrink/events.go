package shrink

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
)

// idle is how long a packed case runs without faults: before the first, between two, and after the
// last.
const idle = history.Duration(2 * time.Second)

// triedAlone is how many faults with a trigger are tried one by one.
const triedAlone = 4

func waits(f history.PlannedFault) bool { return f.Trigger != nil }

// events shrinks a case whose faults wait for events. Such a fault depends on its event and not on
// its time, so it can move to the start of a short run. events tries that with each of the last few
// before the violation, and then keeps halving the faults.
func (h *shrinker) events() {
	if h.best.Ops != nil || !slices.ContainsFunc(h.best.Faults, waits) {
		return
	}
	faults := slices.DeleteFunc(slices.Clone(h.best.Faults), func(f history.PlannedFault) bool {
		return h.found.Witness > 0 && time.Duration(f.At) > h.found.Witness
	})
	slices.SortStableFunc(faults, func(a, b history.PlannedFault) int { return cmp.Compare(a.At, b.At) })
	for i, tried := len(faults)-1, 0; i >= 0 && tried < triedAlone; i-- {
		if !waits(faults[i]) {
			continue
		}
		tried++
		if group := h.best.group(faults, i); len(group) < len(h.best.Faults) && h.acceptPacked(group) {
			return
		}
	}
	for len(faults) > 1 {
		n := len(faults)
		parts := [][]history.PlannedFault{faults[n/2:], faults[:n/2]}
		if n > 3 {
			parts = append(parts, faults[n/4:n-n/4]) // for faults that only work together
		}
		if !slices.ContainsFunc(parts, h.acceptPacked) {
			return
		}
		faults = h.best.Faults
	}
}

// acceptPacked tries the best case with only the given faults, repeated if the search does that.
func (h *shrinker) acceptPacked(faults []history.PlannedFault) bool {
	c := h.best.packed(faults)
	if h.Repeat > 0 {
		c = c.Repeated(h.Repeat)
	}
	return h.accept(c)
}

// shrinkRounds shrinks a case with repeated faults. It keeps the load and the faults' lengths:
// whether an event does harm depends on them, and each step that most trials survive would leave a
// case that fails less often. If no fault that is left waits for an event, it tries to do without
// the rounds, after which the usual steps apply.
func (h *shrinker) shrinkRounds() {
	before := h.best.size()
	Reduce(h.best.Faults, func(faults []history.PlannedFault) bool { return len(faults) > 0 && h.acceptPacked(faults) })
	if h.best.size() != before {
		h.tell("fewer faults")
	}
	before = h.best.size()
	if h.fewerNodes(); h.best.size() != before {
		h.tell("a smaller cluster")
	}
	if !slices.ContainsFunc(h.best.Faults, func(f history.PlannedFault) bool { return f.Trigger.Aimed() }) {
		h.accept(h.best.packed(h.best.Faults))
	}
}

// group returns the fault with a trigger at an index, and what may cause its event: the crash from
// which its node recovers, or else the timed faults that are active while it waits. It starts to
// wait no later than they begin.
func (c Case) group(faults []history.PlannedFault, at int) []history.PlannedFault {
	waiting := faults[at]
	if crash, ok := crashBefore(faults, at); ok {
		return []history.PlannedFault{crash, waiting}
	}
	timed := slices.DeleteFunc(slices.Clone(faults), func(f history.PlannedFault) bool {
		return f.Trigger != nil || f.At >= c.end(waiting) || waiting.At >= c.end(f)
	})
	if t := *waiting.Trigger; len(timed) > 0 && timed[0].At < waiting.At {
		if t.Within > 0 {
			t.Within += waiting.At - timed[0].At
		}
		waiting.At, waiting.Trigger = timed[0].At, &t
	}
	return append([]history.PlannedFault{waiting}, timed...)
}

// crashBefore returns the first of a series of crashes in one lane, if the fault at an index waits
// for the recovery from them. It needs no event, and lasts as long as they did together.
func crashBefore(faults []history.PlannedFault, at int) (crash history.PlannedFault, ok bool) {
	var down history.Duration
	crash = faults[at]
	for _, f := range slices.Backward(faults[:at]) {
		if f.Lane == crash.Lane && f.At == crash.At && waits(crash) && crash.Trigger.Stage == history.StageRecovery {
			crash, down, ok = f, down+f.For, true
		}
	}
	crash.For, crash.Trigger = down, nil
	return crash, ok
}

// end returns the latest time at which a fault is healed.
func (c Case) end(f history.PlannedFault) history.Duration {
	switch t := f.Trigger; {
	case t == nil:
		return f.At + f.For
	case t.AtStart():
		return 0 // before the main phase
	case t.Within == 0:
		return history.Duration(c.Time)
	default:
		return f.At + t.Within + t.Delay + f.For
	}
}

// packed returns the case with only the given faults, which are sorted by time, and without long
// pauses around them.
func (c Case) packed(faults []history.PlannedFault) Case {
	var busy, removed history.Duration
	c.Faults, c.Rounds, c.Period = slices.Clone(faults), 0, 0
	for i, f := range faults {
		removed += max(0, f.At-busy-idle)
		busy = max(busy, c.end(f))
		c.Faults[i].At -= removed
	}
	c.Time = min(c.Time, time.Duration(busy+idle)) - time.Duration(removed)
	return c
}

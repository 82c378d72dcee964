package shrink

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"rift/harness/history"
)

// How much a window includes before its first fault or the violation, and after its last fault.
const (
	leadIn  = 300 * time.Millisecond
	leadOut = 300 * time.Millisecond
	instant = time.Millisecond // so that the window includes what begins at its last moment
)

// window keeps only what happened shortly before and after the violation. It tries that with no
// faults, with the last fault before the violation, with the last two, with the last four, and so
// on. Most parts of a run have nothing to do with the violation, and short runs are fast to try.
// It also tries the first fault after the violation's operations, which may have undone them.
func (h *shrinker) window() {
	if h.found.Witness == 0 {
		return
	}
	faults := slices.Clone(h.best.Faults)
	slices.SortStableFunc(faults, func(a, b history.PlannedFault) int { return cmp.Compare(a.At, b.At) })
	began := sort.Search(len(faults), func(i int) bool { return time.Duration(faults[i].At) > h.found.Witness })
	for n := 0; n < len(faults); n = max(1, 2*n) {
		if h.acceptWindow(faults[max(0, began-n):began]) || n == 1 && began < len(faults) && h.acceptWindow(faults[began:began+1]) {
			return
		}
	}
}

// acceptWindow tries the part of the best case that has the violation and some of its faults.
func (h *shrinker) acceptWindow(faults []history.PlannedFault) bool {
	from, healed := h.found.Witness, h.found.Witness
	for _, f := range faults {
		from, healed = min(from, time.Duration(f.At)), max(healed, time.Duration(h.best.end(f)))
	}
	from = max(0, from-leadIn)
	to := healed + leadOut
	return to-from < h.best.Time && h.accept(h.best.between(from, to, faults))
}

// between returns the case with the given faults, and with the operations that begin between two
// times.
func (c Case) between(from, to time.Duration, faults []history.PlannedFault) Case {
	c.Faults = faults
	if c.Ops == nil {
		from = 0 // the workload cannot start in the middle of its stream
	}
	c = c.until(min(to, c.Time))
	c.Time -= from
	for i := range c.Faults {
		c.Faults[i].At -= history.Duration(from)
	}
	c.Ops = slices.DeleteFunc(c.Ops, func(o history.TimedOp) bool { return time.Duration(o.At) < from })
	for i := range c.Ops {
		c.Ops[i].At -= history.Duration(from)
	}
	return c
}

package shrink

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
)

// needs removes the faults, nodes and held places that the violation does not need. It leaves the
// operations alone, but for those after the end. It reports whether it has tried each removal.
func (h *shrinker) needs() (settled bool) {
	nodes, faults := step{"a smaller cluster", h.fewerNodes}, step{"fewer faults", h.fewerFaultsAndLess}
	holds, milder := step{"fewer held places", h.fewerHolds}, step{"milder faults", h.milderFaults}
	h.round(nodes, holds, faults, step{"earlier and shorter", h.pack}, milder)
	settled = h.err == nil
	for smaller := true; smaller && h.err == nil; {
		smaller = h.withAllSeeds(func() bool { return h.round(nodes, faults, holds, milder) })
	}
	return settled
}

// luckySeed tries a case with further seeds, and reports whether one has failed. A plan does not
// repeat all random choices of the run that it was made from.
func (h *shrinker) luckySeed(c Case) bool {
	const further = 8
	for i, seed := 0, c.Seed; i < further && h.err == nil && h.Late == 0; i++ {
		if c.Seed = h.laterSeed(seed, h.Seeds+i); h.acceptSeed(c) {
			return true
		}
	}
	return false
}

// seriesOf groups faults that only make sense together: each comes with those that follow it, or
// that wait for the recovery from it.
func seriesOf(faults []history.PlannedFault) (all [][]history.PlannedFault) {
	latest := make(map[string]int) // by lane
	for _, f := range faults {
		if i, ok := latest[f.Lane]; ok && waits(f) && (f.Trigger.Follows() || f.Trigger.Stage == history.StageRecovery) {
			all[i] = append(all[i], f)
		} else {
			latest[f.Lane], all = len(all), append(all, []history.PlannedFault{f})
		}
	}
	return all
}

// suspects tries each of the faults that hit their events closest to the violation, alone and at
// the start of a short run. It reports whether one was enough. A fault comes with its series, and
// with the timed faults that may cause its event.
func (h *shrinker) suspects(c Case, found Found) bool {
	series := slices.DeleteFunc(seriesOf(c.Faults), func(s []history.PlannedFault) bool { return !waits(s[0]) })
	if len(series) <= triedAlone/2 || c.Ops != nil || found.Witness == 0 {
		return false
	}
	nearest := 0
	for passed := len(series[0]); passed < found.Passed && nearest+1 < len(series); passed += len(series[nearest]) {
		nearest++
	}
	h.best, h.found = c, found
	for _, distance := range []int{1, 0, 2, -1, 3, 4, 5} {
		i := nearest + distance
		if i < 0 || i >= len(series) {
			continue
		}
		first := slices.IndexFunc(c.Faults, func(f history.PlannedFault) bool { return f.ID == series[i][0].ID })
		if h.accept(c.packed(append(c.group(c.Faults, first), series[i][1:]...))) {
			h.tell("fewer faults")
			return true
		}
	}
	return false
}

// fewerFaultsAndLess is like fewerFaults. If the faults wait for events, it removes whole series
// first, and ends each candidate soon after its last fault.
func (h *shrinker) fewerFaultsAndLess() {
	if !slices.ContainsFunc(h.best.Faults, waits) {
		h.fewerFaults()
		return
	}
	with := func(faults []history.PlannedFault) bool {
		c := h.best
		c.Faults = slices.SortedStableFunc(slices.Values(faults), func(a, b history.PlannedFault) int { return cmp.Compare(a.At, b.At) })
		for _, s := range seriesOf(c.Faults) {
			if s[0].Trigger.Follows() { // it has nothing to follow
				return false
			}
		}
		return h.accept(c.until(min(c.Time, c.busy()+time.Duration(idle))))
	}
	Reduce(seriesOf(h.best.Faults), func(series [][]history.PlannedFault) bool { return with(slices.Concat(series...)) })
	Reduce(h.best.Faults, with)
	if len(h.best.Faults) == 1 && !h.allSeeds { // a run without faults is long, and seldom fails
		h.fewerFaults()
	}
}

// busy returns the latest time at which the case's faults are over. Those of a lane may wait for
// each other.
func (c Case) busy() time.Duration {
	var last history.Duration
	ends := make(map[string]history.Duration)
	for _, f := range c.Faults {
		f.At = max(f.At, ends[f.Lane])
		ends[f.Lane] = c.end(f)
		last = max(last, ends[f.Lane])
	}
	return time.Duration(last)
}

// pack tries the case without long pauses around its faults, if the workload generates its load.
func (h *shrinker) pack() {
	if c := h.best.packed(h.best.Faults); c.Ops == nil && len(c.Faults) > 0 && c.Time+minGap < h.best.Time {
		h.accept(c)
	}
}

// milderFaults replaces faults with milder ones. It waits until only a few are left.
func (h *shrinker) milderFaults() {
	const few = 4
	if h.Milder == nil || len(h.best.Faults) > few {
		return
	}
	h.mergeFaults()
	for i := range h.best.Faults {
		replace := func(f history.PlannedFault) bool {
			c := h.best
			c.Faults = slices.Clone(c.Faults)
			c.Faults[i] = f
			return h.accept(c)
		}
		for slices.ContainsFunc(h.Milder(h.best.Faults[i]), replace) {
			h.replaced++
		}
	}
}

// mergeFaults replaces two successive faults with one.
func (h *shrinker) mergeFaults() {
	for i := 1; h.Merged != nil && i < len(h.best.Faults); i++ {
		c := h.best
		for _, f := range h.Merged(c.Faults[i-1], c.Faults[i]) {
			if c.Faults = slices.Replace(slices.Clone(h.best.Faults), i-1, i+1, f); h.accept(c) {
				break
			}
		}
	}
}

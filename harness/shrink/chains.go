package shrink

import (
	"slices"
	"time"

	"rift/harness/history"
)

// lastChains shrinks a case whose faults wait for rare code. It tries the last series before the
// violation at the start of a short run, then the one before that, and then both. Whether their
// events recur depends on who wins each election, so each gets many seeds. It reports whether one
// has failed.
func (h *shrinker) lastChains(c Case, found Found) bool {
	const seeds = 8
	series := slices.DeleteFunc(seriesOf(c.Faults), func(s []history.PlannedFault) bool {
		return found.Witness > 0 && time.Duration(s[0].At) > found.Witness
	})
	rare := func(f history.PlannedFault) bool { return f.Trigger.AtRare() }
	if series = slices.DeleteFunc(series, func(s []history.PlannedFault) bool { return s[0].Lane != history.ChainLane }); c.Ops != nil || !slices.ContainsFunc(slices.Concat(series...), rare) {
		return false
	}
	h.best, h.found = c, found
	for _, last := range [][2]int{{1, 0}, {2, 1}, {2, 0}} {
		if last[0] > len(series) {
			break
		}
		short := c
		short.Faults = slices.Concat(series[len(series)-last[0] : len(series)-last[1]]...)
		end := history.Duration(c.Time)
		if last[1] > 0 {
			end = series[len(series)-last[1]][0].At
		}
		removed := short.Faults[0].At - series[0][0].At
		for i := range short.Faults {
			short.Faults[i].At -= removed
		}
		short.Time = min(short.busy(), time.Duration(end-removed)) + time.Duration(idle)
		for i := 0; i < seeds && h.err == nil; i++ {
			if short.Seed = h.laterSeed(c.Seed, i); h.acceptSeed(short) {
				h.tell("fewer faults")
				return true
			}
		}
	}
	return false
}

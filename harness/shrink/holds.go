package shrink

import (
	"slices"

	"rift/harness/history"
)

// fewerHolds limits the places at which a simulation holds threads, if possible to none. That also
// makes a race more likely in all later candidates.
func (h *shrinker) fewerHolds() {
	const likeliest = 8
	with := func(places []string) bool {
		c := h.best
		c.Holds = places
		return h.accept(c)
	}
	none, held := []string{history.NoHolds}, h.found.Held
	switch {
	case h.best.Holds == nil && len(held) == 0, slices.Equal(h.best.Holds, none), with(none):
		return
	case h.best.Holds != nil:
	case len(held) > likeliest && with(held[:likeliest]), with(held):
	default:
		return
	}
	// Reduce removes the last ones first.
	Reduce(h.best.Holds, with)
}

// holdCount returns a measure of the case's holds that falls as they are limited.
func (c Case) holdCount() int {
	switch {
	case c.Holds == nil:
		return -1
	case slices.Contains(c.Holds, history.NoHolds):
		return 0
	}
	return len(c.Holds)
}

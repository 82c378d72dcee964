package shrink

import (
	"slices"

	"rift/harness/history"
)

// fewerHolds limits the places at which a simulation holds threads, if possible to none.
func (h *shrinker) fewerHolds() {
	with := func(places []string) bool {
		c := h.best
		c.Holds = places
		return h.accept(c)
	}
	none := []string{history.NoHolds}
	if h.best.Holds == nil && len(h.found.Held) == 0 || slices.Equal(h.best.Holds, none) || with(none) {
		return
	}
	// The case may name no holds, or whole functions.
	if slices.ContainsFunc(h.found.Held, func(place string) bool { return !slices.Contains(h.best.Holds, place) }) {
		if !h.acceptSuspects(h.best) {
			h.acceptOneSuspect()
		}
	}
	if len(h.best.Holds) > 1 && slices.Contains(h.best.Holds, history.WakeUps) { // it stands for many places
		with([]string{history.WakeUps})
	}
	if h.best.Holds != nil {
		Reduce(h.best.Holds, with)
	}
}

// cutWithHolds ends the main phase soon after the violation, and holds threads only at the
// likeliest places. Any change to a run loses a rare race, unless its place gets more holds.
func (h *shrinker) cutWithHolds() {
	c := h.best
	if end := h.found.Witness + leadOut; h.found.Witness > 0 && end < c.Time {
		c = c.until(end)
	}
	if !(history.Test{Holds: c.Holds}).NamesHolds() {
		h.acceptSuspects(c)
	}
}

// firstSuspects is how many places are tried first.
const firstSuspects = 8

// acceptOneSuspect tries each of the likeliest places alone. Together they may fail to show a race,
// since holds at the others delay the thread that would have to overtake.
func (h *shrinker) acceptOneSuspect() {
	c := h.best
	for _, place := range h.found.Held[:min(firstSuspects, len(h.found.Held))] {
		if c.Holds = []string{place}; h.accept(c) {
			return
		}
	}
}

// acceptSuspects tries a case with ever more of the places that were held.
func (h *shrinker) acceptSuspects(c Case) bool {
	const factor = 6
	held := h.found.Held
	for n := firstSuspects; len(held) > 0; n *= factor {
		if c.Holds = held[:min(n, len(held))]; h.accept(c) {
			return true
		}
		if n >= len(held) {
			break
		}
	}
	return false
}

// holdCount returns a measure of the case's holds that falls as they are limited.
func (c Case) holdCount() int {
	switch {
	case c.Holds == nil, slices.Contains(c.Holds, history.AllHolds):
		return -1
	case slices.Contains(c.Holds, history.NoHolds):
		return 0
	}
	return len(c.Holds)
}

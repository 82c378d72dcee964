package state

import (
	"cmp"
	"slices"
)

// A WatchedRange is a range of keys, as in a Watch, with the number of its watchers.
type WatchedRange struct {
	From, To string
	Watchers int
}

// Watched returns the ranges that have watchers, sorted by their keys.
func (h *Hub) Watched() []WatchedRange {
	var all []WatchedRange
	add := func(r keyRange, a *audience) { all = append(all, WatchedRange{r.from, r.to, len(a.all)}) }
	h.mu.Lock()
	for key, a := range h.keys {
		add(only(key), a)
	}
	for prefix, a := range h.prefixes {
		add(below(prefix), a)
	}
	for r, a := range h.ranges {
		add(r, a)
	}
	h.mu.Unlock()
	slices.SortFunc(all, func(a, b WatchedRange) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
	return all
}

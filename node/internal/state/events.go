package state

import "sort"

// Between returns the events after one revision and up to another. If that leaves out nothing, it
// returns e, whose encoding thus stays shared.
func (e *Events) Between(after, last uint64) *Events {
	behind := func(revision uint64) int {
		return sort.Search(len(e.Events), func(i int) bool { return e.Events[i].Revision > revision })
	}
	first := behind(after)
	if first == 0 && last >= e.Revision {
		return e
	}
	return &Events{Events: e.Events[first:max(first, behind(last))], Revision: min(e.Revision, last)}
}

package wal

import "github.com/hashicorp/raft"

// A span is a range of entries, both ends included; 0, 0 is none.
type span struct{ first, last uint64 }

// A place is where an entry is: in a group of a segment, in memory, or both. While it waits to be
// written, segment is 0.
type place struct {
	entry          *raft.Log // nil if it is not in memory
	segment        uint64    // its number, from 1
	block          int64     // the first one of the group
	offset, length int       // in the group's payload
	term           uint64
	kind           raft.LogType
}

// An index knows the places of all entries, which have no gaps.
type index struct {
	first  uint64 // that of places[0]
	places []place

	cached uint64 // the first entry that may be in memory
	bytes  int    // how much is in memory
}

func (x *index) span() span {
	if len(x.places) == 0 {
		return span{}
	}
	return span{x.first, x.first + uint64(len(x.places)) - 1}
}

// at is the place of an entry, or nil.
func (x *index) at(i uint64) *place {
	if len(x.places) == 0 || i < x.first || i-x.first >= uint64(len(x.places)) {
		return nil
	}
	return &x.places[i-x.first]
}

// add adds the entry that follows the last, or any if there is none.
func (x *index) add(i uint64, p place) {
	if len(x.places) == 0 {
		x.first, x.cached, x.bytes = i, i, 0
	}
	x.places = append(x.places, p)
	x.bytes += p.size()
}

// overhead is about what an entry takes in memory besides its data.
const overhead = 200

func (p *place) size() int {
	if p.entry == nil {
		return 0
	}
	return len(p.entry.Data) + overhead
}

// removable reports whether no gap is left where entries are removed.
func (x *index) removable(s span) bool {
	all := x.span()
	return s.first <= all.first || s.last >= all.last
}

// remove forgets those entries of a span that there are.
func (x *index) remove(s span) {
	all := x.span()
	if all.last == 0 || s.last < all.first || s.first > all.last || s.first > s.last {
		return
	}
	from, to := max(s.first, all.first)-all.first, min(s.last, all.last)-all.first+1
	for i := range x.places[from:to] {
		gone := &x.places[from:to][i]
		x.bytes -= gone.size()
		*gone = place{}
	}
	if from > 0 {
		x.places = x.places[:from]
		return
	}
	x.first += to
	x.places = x.places[to:]
	x.cached = max(x.cached, x.first)
}

// shrink keeps at most limit bytes in memory, and everything that is not on disk yet.
func (x *index) shrink(limit int) {
	for x.bytes > limit {
		p := x.at(x.cached)
		if p == nil || p.segment == 0 {
			return
		}
		x.bytes -= p.size()
		p.entry = nil
		x.cached++
	}
}

package state

import (
	"iter"
	"sort"
)

// A change is what one revision did to one key.
type change struct {
	key string
	now *item // with version 0 if the key was removed
	// before is what the key held until then, or its removal, if that is still known; nil if
	// neither is.
	before *item
}

// chunkSize is how many changes share one piece of memory, which is given back when all of them are
// forgotten.
const chunkSize = 512

// A chunk holds consecutive changes. Those behind used belong to nobody yet; the others never
// change.
type chunk struct {
	used    int
	changes [chunkSize]change
}

// A changelog is the list of all changes since the last compaction, the oldest first. It never
// changes: the next one shares its chunks. Every change has a place, counted since the node's start
// or its last restored snapshot; an item knows that of its own.
type changelog struct {
	first, next uint64 // the places of the oldest change and of the one to come
	chunks      []*chunk
	compacted   uint64 // the last revision whose changes are forgotten
	// Digests of all changes ever, up to first and up to next. They tell replicas apart that agree
	// on all keys, but not on how they came about.
	forgotten, all uint64
	// pending holds the changes from next on. Only the view of a transition has any.
	pending []change
}

// at returns the change at a place from first to next.
func (l *changelog) at(place uint64) *change {
	if place >= l.next {
		return &l.pending[place-l.next]
	}
	return &l.chunks[place/chunkSize-l.first/chunkSize].changes[place%chunkSize]
}

// digest adds a change to the digest of those before it.
func (c *change) digest(before uint64) uint64 { return before*0x9e3779b97f4a7c15 + c.now.hash }

// with returns the changelog with more changes at its end.
func (l changelog) with(changes []change) changelog {
	for i := range changes {
		used := int(l.next % chunkSize)
		if used == 0 {
			l.chunks = append(l.chunks[:len(l.chunks):len(l.chunks)], &chunk{})
		}
		last := l.chunks[len(l.chunks)-1]
		if last.used != used { // another changelog has gone on from here
			last = &chunk{used: used, changes: last.changes}
			l.chunks = append(l.chunks[:len(l.chunks)-1:len(l.chunks)-1], last)
		}
		last.changes[used] = changes[i]
		last.used++
		l.next++
		l.all = changes[i].digest(l.all)
	}
	return l
}

// without returns the changelog without the changes up to a revision, and shows each of them to
// drop.
func (l changelog) without(revision uint64, drop func(*change)) changelog {
	begin := l.first / chunkSize
	for ; l.first < l.next; l.first++ {
		c := &l.chunks[l.first/chunkSize-begin].changes[l.first%chunkSize]
		if c.now.revision > revision {
			break
		}
		l.forgotten = c.digest(l.forgotten)
		drop(c)
	}
	l.chunks = l.chunks[l.first/chunkSize-begin:]
	l.compacted = max(l.compacted, revision)
	return l
}

// after returns the place of the first change with a revision above the given one, which is not
// compacted.
func (l *changelog) after(revision uint64) uint64 {
	n := sort.Search(int(l.next-l.first), func(i int) bool { return l.at(l.first+uint64(i)).now.revision > revision })
	return l.first + uint64(n)
}

// changesAfter yields the changes after a revision that is not compacted, in order.
func (s *State) changesAfter(revision uint64) iter.Seq[*change] {
	return func(yield func(*change) bool) {
		for place := s.log.after(revision); place < s.log.next; place++ {
			if !yield(s.log.at(place)) {
				return
			}
		}
	}
}

package state

import (
	"iter"
	"slices"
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

// A link is the place of the change that made an item. Its lowest bit says whether the change
// replaced anything, which saves reading it if not.
type link uint64

func newLink(place uint64, replaces bool) link {
	if replaces {
		return link(place<<1 | 1)
	}
	return link(place << 1)
}

func (l link) place() uint64  { return uint64(l >> 1) }
func (l link) replaces() bool { return l&1 == 1 }

// chunkSize is how many changes share one piece of memory.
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
	disk        *table[*change] // replaces chunks if the state is in the LSM store
	compacted   uint64          // the last revision whose changes are forgotten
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
	if l.disk != nil {
		c, _ := l.disk.lookup(numberKey(place))
		return c
	}
	return l.inChunk(place)
}

func (l *changelog) inChunk(place uint64) *change {
	return &l.chunks[place/chunkSize-l.first/chunkSize].changes[place%chunkSize]
}

// since yields the changes from a place up to next.
func (l *changelog) since(place uint64) iter.Seq[*change] {
	return func(yield func(*change) bool) {
		var stored *cursor[*change]
		if l.disk != nil {
			stored = l.disk.cursor(keyRange{from: numberKey(place)})
		}
		for i := place; i < l.next; i++ {
			var c *change
			if stored == nil {
				c = l.inChunk(i)
			} else if stored.next() {
				c = stored.value
			}
			if !yield(c) {
				return
			}
		}
	}
}

// replaced returns the value or removal that an item replaced, or nil. The item's revision must not
// be compacted.
func (l *changelog) replaced(it *item) *item {
	if !it.link.replaces() {
		return nil
	}
	return l.at(it.link.place()).before
}

// digest adds a change to the digest of those before it.
func (c *change) digest(before uint64) uint64 { return before*0x9e3779b97f4a7c15 + c.now.hash }

// add adds a change at the end of a transition's changelog.
func (l *changelog) add(c *change) {
	if l.disk != nil {
		l.disk.put(numberKey(l.next), c)
	} else {
		l.addToChunk(c)
	}
	l.next++
	l.all = c.digest(l.all)
}

func (l *changelog) addToChunk(c *change) {
	used := int(l.next % chunkSize)
	if used == 0 {
		l.chunks = append(l.chunks[:len(l.chunks):len(l.chunks)], &chunk{})
	}
	last := l.chunks[len(l.chunks)-1]
	if last.used != used { // another changelog has gone on from here
		last = &chunk{used: used, changes: last.changes}
		l.chunks = append(l.chunks[:len(l.chunks)-1:len(l.chunks)-1], last)
	}
	last.changes[used] = *c
	last.used++
}

// forget removes the changes up to a revision from a transition's changelog, and shows each of them
// to drop.
func (l *changelog) forget(revision uint64, drop func(*change)) {
	old := *l
	if l.disk != nil {
		old.disk = l.disk.clone()
	}
	for c := range old.since(old.first) {
		if c.now.revision > revision {
			break
		}
		drop(c)
		if l.disk != nil {
			l.disk.delete(numberKey(l.first))
		}
		l.forgotten = c.digest(l.forgotten)
		l.first++
	}
	if l.disk == nil && l.first > old.first {
		l.trimChunks(old.first)
	}
	l.compacted = max(l.compacted, revision)
}

// trimChunks drops the changes from a place up to first. It copies what shares memory with them, or
// the garbage collector would keep their values.
func (l *changelog) trimChunks(place uint64) {
	l.chunks = slices.Clone(l.chunks[l.first/chunkSize-place/chunkSize:])
	if from := l.first % chunkSize; from > 0 {
		to := min(from+l.next-l.first, chunkSize)
		rest := &chunk{used: int(to)}
		copy(rest.changes[from:to], l.chunks[0].changes[from:to])
		l.chunks[0] = rest
	}
}

// after returns the place of the first change with a revision above the given one, which is not
// compacted. It searches from the end, where most watchers are.
func (l *changelog) after(revision uint64) uint64 {
	low, high := l.first, l.next
	for step := uint64(1); step <= high-low; step *= 2 {
		if l.at(high-step).now.revision <= revision {
			low = high - step + 1
			break
		}
		high -= step
	}
	n := sort.Search(int(high-low), func(i int) bool { return l.at(low+uint64(i)).now.revision > revision })
	return low + uint64(n)
}

// changesAfter yields the changes after a revision that is not compacted, in order.
func (s *State) changesAfter(revision uint64) iter.Seq[*change] {
	return s.log.since(s.log.after(revision))
}

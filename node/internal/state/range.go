package state

import "iter"

// A keyRange is the keys from one, which it contains, to another, which it does not; to the end, if
// to is empty.
type keyRange struct{ from, to string }

// below is the range of all keys with a prefix.
func below(prefix string) keyRange {
	end := []byte(prefix)
	for len(end) > 0 && end[len(end)-1] == 0xff {
		end = end[:len(end)-1]
	}
	if len(end) > 0 {
		end[len(end)-1]++
	}
	return keyRange{prefix, string(end)}
}

// only is the range of one key.
func only(key string) keyRange { return keyRange{key, key + "\x00"} }

// single reports whether the range can hold only one key.
func (r keyRange) single() bool {
	n := len(r.from)
	return len(r.to) == n+1 && r.to[n] == 0 && r.to[:n] == r.from
}

func (r keyRange) has(key string) bool { return key >= r.from && (r.to == "" || key < r.to) }

// at returns what a key held at a revision that is not compacted.
func (s *State) at(key string, revision uint64) *item {
	it := s.keys.get(key)
	if it == nil {
		it = s.gone.get(key)
	}
	return s.log.back(it, revision)
}

// ValueAt returns the value of a key at a revision that is not compacted, or "" if it had none.
func (s *State) ValueAt(key string, revision uint64) string {
	it, _ := s.at(key, revision).copy()
	return it.value.String()
}

// back follows an item's history to what stood in its place at a revision that is not compacted;
// nil if nothing did.
func (l *changelog) back(it *item, revision uint64) *item {
	for it != nil && it.revision > revision {
		it = l.replaced(it)
	}
	if it == nil || it.version == 0 {
		return nil
	}
	return it
}

// items is walk as an iterator.
func (s *State) items(r keyRange, revision uint64) iter.Seq2[string, *item] {
	return func(yield func(string, *item) bool) { s.walk(r, revision, yield) }
}

// walk calls f with each key of a range that existed at a revision which is not compacted, in their
// order, until it returns false.
func (s *State) walk(r keyRange, revision uint64, f func(key string, it *item) bool) {
	if r.single() { // a lookup is cheaper than two iterators
		if it := s.at(r.from, revision); it != nil {
			f(r.from, it)
		}
		return
	}
	if s.disk != nil {
		s.walkDisk(r, revision, f)
		return
	}
	now, gone := s.keys.data.Iter(), s.gone.data.Iter()
	more, moreGone := now.Seek(r.from), revision < s.Revision && gone.Seek(r.from)
	for more || moreGone {
		var key string
		var it *item
		if more && (!moreGone || now.Key() < gone.Key()) {
			key, it = now.Key(), now.Value()
			more = now.Next()
		} else {
			key, it = gone.Key(), gone.Value()
			moreGone = gone.Next()
		}
		if !r.has(key) {
			return
		}
		if it = s.log.back(it, revision); it != nil && !f(key, it) {
			return
		}
	}
}

package state

// A KeyHistory is a part of the history of one key.
type KeyHistory struct {
	Events    []Event `json:"events"` // newest first
	More      bool    `json:"more"`   // older events are known
	Revision  uint64  `json:"revision"`
	Compacted uint64  `json:"compacted_revision"`
}

// KeyHistory returns the changes of a key up to a revision, which must be readable. It stops after
// limit events, or earlier if their values are long. The oldest known event is the write that was
// current at the last compaction, or when the key's shard arrived.
func (s *State) KeyHistory(key string, revision uint64, limit int) KeyHistory {
	h := KeyHistory{Events: []Event{}, Revision: revision, Compacted: max(s.Compacted(), s.arrival(key))}
	it := s.keys.get(key)
	if it == nil {
		it = s.gone.get(key)
	}
	for size := 0; it != nil; it = s.log.predecessor(it, h.Compacted) {
		if it.modified() > revision || it.version == 0 && it.revision <= s.arrival(key) {
			continue
		}
		if h.More = len(h.Events) == limit || size >= maxEventBytes; h.More {
			break
		}
		c := change{key: key, now: it}
		h.Events = append(h.Events, c.event(false))
		size += it.value.Len()
	}
	return h
}

// predecessor returns the value or removal that an item replaced, or nil if it is not known.
func (l *changelog) predecessor(it *item, compacted uint64) *item {
	if it.revision <= compacted {
		return nil
	}
	before := l.replaced(it)
	if before != nil && before.version == 0 && before.revision <= compacted {
		return nil // snapshots lack it, and all nodes must give the same answer
	}
	return before
}

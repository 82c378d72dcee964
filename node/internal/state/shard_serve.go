package state

import (
	"cmp"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// Like rights, ownership is checked where an operation takes effect: a write in the state machine,
// and a read on the state that is read.

// checkOwned returns an error if the state is a group's, and the command is not for that group.
func (s *State) checkOwned(c *command.Command) *kv.Error {
	o := s.Shards
	if o == nil {
		return nil
	}
	switch c.Op {
	case command.OpGet, command.OpPut, command.OpDelete, command.OpAppend, command.OpAdd:
		if c.Range != nil {
			return s.checkOwnedRange(rangeOf(c), c.Range)
		}
		if o.Owner(c.Key) == nil {
			return s.CheckOwned(c.Key, c.Key+"\x00", shard.Span{})
		}
	case command.OpTxn:
		for _, list := range c.Txn.Lists() {
			for i := range *list {
				if refused := s.checkOwned(&(*list)[i]); refused != nil {
					return refused
				}
			}
		}
	case command.OpAuth:
		return kv.Definite(kv.CodeOperationRefused, "%s copies its users and roles from the metadata group; ask a gateway", o.Group)
	case command.OpCompact:
		if o.Transfer.Phase == shard.Frozen {
			return kv.Definite(kv.CodeOperationRefused, "the move of shard %d needs the history; try again afterwards", o.Transfer.Move.Shard)
		}
	}
	return nil
}

// checkOwnedRange is checkOwned for a range. It can be read only as far back as its arrival.
func (s *State) checkOwnedRange(keys keyRange, r *command.Range) *kv.Error {
	tenures, refused := s.tenures(keys, shard.Span{}, shard.Now)
	for _, t := range tenures {
		if r.Past && r.Revision < t.Ready {
			return CompactedError(r.Revision, t.Ready)
		}
	}
	return refused
}

// CheckOwned returns an error if the state is a group's, and that does not own all keys of a range
// that are within the limit.
func (s *State) CheckOwned(from, to string, limit shard.Span) *kv.Error {
	_, refused := s.tenures(keyRange{from, to}, limit, shard.Now)
	return refused
}

// tenures returns the tenures of the keys of a range at a revision, cut to the limit.
func (s *State) tenures(r keyRange, limit shard.Span, revision uint64) ([]shard.Tenure, *kv.Error) {
	if s.Shards == nil {
		return nil, nil
	}
	want, _ := s.Shards.Positions(r.from, r.to).Intersect(limit)
	tenures, refused := s.Shards.At(want, revision)
	for i := range tenures {
		tenures[i].Span, _ = tenures[i].Intersect(limit)
	}
	return tenures, refused
}

// QueryOwned is Query for a group. It reads the keys within the limit, at q.Revision.
func (s *State) QueryOwned(q *Query, limit shard.Span, hold func(bytes int) error) (*Answer, error) {
	r := keyRange{q.From, q.To}
	tenures, refused := s.tenures(r, limit, cmp.Or(q.Revision, shard.Now))
	if refused != nil {
		return nil, refused
	}
	asked := cmp.Or(q.Revision, s.Revision)
	revision := asked
	for _, t := range tenures {
		if asked < t.Ready && len(tenures) > 1 { // this part must be read by itself
			return nil, s.Shards.Redirect(t.Span, s.Shards.Group)
		}
		revision = max(revision, t.Ready) // no client changed the keys between First and Ready
	}
	if err := s.CheckRevision(revision); err != nil {
		return nil, err
	}
	if !s.Shards.Hash {
		cut, _ := limit.Intersect(shard.Span{From: r.from, To: r.to})
		r = keyRange{cut.From, cut.To}
	}
	return q.collect(func(yield func(string, *item) bool) {
		s.walk(r, revision, func(key string, it *item) bool {
			return !limit.Has(s.Shards.Position(key)) || yield(key, it)
		})
	}, asked, s.budget(hold))
}

// arrival returns the revision at which a key's shard came from another group, or 0.
func (s *State) arrival(key string) uint64 {
	if s.Shards == nil {
		return 0
	}
	return cmp.Or(s.Shards.Owner(key), &shard.Tenure{}).Ready
}

// resume returns the tenures of the watcher's next revision, if the state is a group's. It fails if
// the changes of that revision are another group's, or compacted.
func (w *Watcher) resume(s *State) ([]shard.Tenure, error) {
	tenures, refused := s.tenures(keyRange{w.watch.From, w.watch.To}, w.limit, w.heard+1)
	if refused != nil {
		refused.Revision = cmp.Or(refused.Revision, w.heard+1)
		return nil, refused
	}
	if len(tenures) > 0 {
		ready := tenures[0].Ready
		for _, t := range tenures {
			ready = min(ready, t.Ready)
		}
		w.heard = max(w.heard, ready)
	}
	if w.heard < s.log.compacted {
		return nil, s.log.lost(w.heard)
	}
	return tenures, nil
}

// scanOwned is scan for a group. It leaves out copies, and stops where a tenure ends.
func (w *Watcher) scanOwned(s *State, tenures []shard.Tenure, last uint64) (*Events, error) {
	end := uint64(shard.Now)
	for _, t := range tenures {
		end = min(end, cmp.Or(t.End, shard.Now))
	}
	part, _ := w.collect(s, min(last, end-1), func(c *change) bool {
		t := shard.Search(tenures, s.Shards.Position(c.key))
		return t != nil && c.now.revision > t.Ready
	})
	if w.heard < end-1 {
		return part, nil
	}
	w.heard, w.caught, part.Revision = end-1, false, end-1
	if len(part.Events) == 0 {
		if _, err := w.resume(s); err != nil {
			return nil, err
		}
	}
	return part, nil
}

package state

import (
	"math"
	"time"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

const (
	batchBytes    = 128 << 10 // a batch is full at this size
	entryOverhead = 48        // what an entry or a session counts for besides its strings
)

// Export returns the batch that follows a target's cursor. It has the changes to the keys that the
// target has, then further keys, and after the freeze the sessions. So a copy needs no snapshot,
// and only the history since its last batch.
func (s *State) Export(v shard.Move, at shard.Cursor) (*shard.Batch, error) {
	frozen, err := s.checkExport(v, at)
	if err != nil {
		return nil, err
	}
	last := s.Revision
	if frozen {
		last = s.Shards.LastRelease() - 1
	}
	b := &shard.Batch{Next: at}
	if b.Next.Batches++; at.Batches == 0 {
		b.Next.Revision = last
	}
	switch {
	case !s.exportChanges(b, v.Span, last):
	case !at.Copied:
		b.Next.Key = s.scanSpan(v.Span, at.Key, func(key string, it *item) bool {
			b.Entries = append(b.Entries, s.entry(key, it))
			b.Bytes += entrySize(key, it)
			return b.Bytes < batchBytes
		})
		b.Next.Copied = b.Next.Key == nil
	case !frozen:
		b.CaughtUp = true
	case s.exportSessions(b):
		b.End = last + 1
	}
	return b, nil
}

// checkExport reports whether the source of a move is frozen, or returns why it cannot export.
func (s *State) checkExport(v shard.Move, at shard.Cursor) (frozen bool, err error) {
	o := s.Shards
	if o == nil {
		return false, NoGroupError()
	}
	if err := checkMove(o, v); err != nil {
		return false, err
	}
	begun := o.Transfer.Move.ID == v.ID
	switch {
	case begun && o.Transfer.Phase != shard.Frozen:
		return false, kv.Definite(kv.CodeOperationRefused, "move %d is %s", v.ID, o.Transfer.Phase)
	case at.Batches > 0 && at.Revision < s.HistoryBase():
		return false, CompactedError(at.Revision, s.HistoryBase())
	}
	return begun, nil
}

// exportChanges adds the changes up to a revision, and reports whether all of them fit.
func (s *State) exportChanges(b *shard.Batch, span shard.Span, last uint64) bool {
	at, skip := &b.Next, b.Next.Skip
	index := map[string]int{} // of each key's entry
	for c := range s.changesAfter(at.Revision) {
		if skip--; skip >= 0 {
			continue
		}
		if c.now.revision > last {
			break
		}
		if b.Bytes >= batchBytes {
			return false
		}
		if c.now.revision-1 > at.Revision {
			at.Revision, at.Skip = c.now.revision-1, 0
		}
		at.Skip++
		if !at.Copied && c.key >= string(at.Key) || !span.Has(s.Shards.Position(c.key)) {
			continue
		}
		if i, ok := index[c.key]; ok {
			b.Bytes += c.now.value.Len() - len(b.Entries[i].Value)
			b.Entries[i] = s.entry(c.key, c.now)
			continue
		}
		index[c.key] = len(b.Entries)
		b.Entries = append(b.Entries, s.entry(c.key, c.now))
		b.Bytes += entrySize(c.key, c.now)
	}
	at.Revision, at.Skip = last, 0
	return true
}

func entrySize(key string, it *item) int { return len(key) + it.value.Len() + entryOverhead }

func (s *State) entry(key string, it *item) shard.Entry {
	e := shard.Entry{
		Key: []byte(key), Value: []byte(it.value.String()), ContentType: []byte(it.contentType),
		Created: it.created, Revision: it.modified(), Version: it.version, Lease: it.lease,
	}
	if it.expires > 0 {
		e.TTL = max(1, time.Duration(it.expires-s.clock))
	}
	return e
}

// exportSessions adds the next sessions, and reports whether all of them fit.
func (s *State) exportSessions(b *shard.Batch) bool {
	all := true
	s.eachRecord(sessionRecord, func(name, kept string) bool {
		id := command.ParseID(name)
		if id <= b.Next.Session {
			return true
		}
		if all = b.Bytes < batchBytes; all {
			own := readSession(id, kept)
			b.Sessions = append(b.Sessions, shard.Session{ID: id, Sequence: own.sequence, Request: own.request, Answer: []byte(own.answer)})
			b.Bytes += len(own.answer) + entryOverhead
			b.Next.Session = id
		}
		return all
	})
	if all {
		b.Next.Session = math.MaxUint64
	}
	return all
}

// Measure returns the size of each span of a group. It looks at all keys.
func (s *State) Measure(spans []shard.Span) []shard.Usage {
	return shard.Measure(spans, func(yield func(string, int) bool) {
		s.walk(keyRange{}, s.Revision, func(key string, it *item) bool {
			return yield(s.Shards.Position(key), len(key)+it.value.Len())
		})
	})
}

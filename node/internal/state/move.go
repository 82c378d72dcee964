package state

import (
	"math"
	"time"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
	"rift/node/values"
)

// The source's log decides a move: Freeze or Cancel, whichever comes first. The target serves only
// after the last batch, which only a frozen source exports. So no key ever has two owners, however
// many controllers send steps, and wherever they stop.

// checkMove refuses a move that is older than the group's transfer, or would interrupt it.
func checkMove(o *shard.Ownership, v shard.Move) error {
	if own := o.Transfer.Move.ID; v.ID == 0 || v.ID < own || v.ID > own && o.Transfer.Phase.Active() {
		return kv.Definite(kv.CodeCompareFailed, "%s is at move %d, not %d", o.Group, own, v.ID)
	}
	return nil
}

// stepMove applies a step of a move. A step whose phase has passed does nothing.
func (t *transition) stepMove(step *shard.Step) error {
	o := new(*t.next.Shards)
	var err error
	switch {
	case step.Move.ID > o.Transfer.Move.ID:
		err = t.beginTransfer(o, step)
	case step.Action == shard.Import && o.Transfer.Phase == shard.Receiving:
		err = t.importBatch(o, &step.Batch)
	case step.Action == shard.Clear && o.Transfer.Phase.Active():
		t.clearSome(o)
	}
	if err == nil {
		t.keepShards(o)
	}
	return err
}

// beginTransfer applies a group's first step in a move.
func (t *transition) beginTransfer(o *shard.Ownership, step *shard.Step) error {
	v := step.Move
	_, foreign := o.At(v.Span, shard.Now)
	o.Transfer = shard.Transfer{Move: v}
	switch {
	case step.Action == shard.Receive && !o.Overlaps(v.Span):
		o.Transfer.Phase = shard.Receiving
	case step.Action == shard.Cancel:
		o.Transfer.Phase = shard.Cancelled
	case step.Action == shard.Freeze && foreign == nil:
		if base := t.view().HistoryBase(); step.Revision < base {
			return CompactedError(step.Revision, base)
		}
		t.next.Revision++ // so that the hub wakes the watchers
		o.Release(v, t.next.Revision)
		o.Transfer.Phase = shard.Frozen
	default:
		return kv.Definite(kv.CodeClusterMismatch, "%s cannot begin move %d with %s: its shards do not fit the map", o.Group, v.ID, step.Action)
	}
	return nil
}

// maxScan is how many keys one step looks at. All replicas must agree on it: never change it.
const maxScan = 2048

// scanSpan calls f with the keys of a span, starting at from, until f returns false or maxScan is
// reached. It returns the key to resume at, or nil at the end.
func (s *State) scanSpan(span shard.Span, from []byte, f func(key string, it *item) bool) (next []byte) {
	r := kv.Range{From: max(span.From, string(from)), To: span.To}
	if s.Shards.Hash { // the keys are anywhere
		r = kv.Range{From: string(from)}
	}
	scanned, more := 0, true
	for key, it := range s.items(r, s.Revision) {
		if scanned++; scanned > maxScan || !more {
			return []byte(key)
		}
		more = !span.Has(s.Shards.Position(key)) || f(key, it)
	}
	return nil
}

// clearSome deletes the next keys of the copy that the group does not serve.
func (t *transition) clearSome(o *shard.Ownership) {
	x := &o.Transfer
	if x.Phase != shard.Clearing {
		x.Phase, x.Cursor.Key = shard.Clearing, nil
	}
	var keys []string
	x.Cursor.Batches++
	x.Cursor.Key = t.view().scanSpan(x.Move.Span, x.Cursor.Key, func(key string, _ *item) bool {
		keys = append(keys, key)
		return true
	})
	t.next.Revision++
	for _, key := range keys {
		t.remove(key, t.next.Revision)
		t.dropRecord(overdueRecord, key)
	}
	switch {
	case x.Cursor.Key != nil:
	case o.Group == x.Move.Source:
		x.Phase = shard.Done
	default:
		x.Phase = shard.Cancelled
	}
}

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
	// After a restore, the target may have copied changes that the source's backup lacks.
	if refused := s.CheckGaps(at.Revision + uint64(min(at.Skip, 1))); refused != nil {
		return false, refused
	}
	return begun, nil
}

// exportChanges adds the changes up to a revision, and reports whether all of them fit.
func (s *State) exportChanges(b *shard.Batch, span shard.Span, last uint64) bool {
	at, skip := &b.Next, b.Next.Skip
	index := map[string]int{} // of each key's entry
	for c := range s.ChangesAfter(at.Revision) {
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
		s.walk(kv.Range{}, s.Revision, func(key string, it *item) bool {
			return yield(s.Shards.Position(key), len(key)+it.value.Len())
		})
	})
}

// importBatch applies the next batch of a move. The last one makes the group the owner.
func (t *transition) importBatch(o *shard.Ownership, b *shard.Batch) error {
	x := &o.Transfer
	if b.Next.Batches != x.Cursor.Batches+1 {
		return kv.Definite(kv.CodeCompareFailed, "%s expects batch %d, not %d", o.Group, x.Cursor.Batches+1, b.Next.Batches)
	}
	if t.full != nil && !x.Cursor.Copied { // afterwards the source may be frozen
		return t.full
	}
	for _, e := range b.Entries {
		if !x.Move.Has(o.Position(string(e.Key))) {
			return kv.Definite(kv.CodeBadRequest, "batch: the key %.64q is not part of move %d", e.Key, x.Move.ID)
		}
	}
	t.next.Revision = max(t.next.Revision+1, b.End) // so a key's revisions never go back
	for i := range b.Entries {
		t.importEntry(&b.Entries[i])
	}
	if b.Next.Session > x.Cursor.Session {
		t.importSessions(b, x.Cursor.Session)
	}
	x.Cursor = b.Next
	if b.End > 0 {
		x.Phase = shard.Done
		o.Acquire(shard.Tenure{Span: x.Move.Span, First: b.End, Ready: t.next.Revision, Source: x.Move.Source})
		t.removeOverdue()
	}
	return nil
}

func (t *transition) importEntry(e *shard.Entry) {
	key := string(e.Key)
	t.dropRecord(overdueRecord, key)
	if e.Version == 0 {
		t.remove(key, t.next.Revision)
		return
	}
	it := item{
		value: values.Of(string(e.Value)), contentType: string(e.ContentType), lease: e.Lease,
		created: e.Created, revision: t.next.Revision, origin: e.Revision, version: e.Version,
	}
	if e.TTL > 0 {
		it.expires = t.next.clock + uint64(e.TTL+ttlGrace)
	}
	if t.requireLease(e.Lease) != nil { // leases are granted in all groups, so it has ended
		t.keepOverdue(key, it)
		return
	}
	t.set(key, it)
}

// importSessions merges the source's sessions after an ID into the group's own. Sessions are opened
// in all groups. One that has ended in either group stays ended, since that group has forgotten a
// write that the client may repeat.
func (t *transition) importSessions(b *shard.Batch, after uint64) {
	alive := map[uint64]bool{}
	for _, theirs := range b.Sessions {
		alive[theirs.ID] = true
		if own := t.session(theirs.ID); own != nil && own.sequence < theirs.Sequence {
			own.sequence, own.request, own.answer = theirs.Sequence, theirs.Request, string(theirs.Answer)
			t.keepSession(theirs.ID, own)
		}
	}
	for _, name := range t.recordIDs(sessionRecord) {
		if id := command.ParseID(name); id > after && id <= b.Next.Session && !alive[id] {
			t.dropRecord(sessionRecord, name)
		}
	}
}

func (t *transition) recordIDs(kind recordKind) (ids []string) {
	t.view().eachRecord(kind, func(id, _ string) bool {
		ids = append(ids, id)
		return true
	})
	return ids
}

// An overdueRecord marks a received key whose time to live or lease has expired. The key is removed
// only once the group owns it, since watchers would miss the deletion before that.
const overdueRecord recordKind = "overdue"

// expire removes a key whose time to live or lease has ended, at the current revision.
func (t *transition) expire(key string) {
	o := t.next.Shards
	if o == nil || o.Transfer.Phase != shard.Receiving || !o.Transfer.Move.Has(o.Position(key)) {
		t.remove(key, t.next.Revision)
		return
	}
	it, _ := t.keys.Get(key).copy()
	it.value = values.Of(it.value.String())
	t.keepOverdue(key, it)
}

func (t *transition) keepOverdue(key string, it item) {
	it.revision, it.expires, it.lease = t.next.Revision, 0, 0
	t.set(key, it)
	t.keepRecord(overdueRecord, key, "")
}

func (t *transition) removeOverdue() {
	keys := t.recordIDs(overdueRecord)
	if len(keys) > 0 {
		t.next.Revision++
	}
	for _, key := range keys {
		t.remove(key, t.next.Revision)
		t.dropRecord(overdueRecord, key)
	}
}

package state

import (
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
	"rift/node/values"
)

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

// An overdueRecord marks a received key whose time to live or lease has ended. The key is removed
// only when the group owns it, since watchers would not hear of it before.
const overdueRecord recordKind = "overdue"

// expire removes a key whose time to live or lease has ended, at the current revision.
func (t *transition) expire(key string) {
	o := t.next.Shards
	if o == nil || o.Transfer.Phase != shard.Receiving || !o.Transfer.Move.Has(o.Position(key)) {
		t.remove(key, t.next.Revision)
		return
	}
	it, _ := t.keys.get(key).copy()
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

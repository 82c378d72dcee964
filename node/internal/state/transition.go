package state

import (
	"maps"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/values"
)

// A transition collects the changes that lead from one state to the next.
type transition struct {
	next     State // its trees and its changelog are those of the state before
	keys     edit[*item]
	gone     edit[*item]
	expiring edit[struct{}]
	bound    edit[struct{}]
	records  edit[string]
	changes  []change  // in their order
	compact  uint64    // the revision up to which the changelog is to be forgotten, if it is not yet
	full     *kv.Error // the error of what would make the state grow; nil if it may
	defects  defects
	// flushes says that the transition may write to the LSM store. Those whose state is never
	// published must not.
	flushes bool
}

func (s *State) transition() *transition {
	t := &transition{next: *s, keys: s.keys.edit(), gone: s.gone.edit(), expiring: s.expiring.edit(), bound: s.bound.edit(), records: s.records.edit()}
	if s.disk != nil {
		t.cloneTables()
	}
	return t
}

// commit returns the new state. The transition must not be used again.
func (t *transition) commit() *State {
	t.logChanges()
	if t.compact > t.next.log.compacted {
		t.next.log.forget(t.compact, t.forgetChange)
	}
	if t.next.disk != nil {
		t.flushIfFull()
		t.keys.disk.reads = nil // readers share the table
	}
	t.next.keys, t.next.gone, t.next.expiring, t.next.records.tree = t.keys.tree, t.gone.tree, t.expiring.tree, t.records.tree
	t.next.bound = t.bound.tree
	return &t.next
}

// logChanges moves the changes so far to the changelog.
func (t *transition) logChanges() {
	for i := range t.changes {
		t.next.log.add(&t.changes[i])
	}
	t.changes = nil
}

// view returns the state so far. It is valid until the transition changes anything.
func (t *transition) view() *State {
	s := t.next
	s.keys, s.gone, s.bound, s.records.tree = t.keys.tree, t.gone.tree, t.bound.tree, t.records.tree
	s.log.pending, s.log.compacted = t.changes, max(s.log.compacted, t.compact)
	return &s
}

// change puts or deletes a key, if the command's condition holds.
func (t *transition) change(c *command.Command) Result {
	before := t.keys.get(c.Key)
	old, exists := before.copy()
	r := Result{Existed: exists, value: old.value, Revision: old.modified(), Cluster: t.next.Revision, before: before}
	if !holds(c, old, exists) {
		return r
	}
	if r.refused = t.requireLease(c.Lease); r.refused != nil {
		return r
	}
	r.Applied, r.value = true, values.Value{}
	if !exists && c.Op == command.OpDelete {
		return r
	}
	t.next.Revision++
	r.Cluster = t.next.Revision
	if c.Op == command.OpDelete {
		t.remove(c.Key, t.next.Revision)
		r.Revision = 0
		return r
	}
	it := successor(c, old, t.next.Revision)
	if c.Span > 0 {
		it.expires = t.next.clock + uint64(c.Span+ttlGrace)
	}
	r.after, r.Revision = t.set(c.Key, it), t.next.Revision
	return r
}

// successor is the item that a write makes of the old one, which is empty if there is none.
func successor(c *command.Command, old item, revision uint64) item {
	it := item{value: values.Of(c.Value), contentType: c.ContentType, created: old.created, revision: revision, version: old.version, lease: c.Lease}
	if it.created == 0 {
		it.created = revision
	}
	if c.Op == command.OpAppend || c.Op == command.OpAdd || c.Flags&command.ReuseValue != 0 {
		it.contentType = old.contentType
	}
	if c.Flags&command.ReuseLease != 0 {
		it.lease = old.lease
	}
	if old.revision != revision { // a transaction that writes a key twice is one write
		it.version++
	}
	return it
}

// set puts an item under a key, and returns it as it is kept.
func (t *transition) set(key string, it item) *item {
	t.reserve(it.size(key))
	it.hash = hashItem(key, &it)
	t.next.hash += it.hash
	it.value = t.next.values.Keep(it.value)
	before, existed := t.keys.set(key, &it)
	if existed {
		t.forget(key, before)
	} else if t.gone.len() > 0 {
		before, _ = t.gone.remove(key)
	}
	t.note(change{key, &it, before})
	t.next.disk.keepValue(&it)
	if it.expires > 0 {
		t.expiring.set(it.expiry(key), struct{}{})
	}
	if it.lease > 0 {
		t.bound.set(boundKey(it.lease, key), struct{}{})
	}
	return &it
}

// remove removes a key, if it exists, at a revision.
func (t *transition) remove(key string, revision uint64) {
	t.reserve(uint64(len(key) + itemOverhead))
	before, existed := t.keys.remove(key)
	if !existed {
		return
	}
	t.forget(key, before)
	removal := &item{revision: revision}
	removal.hash = hashItem(key, removal)
	t.gone.set(key, removal)
	t.note(change{key, removal, before})
}

// note adds a change to the changelog, and gives the item its place there.
func (t *transition) note(c change) {
	c.now.link = newLink(t.next.log.next+uint64(len(t.changes)), c.before != nil)
	t.next.Size += c.now.size(c.key)
	t.changes = append(t.changes, c)
}

// load is set for an item that is older than the changelog, which must be empty.
func (t *transition) load(key string, it item) {
	t.set(key, it)
	t.changes = t.changes[:0]
	if t.next.disk != nil { // the place names the item's value, and cannot be used again
		t.next.log.first++
		t.next.log.next++
	}
}

// forget drops what is kept besides about an item that is no longer there.
func (t *transition) forget(key string, old *item) {
	t.next.hash -= old.hash
	if old.expires > 0 {
		t.expiring.remove(old.expiry(key))
	}
	if old.lease > 0 {
		t.bound.remove(boundKey(old.lease, key))
	}
}

// member notes where a node serves HTTP.
func (t *transition) member(c *command.Command) Result {
	t.next.Members = maps.Clone(t.next.Members)
	t.next.Members[c.Key] = c.Value
	return t.done()
}

// name names the cluster, unless it has a name.
func (t *transition) name(c *command.Command) Result {
	if t.next.Cluster == "" {
		t.next.Cluster = c.Value
	}
	return t.done()
}

// done is the result of a command that has nothing to tell.
func (t *transition) done() Result { return Result{Applied: true, Cluster: t.next.Revision} }

// retain forgets the addresses of nodes that are no longer members.
func (t *transition) retain(member func(id string) bool) {
	t.next.Members = maps.Clone(t.next.Members)
	maps.DeleteFunc(t.next.Members, func(id, _ string) bool { return !member(id) })
}

// refuse is the result of a command that is not carried out.
func (t *transition) refuse(code kv.Code, format string, args ...any) Result {
	return Result{Cluster: t.next.Revision, refused: kv.Definite(code, format, args...)}
}

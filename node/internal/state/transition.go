package state

import (
	"maps"
	"strconv"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state/ordered"
	"rift/node/values"
)

// A transition collects the changes that lead from one state to the next.
type transition struct {
	next     State // its trees and its changelog are those of the state before
	keys     ordered.Edit[*item]
	gone     ordered.Edit[*item]
	expiring ordered.Edit[struct{}]
	bound    ordered.Edit[struct{}]
	records  ordered.Edit[string]
	changes  []Change  // in their order
	compact  uint64    // the revision to compact up to, on commit
	full     *kv.Error // the error for commands that would grow the state; nil if it may grow
	defects  defects
	// flushes allows the transition to write to the LSM store. One whose state is never published
	// must not.
	flushes bool
}

func (s *State) transition() *transition {
	t := &transition{next: *s, keys: s.keys.Edit(), gone: s.gone.Edit(), expiring: s.expiring.Edit(), bound: s.bound.Edit(), records: s.records.Edit()}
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
		t.keys.Table().CacheReads(false) // readers share the table
	}
	t.next.keys, t.next.gone, t.next.expiring, t.next.records.Tree = t.keys.Tree, t.gone.Tree, t.expiring.Tree, t.records.Tree
	t.next.bound = t.bound.Tree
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
	s.keys, s.gone, s.bound, s.records.Tree = t.keys.Tree, t.gone.Tree, t.bound.Tree, t.records.Tree
	s.log.pending, s.log.compacted = t.changes, max(s.log.compacted, t.compact)
	return &s
}

// change puts or deletes a key, if the command's condition holds.
func (t *transition) change(c *command.Command) Result {
	before := t.keys.Get(c.Key)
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

// successor returns the item that a write puts in place of old, which is empty for a new key.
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

// set stores an item under a key, and returns the stored item.
func (t *transition) set(key string, it item) *item {
	t.spoil(key, &it)
	t.reserve(it.size(key))
	it.hash = hashItem(key, &it)
	t.next.hash += it.hash
	it.value = t.next.values.Keep(it.value)
	before, existed := t.keys.Set(key, &it)
	if existed {
		t.forget(key, before)
	} else if t.gone.Len() > 0 {
		before, _ = t.gone.Remove(key)
	}
	t.note(Change{key, &it, before})
	t.next.disk.keepValue(&it)
	if it.expires > 0 {
		t.expiring.Set(it.expiry(key), struct{}{})
	}
	if it.lease > 0 {
		t.bound.Set(boundKey(it.lease, key), struct{}{})
	}
	return &it
}

// remove removes a key, if it exists, at a revision.
func (t *transition) remove(key string, revision uint64) {
	t.reserve(uint64(len(key) + itemOverhead))
	before, existed := t.keys.Remove(key)
	if !existed {
		return
	}
	t.forget(key, before)
	removal := &item{revision: revision}
	removal.hash = hashItem(key, removal)
	t.gone.Set(key, removal)
	t.note(Change{key, removal, before})
}

// note adds a change to the changelog, and links its item to it.
func (t *transition) note(c Change) {
	c.now.link = newLink(t.next.log.next+uint64(len(t.changes)), c.before != nil)
	t.next.Size += c.now.size(c.key)
	t.changes = append(t.changes, c)
}

// load is like set, for an item that is older than the changelog, which must be empty.
func (t *transition) load(key string, it item) {
	t.set(key, it)
	t.changes = t.changes[:0]
	if t.next.disk != nil { // the place names the item's value, and cannot be used again
		t.next.log.first++
		t.next.log.next++
	}
}

// forget removes a replaced or deleted item from the digest and the indexes.
func (t *transition) forget(key string, old *item) {
	t.next.hash -= old.hash
	if old.expires > 0 {
		t.expiring.Remove(old.expiry(key))
	}
	if old.lease > 0 {
		t.bound.Remove(boundKey(old.lease, key))
	}
}

// member records a node's HTTP address.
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

// done returns the result of a successful command that returns no data.
func (t *transition) done() Result { return Result{Applied: true, Cluster: t.next.Revision} }

// retain forgets the addresses of nodes that are no longer members.
func (t *transition) retain(member func(id string) bool) {
	t.next.Members = maps.Clone(t.next.Members)
	maps.DeleteFunc(t.next.Members, func(id, _ string) bool { return !member(id) })
}

// refuse returns the result of a refused command.
func (t *transition) refuse(code kv.Code, format string, args ...any) Result {
	return Result{Cluster: t.next.Revision, refused: kv.Definite(code, format, args...)}
}

// operations maps each op that a log entry may hold to its implementation.
//
// To add an op, give it a number in package command, a line here and, unless it requires the root
// role, a case in permit. The encoding need not change: an op can keep its parameters in the
// command's value, and its replicated data in records.
var operations = [...]func(t *transition, c *command.Command) Result{
	command.OpPut:     (*transition).change,
	command.OpDelete:  (*transition).change,
	command.OpMember:  (*transition).member,
	command.OpCluster: (*transition).name,
	command.OpTxn:     func(t *transition, c *command.Command) Result { return t.transact(c.Txn) },
	command.OpElapse:  func(t *transition, c *command.Command) Result { return t.letPass(c.Span) },
	command.OpCompact: (*transition).forgetHistory,
	command.OpSession: (*transition).changeSession,
	command.OpLease:   (*transition).changeLease,
	command.OpSpace:   (*transition).setSpace,
	command.OpFormat:  (*transition).setFormat,
	command.OpShard:   (*transition).stepShard,
	command.OpAuth:    (*transition).changeAuth,
	command.OpAge:     (*transition).age,
}

// apply applies one command.
func (t *transition) apply(c *command.Command) Result {
	if c.Op == command.OpOnce { // which applies another one
		return t.applyOnce(c)
	}
	if refused := t.next.checkOwned(c); refused != nil && !(t.defects.StaleMap && refused.Shard != nil) {
		return Result{Cluster: t.next.Revision, refused: refused}
	}
	if t.full != nil && grows(c) {
		return Result{Cluster: t.next.Revision, refused: t.full}
	}
	return operations[c.Op](t, c)
}

const formatRecord recordKind = "format"

// Format returns the log format that every member is known to understand.
func (s *State) Format() int { return parseFormat(s.record(formatRecord, "")) }

func (t *transition) format() int { return parseFormat(t.record(formatRecord, "")) }

func parseFormat(record string, exists bool) int {
	if !exists {
		return command.Format1
	}
	format, _ := strconv.Atoi(record)
	return format
}

// setFormat applies an OpFormat. The format never goes back.
func (t *transition) setFormat(c *command.Command) Result {
	if parseFormat(c.Value, true) > t.format() {
		t.keepRecord(formatRecord, "", c.Value)
	}
	return t.done()
}

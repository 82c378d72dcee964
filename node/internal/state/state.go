// Package state is the replicated state machine.
//
// A [State] is an immutable version of all replicated data: keys with their history, leases,
// sessions, users, and shard ownership. A transition applies log entries to one state and produces
// the next (transition.go lists the operations). A [Machine] connects that to Raft, and publishes
// each new state. A state lives in memory, or in an LSM store (disk.go).
//
// Applying an entry must give the same result on every replica, including replicas of other
// versions.
package state

import (
	"cmp"
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
	"rift/node/internal/state/ordered"
	"rift/node/values"
)

// An item is one version of a key. It is immutable once it is in a state.
type item struct {
	value       values.Value
	contentType string // as the client named it; usually empty
	created     uint64 // the revision that created the key
	revision    uint64 // the revision of the last change, from 1
	// the number of revisions that wrote the key since its creation; 0 for a tombstone
	version uint64
	// the replicated time (State.clock) at which the key expires; 0 for never
	expires uint64
	lease   uint64 // the lease that the key is bound to; 0: none
	hash    uint64 // hashItem
	link    link   // to the change that made it
	origin  uint64 // the revision of its last change, if another group made that; otherwise 0
}

// modified returns the revision of the last change as clients see it. A move does not alter it.
func (it *item) modified() uint64 { return cmp.Or(it.origin, it.revision) }

// A State is an immutable version of the state machine. Reads and snapshots may use it for as long
// as they like, while newer ones are published.
type State struct {
	Index    uint64              // the last log entry that the state machine has seen
	Revision uint64              // the number of changes so far: all writes of a transaction are one
	hash     uint64              // sum over all keys of item.hash; see Digest
	keys     ordered.Tree[*item] // the current item of each key
	// the tombstone of each deleted key, while the changelog has it
	gone ordered.Tree[*item]
	log  changelog // what happened since the last compaction
	// replicated time, in nanoseconds; it advances only while something can expire
	clock    uint64
	expiring ordered.Tree[struct{}] // item.expiry of each key that expires
	bound    ordered.Tree[struct{}] // boundKey of each key that is bound to a lease
	Members  map[string]string      // node id → the address where it serves HTTP
	Cluster  string                 // the cluster's id, "" until the first leader named it
	records  records                // replicated data other than keys
	// the approximate size in bytes, in memory and on disk; the same on all replicas
	Size   uint64
	Space  command.Space // the quota and disk alarms
	values *values.Store // stores the items' values
	disk   *diskState    // nil unless the state is in the LSM store
	// the users and roles; nil if none were ever defined
	Auth *auth.Policy
	// the keys that this group of a sharded deployment serves; nil in a plain cluster
	Shards *shard.Ownership
	gaps   []gap // the revisions that restores have skipped
}

func newState() *State {
	return &State{
		keys: ordered.NewTree[*item](), gone: ordered.NewTree[*item](), expiring: ordered.NewTree[struct{}](),
		bound: ordered.NewTree[struct{}](), Members: map[string]string{}, records: newRecords(),
	}
}

// get returns the item under key, and whether there is one.
func (s *State) get(key string) (item, bool) { return s.keys.Get(key).copy() }

// copy returns the item itself, and whether there is one.
func (it *item) copy() (item, bool) {
	if it == nil || it.version == 0 {
		return item{}, false
	}
	return *it, true
}

// Digest distinguishes two states at the same revision that differ in any current or past value.
func (s *State) Digest() uint64 { return s.hash ^ s.log.all }

// fingerprint distinguishes two states at the same log index that differ in anything.
func (s *State) fingerprint() uint64 {
	var d xxhash.Digest
	d.Reset()
	for _, n := range []uint64{s.Digest(), s.records.hash, s.clock, s.log.compacted, s.log.forgotten, s.Size} {
		d.Write(binary.LittleEndian.AppendUint64(nil, n))
	}
	return d.Sum64()
}

// hashItem digests one key with its item. Sums of such digests do not depend on the order of the
// keys and are cheap to keep up to date.
func hashItem(key string, it *item) uint64 {
	var d xxhash.Digest
	var n [56]byte
	d.Reset()
	for i, v := range [...]uint64{it.revision, it.created, it.version, it.expires, it.lease, uint64(len(key)), uint64(len(it.contentType))} {
		binary.LittleEndian.PutUint64(n[8*i:], v)
	}
	d.Write(n[:])
	d.WriteString(key)
	d.WriteString(it.contentType)
	d.WriteString(it.value.String())
	return d.Sum64() + it.origin
}

// Len returns the number of keys.
func (s *State) Len() int { return s.keys.Len() }

// HashAt returns a digest of all keys at a revision that is not compacted.
func (s *State) HashAt(revision uint64) (sum uint64) {
	s.walk(kv.Range{}, revision, func(_ string, it *item) bool { sum += it.hash; return true })
	return sum
}

// shown returns the item as clients see it.
func (it *item) shown(key string) kv.Item {
	shown := it.outlined(key)
	shown.Value, shown.Encoding = kv.TextOf(it.value.String())
	return shown
}

// outlined is like shown, but omits the value.
func (it *item) outlined(key string) kv.Item {
	shown := kv.Item{ContentType: it.contentType, Revision: it.modified(), Created: it.created, Version: it.version, Lease: it.leaseID()}
	shown.Key, shown.KeyEncoding = kv.TextOf(key)
	return shown
}

// leaseID returns the id of the item's lease as clients know it, or "" if it has none.
func (it *item) leaseID() string {
	if it.lease == 0 {
		return ""
	}
	return command.FormatID(it.lease)
}

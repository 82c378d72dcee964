package state

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/values"
)

// A KeyVersion is a write or a removal of a key, as it is exchanged with other stores.
type KeyVersion struct {
	Key, Value        string
	Created, Revision uint64
	Version           uint64 // 0 for a removal
	Lease             uint64

	// A Builder ignores these two.
	ContentType string
	TTL         time.Duration // what is left of it; set only for the current version
}

// KeyVersions yields the versions that were current at a revision and all later ones, in the order
// of their revisions. The revision must not be less than s.HistoryBase().
func (s *State) KeyVersions(revision uint64) iter.Seq[KeyVersion] {
	return func(yield func(KeyVersion) bool) {
		var all []match
		s.walk(kv.Range{}, revision, func(key string, it *item) bool {
			all = append(all, match{key, it})
			return true
		})
		slices.SortStableFunc(all, func(a, b match) int { return cmp.Compare(a.revision, b.revision) })
		for c := range s.ChangesAfter(revision) {
			all = append(all, match{c.key, c.now})
		}
		for _, m := range all {
			v := KeyVersion{
				Key: m.key, Value: m.value.String(), ContentType: m.contentType,
				Created: m.created, Revision: m.revision, Version: m.version, Lease: m.lease,
			}
			if now, _ := s.get(m.key); m.expires > 0 && now.revision == m.revision {
				v.TTL = time.Duration(m.expires - s.clock)
			}
			if !yield(v) {
				return
			}
		}
	}
}

// LastChange returns the revision of the last change or compaction, whichever is later. It is less
// than s.Revision if revisions were skipped since.
func (s *State) LastChange() uint64 {
	if s.log.first == s.log.next {
		return s.Compacted()
	}
	return max(s.Compacted(), s.log.at(s.log.next-1).now.revision)
}

// HistoryBase returns the revision after which every change is known.
func (s *State) HistoryBase() uint64 { return s.log.compacted }

// Sessions returns the number of open sessions.
func (s *State) Sessions() (n int) {
	s.eachRecord(sessionRecord, func(_, _ string) bool { n++; return true })
	return n
}

// A Builder makes a state from the data of another store.
type Builder struct{ t *transition }

// NewBuilder returns a Builder with an empty state.
func NewBuilder() Builder { return Builder{newState().transition()} }

// Skip advances the revision without a change.
func (b Builder) Skip(revision uint64) { b.t.next.Revision = revision }

// Add adds a version of a key. Versions must come in the order of their revisions.
func (b Builder) Add(v KeyVersion) error {
	if size := max(len(v.Key), len(v.Value)); size > maxField {
		return fmt.Errorf("key %.100q: %d bytes exceed the %d that a backup can hold", v.Key, size, maxField)
	}
	b.t.next.Revision = v.Revision
	if v.Version == 0 {
		if !b.t.keys.Has(v.Key) {
			// The changelog cannot hold this removal, so no watch may start before it.
			b.t.compact = v.Revision
		}
		b.t.remove(v.Key, v.Revision)
		return nil
	}
	b.t.set(v.Key, item{value: values.Of(v.Value), created: v.Created, revision: v.Revision, version: v.Version, lease: v.Lease})
	return nil
}

// AddLease adds a lease with all of its time to live left.
func (b Builder) AddLease(id uint64, ttl time.Duration) {
	b.t.extendLease(command.FormatID(id), Lease{Ttl: ttl})
}

// Finish returns the state, compacted at a revision. The policy may be nil. The Builder must not be
// used again.
func (b Builder) Finish(compacted uint64, policy *auth.Policy) *State {
	if policy != nil {
		b.t.next.Auth = policy
		b.t.keepRecord(policyRecord, "", string(policy.Marshal()))
	}
	b.t.next.Revision = max(b.t.next.Revision, compacted)
	b.t.setFormat(new(command.SetFormat(command.Format2)))
	if compacted > 0 {
		c := command.Compact(compacted)
		c.Flags |= command.KeepEvents
		b.t.forgetHistory(&c)
	}
	return b.t.commit()
}

package state

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"rift/node/auth"
	"rift/node/internal/codec"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state/ordered"
)

// A lease keeps its keys for as long as the client renews it. When its time to live passes without
// a renewal, or it is revoked, they are all deleted at one revision. It runs on replicated time
// (ttl.go), so it never expires early, whatever the leader or any wall clock does.
const leaseRecord recordKind = "lease"

// A Lease is the replicated record of a lease.
type Lease struct {
	Ttl     time.Duration
	expires uint64 // replicated time
	owner   string // the user who granted it; empty if that is not known
}

func readLease(kept string) Lease {
	d := codec.NewDecoder([]byte(kept))
	return Lease{expires: d.Fixed(), Ttl: time.Duration(d.Uvarint()), owner: string(d.Rest())}
}

// A LeaseStatus describes a lease to clients.
type LeaseStatus struct {
	Ttl  time.Duration
	Left time.Duration // a lower bound on the remaining time
	Keys []string      // that are bound to it
}

// Lease returns the lease with an id.
func (s *State) Lease(id uint64) (LeaseStatus, error) {
	kept, ok := s.record(leaseRecord, command.FormatID(id))
	if !ok {
		return LeaseStatus{}, noLease(command.FormatID(id))
	}
	l := readLease(kept)
	status := LeaseStatus{Ttl: l.Ttl, Left: max(0, time.Duration(l.expires-s.clock)-ttlGrace)}
	eachBound(s.bound, id, func(key string) { status.Keys = append(status.Keys, key) })
	return status, nil
}

// EachLease calls f with each lease.
func (s *State) EachLease(f func(id uint64, l Lease)) {
	s.eachRecord(leaseRecord, func(name, kept string) bool {
		f(command.ParseID(name), readLease(kept))
		return true
	})
}

// boundKey returns a key's entry in State.bound.
func boundKey(lease uint64, key string) string {
	return string(binary.BigEndian.AppendUint64(nil, lease)) + key
}

// eachBound calls f with each key that is bound to a lease.
func eachBound(bound ordered.Tree[struct{}], lease uint64, f func(key string)) {
	bound.ScanRange(kv.Prefix(boundKey(lease, "")), func(place string, _ struct{}) bool {
		f(place[8:])
		return true
	})
}

// changeLease grants, keeps or revokes a lease.
func (t *transition) changeLease(c *command.Command) Result {
	change, ttl := c.LeaseChange()
	if change == command.LeaseGrant {
		return t.extendLease(c.Key, Lease{Ttl: ttl, owner: c.Owner})
	}
	kept, ok := t.record(leaseRecord, c.Key)
	switch {
	case change == command.LeaseCreate && ok:
		return t.refuse(kv.CodeLeaseExists, "lease %s already exists", c.Key)
	case change == command.LeaseCreate:
		return t.extendLease(c.Key, Lease{Ttl: ttl, owner: c.Owner})
	case !ok:
		return Result{Cluster: t.next.Revision, refused: noLease(c.Key)}
	case change == command.LeaseKeep && t.defects.LostRenewal:
		return Result{Applied: true, Cluster: t.next.Revision, TTL: readLease(kept).Ttl}
	case change == command.LeaseKeep:
		return t.extendLease(c.Key, readLease(kept))
	}
	t.endLease(c.Key)
	return t.done()
}

// extendLease makes a lease expire after its time to live, counted from now.
func (t *transition) extendLease(id string, l Lease) Result {
	b := binary.BigEndian.AppendUint64(nil, t.next.clock+uint64(l.Ttl+ttlGrace))
	t.keepRecord(leaseRecord, id, string(binary.AppendUvarint(b, uint64(l.Ttl)))+l.owner)
	return Result{Applied: true, Cluster: t.next.Revision, TTL: l.Ttl}
}

// endLease removes a lease with the keys that are bound to it, all at one revision.
func (t *transition) endLease(id string) {
	t.dropRecord(leaseRecord, id)
	var keys []string
	eachBound(t.bound.Tree, command.ParseID(id), func(key string) { keys = append(keys, key) })
	if t.defects.LeaseLeak && len(keys) > 1 {
		keys = keys[:len(keys)-1]
	}
	if len(keys) > 0 {
		t.next.Revision++
	}
	for _, key := range keys {
		t.expire(key)
	}
}

// requireLease returns an error if a key is to be bound to a lease that does not exist.
func (t *transition) requireLease(id uint64) *kv.Error {
	if id == 0 {
		return nil
	}
	if _, ok := t.record(leaseRecord, command.FormatID(id)); !ok {
		return noLease(command.FormatID(id))
	}
	return nil
}

// noLease returns the error for a missing lease. Sessions may store its message; see
// Outcome.Refused.
func noLease(id string) *kv.Error {
	return kv.Definite(kv.CodeLeaseNotFound, "the lease %s has ended, or never was", id)
}

// Anyone who may read a key learns the ID of its lease, so the ID alone grants nothing. To revoke a
// lease, renew it or attach a key to it, a user must be allowed to write all of its keys.
//
// That proves nothing if the lease has no keys yet, or in a group of shards, which cannot see the
// keys in other groups. There the user must also own the lease, or have access to every key. The
// same holds everywhere for attaching a key, since a private key would lock the owner out.

// permitLeases returns a refusal unless a user may use the leases that a command names.
func (s *State) permitLeases(who *auth.Claims, c *command.Command) *auth.Refusal {
	switch c.Op {
	case command.OpLease:
		return s.permitLease(who, command.ParseID(c.Key), false)
	case command.OpPut:
		return s.permitLease(who, c.Lease, true)
	case command.OpOnce:
		_, write := c.Attempted()
		return s.permitLeases(who, write)
	case command.OpTxn:
		for _, list := range c.Txn.Lists() {
			for i := range *list {
				if refused := s.permitLeases(who, &(*list)[i]); refused != nil {
					return refused
				}
			}
		}
	}
	return nil
}

// permitLease returns a refusal unless a user may renew or revoke a lease, or attach a key to it.
func (s *State) permitLease(who *auth.Claims, id uint64, attach bool) *auth.Refusal {
	if id == 0 || s.Auth.Allow(who, auth.Write, "", "") == nil {
		return nil
	}
	allowed, empty := true, true
	eachBound(s.bound, id, func(key string) {
		allowed, empty = allowed && s.Auth.AllowKey(who, auth.Write, key) == nil, false
	})
	if !allowed { // the key is not named, since the user may not read it either
		return &auth.Refusal{Reason: auth.PermissionDenied, Message: "the lease has keys that this user may not write"}
	}
	if kept, ok := s.record(leaseRecord, command.FormatID(id)); ok && (attach || empty || s.Shards != nil) {
		if owner := readLease(kept).owner; owner != "" && (who == nil || who.User != owner) {
			return &auth.Refusal{Reason: auth.PermissionDenied, Message: "the lease belongs to another user"}
		}
	}
	return nil
}

// VisibleLease returns a lease with those of its keys that the caller may read or write.
func (s *State) VisibleLease(ctx context.Context, id uint64) (LeaseStatus, error) {
	if err := s.Allowed(ctx, (*auth.Policy).Known); err != nil {
		return LeaseStatus{}, err
	}
	who, _ := s.Claimant(ctx)
	l, err := s.Lease(id)
	l.Keys = slices.DeleteFunc(l.Keys, func(key string) bool {
		return s.Auth.AllowKey(who, auth.Read, key) != nil && s.Auth.AllowKey(who, auth.Write, key) != nil
	})
	return l, err
}

// LeaseIDs returns the IDs of all leases in order. The caller needs the root role, since anyone who
// knows the ID of a lease without keys and without an owner may revoke it.
func (s *State) LeaseIDs(ctx context.Context) (ids []uint64, err error) {
	if err := s.Allowed(ctx, (*auth.Policy).AllowAdmin); err != nil {
		return nil, err
	}
	s.EachLease(func(id uint64, _ Lease) { ids = append(ids, id) })
	return ids, nil
}

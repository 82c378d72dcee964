package state

import (
	"context"
	"slices"

	"rift/node/auth"
	"rift/node/internal/command"
)

// Whoever may read a key learns the id of its lease. So the id alone gives no right: to revoke a
// lease, keep it alive or bind a key to it, a user must be allowed to write all of its keys.

// permitLeases returns a refusal unless a user may use the leases that a command names.
func (s *State) permitLeases(who *auth.Claims, c *command.Command) *auth.Refusal {
	switch c.Op {
	case command.OpLease:
		return s.permitLease(who, command.ParseID(c.Key))
	case command.OpPut:
		return s.permitLease(who, c.Lease)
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

func (s *State) permitLease(who *auth.Claims, id uint64) *auth.Refusal {
	if id == 0 || s.Auth.Allow(who, auth.Write, "", "") == nil {
		return nil
	}
	allowed := true
	eachBound(s.bound, id, func(key string) { allowed = allowed && s.Auth.AllowKey(who, auth.Write, key) == nil })
	if !allowed { // the key is not named, since the user may not read it either
		return &auth.Refusal{Reason: auth.PermissionDenied, Message: "the lease has keys that this user may not write"}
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

// LeaseIDs returns the ids of all leases in order. The caller needs the role root, since anybody
// who knows a lease without keys may revoke it.
func (s *State) LeaseIDs(ctx context.Context) (ids []uint64, err error) {
	if err := s.Allowed(ctx, (*auth.Policy).AllowAdmin); err != nil {
		return nil, err
	}
	s.EachLease(func(id uint64, _ Lease) { ids = append(ids, id) })
	return ids, nil
}

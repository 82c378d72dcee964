// Package router makes several Raft groups act as one store. It sends a request to the group that
// owns its keys, follows the keys when they move, and merges the answers of several groups.
//
// Each group counts its own revisions. To answer for several groups at one revision, the router
// raises those that are behind, so that none of them can write at or below it any more. A client
// can thus read, watch and resume with a single number, as on one cluster.
package router

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"rift/node/internal/gateway/upstream"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// A Controller knows the map of shards.
type Controller interface {
	// Map returns the newest map that is known.
	Map() *shard.Map
	// Refresh reads the map from the metadata group.
	Refresh(ctx context.Context) (*shard.Map, error)
	// Raise makes a group's revision at least the given one.
	Raise(ctx context.Context, group string, revision uint64) error
	// Transfer returns a group's part in its latest move, linearizably.
	Transfer(ctx context.Context, group string) (shard.Transfer, error)
}

// A Router routes requests. Its fields must not change once it is in use.
type Router struct {
	Controller
	Groups     []*upstream.Group // those of the map
	Redirected func()            // is called when a group refuses keys
	WatchGap   bool              // the planted bug move-watch-gap
}

// Plain returns a router for a cluster without shards.
func Plain(g *upstream.Group) *Router {
	m := &shard.Map{Shards: []shard.Shard{{ID: 1, Group: g.Name}}}
	return &Router{Controller: fixedMap{m}, Groups: []*upstream.Group{g}, Redirected: func() {}}
}

// A fixedMap is the Controller of one group, which is never behind another.
type fixedMap struct{ m *shard.Map }

func (f fixedMap) Map() *shard.Map                           { return f.m }
func (fixedMap) Raise(context.Context, string, uint64) error { return nil }

func (fixedMap) Transfer(context.Context, string) (shard.Transfer, error) {
	return shard.Transfer{}, nil
}

func (fixedMap) Refresh(context.Context) (*shard.Map, error) {
	return nil, kv.Definite(kv.CodeWrongShard, "the cluster is a group of shards; start the gateway with -meta, not -cluster")
}

// Group returns the group with a name, or nil.
func (r *Router) Group(name string) *upstream.Group {
	for _, g := range r.Groups {
		if g.Name == name {
			return g
		}
	}
	return nil
}

// Do calls send with the group that owns the keys, and again with another while send returns
// wrong_shard. It refuses keys of more than one shard, even if one group has them all at present.
func (r *Router) Do(ctx context.Context, keys []kv.Range, send func(*upstream.Group) error) error {
	var g *upstream.Group
	for attempt := 0; ; attempt++ {
		version := r.Map().Version
		s, err := r.locate(ctx, keys)
		if err != nil {
			return err
		}
		g = cmp.Or(g, r.Group(s.Group))
		if err = send(g); !kv.HasCode(err, kv.CodeWrongShard) || len(r.Groups) == 1 {
			return err
		}
		if err := r.backOff(ctx, attempt, err); err != nil {
			return err
		}
		switch to := kv.ErrorOf(err).Shard; {
		case to != nil:
			g = r.Group(to.Group)
		case r.Map().Version != version:
			g = nil // the new map decides
		default:
			g = r.guess(s, g, attempt)
		}
	}
}

// maxAlternations is after how many refusals a move in the map is taken to be out of date.
const maxAlternations = 20

// guess returns the group to try after a refusal that names none, as those over gRPC do.
func (r *Router) guess(s shard.Shard, refused *upstream.Group, attempt int) *upstream.Group {
	v, moving := r.Map().MoveOf(s.ID)
	switch {
	case moving && attempt < maxAlternations && refused.Name == v.Source:
		return r.Group(v.Target)
	case moving && attempt < maxAlternations:
		return r.Group(v.Source)
	}
	return r.Groups[(slices.Index(r.Groups, refused)+1)%len(r.Groups)]
}

// backOff counts a refusal, and waits unless it is the first. For a moment of each move, both
// groups refuse.
func (r *Router) backOff(ctx context.Context, attempt int, refusal error) error {
	r.Redirected()
	if attempt > 0 && !upstream.Pause(ctx, attempt-1) {
		return kv.Definite(kv.CodeTimeout, "the shard has not finished moving: %s", kv.ErrorOf(refusal).Message)
	}
	return nil
}

// locate returns the shard that has all keys. It reads the map again before it refuses them, since
// their shards may just have been merged.
func (r *Router) locate(ctx context.Context, keys []kv.Range) (shard.Shard, error) {
	s, refused := onlyShard(r.Map(), keys)
	if refused != nil {
		if m, err := r.Refresh(ctx); err == nil {
			return onlyShard(m, keys)
		}
	}
	return s, refused
}

func onlyShard(m *shard.Map, keys []kv.Range) (shard.Shard, error) {
	if len(keys) == 0 {
		return m.Shards[0], nil
	}
	const advice = "a transaction or a delete must stay within one shard"
	first := m.Covering(keys[0].From, keys[0].To)[0]
	for _, k := range keys {
		switch found := m.Covering(k.From, k.To); {
		case len(found) > 1:
			return first, kv.Definite(kv.CodeCrossShard, "the range from %.64q to %.64q spans %d shards; %s", k.From, k.To, len(found), advice)
		case found[0].ID != first.ID:
			return first, kv.Definite(kv.CodeCrossShard, "%.64q is in shard %d and %.64q in shard %d; %s", keys[0].From, first.ID, k.From, found[0].ID, advice)
		}
	}
	return first, nil
}

// each calls f for all elements at once, and returns the results and errors in the same order.
func each[E, R any](list []E, f func(E) (R, error)) ([]R, []error) {
	results, errs := make([]R, len(list)), make([]error, len(list))
	var running sync.WaitGroup
	for i, e := range list {
		running.Go(func() { results[i], errs[i] = f(e) })
	}
	running.Wait()
	return results, errs
}

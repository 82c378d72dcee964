package harness

import (
	"context"
	"errors"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
)

// Time limits for the nodes to converge, once all faults are healed and writes have stopped.
const (
	// settleTime applies while no node makes progress. The convergence checker reports a node that
	// lags for this long as permanently behind.
	settleTime = history.CatchUpTime
	// sameLogTime applies instead if all have applied the same log, and so have nothing to fetch.
	sameLogTime   = 5 * time.Second
	maxSettleTime = 2 * time.Minute
	hashTime      = 10 * time.Second // for one node to hash its data
)

// lastViews records the final view of every node, when no operation is pending. If the nodes did
// not reach the same revision, it records the first and the last of the unchanged views, which
// shows how long they made no progress.
func (r *run) lastViews(ctx context.Context) {
	settling, cancel := sched.WithTimeout(ctx, maxSettleTime)
	defer cancel()
	since, views := r.settle(settling)
	if ctx.Err() != nil { // the nodes could not be asked
		return
	}
	if since[0].Time != views[0].Time {
		r.recordViews(since)
	}
	r.cluster.addHashes(settling, views)
	r.recordViews(views)
}

// settle waits until all nodes are at the same revision, or have made no progress for too long.
// It returns their last views, and the first ones that were like these.
func (r *run) settle(ctx context.Context) (since, views []history.View) {
	// A long wait needs fewer looks.
	between := func() time.Duration { return min(50*time.Millisecond+(r.record.Now()-since[0].Time)/8, time.Second) }
	look := func() []history.View {
		views := r.cluster.Views(ctx)
		for i := range views {
			views[i].Time = r.record.Now()
		}
		return views
	}
	views = look()
	since = views
	// A node that has exited will not catch up.
	level := func() bool {
		down := r.cluster.down()
		return Level(slices.DeleteFunc(slices.Clone(views), func(v history.View) bool { return slices.Contains(down, v.Node) }))
	}
	for !r.stalled && !level() && r.record.Now()-since[0].Time < patienceWith(views) && sched.Sleep(ctx, between()) {
		if views = look(); !noProgress(since, views) {
			since = views
		}
	}
	return since, views
}

// patienceWith returns how long nodes with these views may make no progress.
func patienceWith(views []history.View) time.Duration {
	counted := slices.DeleteFunc(slices.Clone(views), func(v history.View) bool { return !v.Counts() })
	if slices.ContainsFunc(counted, func(v history.View) bool { return v.Applied == 0 || v.Applied != counted[0].Applied }) {
		return settleTime
	}
	return sameLogTime
}

func (r *run) recordViews(views []history.View) {
	for _, v := range views {
		r.record.View(v)
	}
}

// noProgress reports whether no node has made progress between two looks.
func noProgress(before, after []history.View) bool {
	return slices.EqualFunc(before, after, func(a, b history.View) bool {
		return a.State == b.State && a.Revision == b.Revision && a.Applied == b.Applied
	})
}

// addHashes adds to each view a hash of the node's data at its revision, if the system is a Hasher
// and the view has none. A node that does not respond gets none.
func (c *Cluster) addHashes(ctx context.Context, views []history.View) {
	hasher, ok := c.system.(Hasher)
	if !ok {
		return
	}
	hashed, supported := c.withHashes(ctx, hasher.StateHash, views)
	if weaker, ok := c.system.(Digester); ok && !supported { // as after a compaction
		hashed, _ = c.withHashes(ctx, weaker.Digest, views)
	}
	copy(views, hashed)
}

// withHashes returns a copy of views with hashes of one kind. If any node cannot compute those, it
// returns nil and false.
func (c *Cluster) withHashes(ctx context.Context, hashOf hashFunc, views []history.View) ([]history.View, bool) {
	views = slices.Clone(views)
	for i, v := range views {
		n, known := c.Node(v.Node)
		if !known || !v.Counts() || v.State == history.Unreachable || v.StateHash != "" {
			continue
		}
		asking, cancel := sched.WithTimeout(ctx, hashTime)
		hash, err := hashOf(asking, n, v.Revision)
		cancel()
		if errors.Is(err, errors.ErrUnsupported) {
			return nil, false
		}
		if err != nil {
			c.log.Warn("cannot get the hash of a node's data", "node", v.Node, "revision", v.Revision, "error", err)
			continue
		}
		views[i].StateHash = hash
	}
	return views, true
}

// Level reports whether all participating nodes respond and are at the same revision. In a
// sharded system that must hold within each group.
func Level(views []history.View) bool {
	if slices.ContainsFunc(views, func(v history.View) bool { return v.Group != "" && !Level(history.GroupViews(views, v.Group)) }) {
		return false
	}
	counted := slices.DeleteFunc(slices.Clone(views), func(v history.View) bool { return !v.Counts() })
	return !slices.ContainsFunc(counted, func(v history.View) bool {
		return v.State == history.Unreachable || v.Revision != counted[0].Revision
	})
}

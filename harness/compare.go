package harness

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
)

// confirmTime is how long replicas must keep differing at a revision before that is recorded.
const confirmTime = 500 * time.Millisecond

// compareRestarted compares the replicas whenever a node has been restarted and responds again. It
// returns true when they have diverged, and false when the context ends or they cannot be compared.
//
// The comparison at the end of a run is not enough: it cannot tell which crash did the damage, and
// a snapshot from a peer may have repaired it by then.
func (r *run) compareRestarted(ctx context.Context) (diverged bool) {
	hasher, ok := r.cluster.system.(Hasher)
	if !ok || r.Test.Nodes == 1 || len(r.Test.Groups) > 0 {
		return false
	}
	hash := hasher.StateHash
	weaker, _ := r.cluster.system.(Digester)
	compared := make(map[string]int) // by node: after which of its starts
	for sched.Sleep(ctx, watchInterval) {
		due := r.cluster.recoveredSince(compared)
		if len(due) == 0 {
			continue
		}
		views := slices.DeleteFunc(r.cluster.Views(ctx), func(v history.View) bool { return !v.Counts() || v.State == history.Unreachable })
		if len(views) < 2 {
			continue
		}
		if views = slices.DeleteFunc(views, func(v history.View) bool { return v.Revision == 0 }); len(views) == 0 {
			return false // the system has no revisions
		}
		lowest := slices.MinFunc(views, func(a, b history.View) int { return cmp.Compare(a.Revision, b.Revision) })
		hashed, err := r.hashesAt(ctx, hash, views, lowest.Revision)
		if err != nil && weaker != nil {
			hash, weaker = weaker.Digest, nil
			continue
		}
		if err != nil {
			return false
		}
		if differ(hashed) && r.confirm(ctx, hash, hashed) {
			return true
		}
		for _, v := range hashed {
			if starts, ok := due[v.Node]; ok && len(hashed) > 1 {
				compared[v.Node] = starts
			}
		}
	}
	return false
}

// recoveredSince returns the nodes that serve and have been started since the given counts, with
// their current counts.
func (c *Cluster) recoveredSince(known map[string]int) map[string]int {
	c.staging.Lock()
	defer c.staging.Unlock()
	recovered := make(map[string]int)
	for node, stage := range c.stages {
		if starts := c.startsOf(node); stage == history.StageServing && starts > known[node] {
			recovered[node] = starts
		}
	}
	return recovered
}

// A hashFunc returns the hash of a node's data at a revision.
type hashFunc func(ctx context.Context, n Node, revision uint64) (string, error)

// hashesAt returns views of the nodes' data at a revision that all have reached. It leaves out
// nodes that fail to respond. Its only error is that the system cannot compute such hashes.
func (r *run) hashesAt(ctx context.Context, hashOf hashFunc, views []history.View, revision uint64) ([]history.View, error) {
	ctx, cancel := sched.WithTimeout(ctx, time.Second)
	defer cancel()
	hashed := slices.Clone(views)
	err := sched.Each(ctx, len(hashed), func(i int) error {
		v := &hashed[i]
		n, _ := r.cluster.Node(v.Node)
		hash, err := hashOf(ctx, n, revision)
		if v.Time, v.Term, v.Revision, v.Applied, v.StateHash = r.record.Now(), 0, revision, 0, ""; err == nil {
			v.StateHash = hash
		}
		if errors.Is(err, errors.ErrUnsupported) {
			return err
		}
		return nil
	})
	return slices.DeleteFunc(hashed, func(v history.View) bool { return v.StateHash == "" }), err
}

// differ reports whether views have more than one hash.
func differ(views []history.View) bool {
	return slices.ContainsFunc(views, func(v history.View) bool { return v.StateHash != views[0].StateHash })
}

// confirm asks the nodes again, and records their views if those that repeat their hashes still
// differ. The first hashes were taken under load and faults.
func (r *run) confirm(ctx context.Context, hash hashFunc, first []history.View) bool {
	if !sched.Sleep(ctx, confirmTime) {
		return false
	}
	again, err := r.hashesAt(ctx, hash, first, first[0].Revision)
	steady := slices.DeleteFunc(slices.Clone(first), func(v history.View) bool {
		return !slices.ContainsFunc(again, func(w history.View) bool { return w.Node == v.Node && w.StateHash == v.StateHash })
	})
	if err != nil || !differ(steady) {
		return false
	}
	r.recordViews(steady)
	return true
}

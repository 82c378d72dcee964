package harness

import (
	"cmp"
	"context"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// This file compares the replicas while the clients are quiet. Further requests can hide a failure:
// they lead to a new snapshot, which repairs a replica that is stuck or has diverged.

// comparesQuietly reports whether the run does that when its faults rest.
func (r *run) comparesQuietly() bool {
	return nemesis.HasChains(r.Plan.Faults) || nemesis.HasStorm(r.Plan.Faults)
}

// restAfterChain checks the cluster after a chain of faults or a storm, which has ended at some
// time. If it finds a failure, it ends the main phase, and returns only with the context.
func (r *run) restAfterChain(ctx context.Context, since time.Duration) {
	waiting, cancel := sched.WithTimeout(ctx, cmp.Or(time.Duration(r.Test.Recovery), quiesceTime))
	defer cancel()
	served := r.awaitHealth(waiting, func() bool { return r.driver.lastSuccess() > since })
	if ctx.Err() == nil && (r.stuck > 0 || served && !r.agreeQuietly(ctx)) {
		r.decided.Store(true)
		sched.Join(ctx, ctx.Done())
	}
}

// agreeQuietly stops the clients until the replicas have the same revision. It returns false if one
// has stalled or diverged, and has then recorded their views.
func (r *run) agreeQuietly(ctx context.Context) bool {
	if len(r.cluster.down()) > 0 {
		return true
	}
	defer r.driver.throttle.stop()()
	ctx, cancel := sched.WithTimeout(ctx, maxSettleTime)
	defer cancel()
	views := r.awaitCatchUp(ctx)
	if ctx.Err() != nil || !Level(views) || len(r.Test.Groups) > 0 {
		return !r.stalled
	}
	views = lists.Filter(views, history.View.Counts)
	if hashed := lists.Filter(views, func(v history.View) bool { return v.StateHash != "" }); len(hashed) > 0 {
		r.recordViews(hashed)
		return !differ(hashed)
	}
	hasher, ok := r.cluster.system.(Hasher)
	if !ok || len(views) == 0 || views[0].Revision == 0 {
		return true
	}
	hash := hasher.StateHash
	hashed, err := r.hashesAt(ctx, hash, views, views[0].Revision)
	if weaker, ok := r.cluster.system.(Digester); ok && err != nil {
		hash = weaker.Digest
		hashed, err = r.hashesAt(ctx, hash, views, views[0].Revision)
	}
	return err != nil || !differ(hashed) || !r.confirm(ctx, hash, hashed)
}

// awaitCatchUp is like settle, and returns the last views. If all nodes respond and some stay
// behind, it records that. They get twice the usual time, like those that are still behind after
// the final reads, and at least the system's recovery time.
func (r *run) awaitCatchUp(ctx context.Context) []history.View {
	since, views := r.settle(ctx)
	for ctx.Err() == nil && r.isStalled(since, views) {
		if stalled := views[0].Time - since[0].Time; stalled >= max(2*settleTime, time.Duration(r.Test.Recovery)) {
			for _, v := range views {
				v.Time, v.Stalled = views[0].Time, stalled
				r.record.View(v)
			}
			r.stalled = true
			break
		}
		var later []history.View
		if later, views = r.settle(ctx); !noProgress(since, later) {
			since = later
		}
	}
	return views
}

// isStalled reports whether settle has waited in vain, although all nodes report a revision.
func (r *run) isStalled(since, views []history.View) bool {
	return len(views) > 0 && views[0].Time-since[0].Time >= settleTime && !Level(views) && len(r.cluster.down()) == 0 &&
		!slices.ContainsFunc(views, func(v history.View) bool { return (v.Counts() || v.Group != "") && v.Revision == 0 })
}

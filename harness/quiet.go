package harness

import (
	"cmp"
	"context"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
)

// This file compares the replicas while the clients are quiet. Further requests can hide a failure:
// they lead to a new snapshot, which repairs a replica that is stuck or has diverged.

// restAfterChain checks the cluster between two chains of faults, the first of which has ended at
// some time. If it finds a failure, it ends the main phase, and returns only with the context.
func (r *run) restAfterChain(ctx context.Context, since time.Duration) {
	waiting, cancel := sched.WithTimeout(ctx, cmp.Or(time.Duration(r.Test.Recovery), quiesceTime))
	defer cancel()
	served := r.awaitHealth(waiting, func() bool { return r.driver.lastSuccess() > since })
	if ctx.Err() == nil && (r.stuck > 0 || served && !r.agreeQuietly(ctx)) {
		r.decided.Store(true)
		sched.Join(ctx, ctx.Done())
	}
}

// agreeQuietly stops the clients until the replicas have the same revision, and records their
// views. It returns false if one has stalled or diverged.
func (r *run) agreeQuietly(ctx context.Context) bool {
	if len(r.cluster.down()) > 0 {
		return true
	}
	defer r.driver.throttle.stop()()
	ctx, cancel := sched.WithTimeout(ctx, maxSettleTime)
	defer cancel()
	since, views := r.settle(ctx)
	if ctx.Err() != nil || r.recordStall(since, views) {
		return ctx.Err() != nil
	}
	if !Level(views) || r.driver.pendingSince(r.record.Now()+1) && views[0].StateHash == "" {
		return true
	}
	r.cluster.addHashes(ctx, views)
	r.recordViews(views)
	return !differ(slices.DeleteFunc(views, func(v history.View) bool { return v.StateHash == "" || !v.Counts() }))
}

// recordStall records the result of settle if all nodes respond, and some have not caught up. It
// reports whether that is so.
func (r *run) recordStall(since, views []history.View) bool {
	stalled := views[0].Time - since[0].Time
	if stalled < history.CatchUpTime || Level(views) || len(r.cluster.down()) > 0 ||
		slices.ContainsFunc(views, func(v history.View) bool { return v.Counts() && v.State == history.Unreachable }) {
		return false
	}
	r.stalled = true
	for _, v := range views {
		v.Time, v.Stalled = views[0].Time, stalled
		r.record.View(v)
	}
	return true
}

package harness

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/internal/history/replication"
	"rift/nemesis"
)

// A lockedTracker is a [replication.Tracker] that is safe for concurrent use. It has none until a
// run with replicas has set one.
type lockedTracker struct {
	mu      sync.Mutex
	tracker *replication.Tracker
}

// with calls f with the tracker, if there is one. f must not block.
func (l *lockedTracker) with(f func(*replication.Tracker)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tracker != nil {
		f(l.tracker)
	}
}

func (l *lockedTracker) set(t *replication.Tracker) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tracker = t
}

// Generated faults no longer wait for failovers once that has taken a multiple of the run's length,
// and at least minWaitBudget.
const waitFactor, minWaitBudget = 3, 3 * time.Minute

// failovers implements [nemesis.Failovers] for a run.
type failovers struct {
	*run
	total atomic.Int64 // see waited
	// A fault has waited in vain for the store's first failover, so generated ones no longer wait.
	gaveUp, waitedInVain atomic.Bool
}

func newFailovers(r *run) *failovers {
	if len(replication.Replicas(r.Test)) > 0 {
		r.record.tracker.set(replication.NewTracker(r.Test))
	}
	return &failovers{run: r}
}

// generated reports whether Rift has chosen the run's faults.
func (f *failovers) generated() bool {
	return f.Test.Plan == "" || nemesis.Provokes(f.Plan.Faults) || nemesis.HasStorm(f.Plan.Faults)
}

// waited returns for how long faults have waited for failovers and rejoins.
func (f *failovers) waited() time.Duration { return time.Duration(f.total.Load()) }

// takeover returns the longest time that the store has taken so far to replace a node, or 0.
func (f *failovers) takeover() (longest time.Duration) {
	f.record.tracker.with(func(t *replication.Tracker) { longest = t.Summary().Takeover() })
	return longest
}

// hasLeader reports whether views have named a leader.
func (f *failovers) hasLeader() (named bool) {
	f.record.tracker.with(func(t *replication.Tracker) { named = t.Summary().HasLeader })
	return named
}

// StandIn implements [nemesis.Failovers]. In a written plan, "leader" means just that, unless the
// fault asks for a failover.
func (f *failovers) StandIn(p history.PlannedFault) (node string) {
	if node = f.watcher.lastLeader(); node != "" && p.InStorm() && p.Lane != history.TourLane {
		return node
	}
	if node = ""; f.generated() || p.UntilFailover {
		f.record.tracker.with(func(t *replication.Tracker) { node = t.Aim() })
	}
	return node
}

// Await implements [nemesis.Failovers]. After the failover it also waits until clients are served.
func (f *failovers) Await(ctx context.Context, fault int) bool {
	replaced := func() (done bool) {
		done = true
		f.record.tracker.with(func(t *replication.Tracker) { done = !t.Awaits(fault) })
		return done
	}
	if replaced() || f.generated() && f.Test.Design.FixedPrimary {
		return true
	}
	if budget := max(waitFactor*time.Duration(f.Test.Time), minWaitBudget); f.generated() && (!f.paced() || f.gaveUp.Load() || f.waited() > budget) {
		return true
	}
	if !f.wait(ctx, f.failoverLimit(fault), replaced) {
		// A store may replace a node that has exited, but not one that is cut off, or the reverse.
		again := f.waitedInVain.Swap(true)
		f.gaveUp.Store(f.takeover() == 0 && (again || f.Test.Plan == ""))
		return false
	}
	now := f.record.Now()
	f.wait(ctx, min(f.takeover(), 2*f.driver.opTimeout), func() bool { return f.driver.lastSuccess() >= now })
	return true
}

// failoverLimit returns how long a fault may wait. A generated one waits less once a failover has
// been measured, or if it has overlapped with others, which may have left too few nodes for one.
// Without a view, that measurement may have been a mere stall, so one wait in a run ignores it.
func (f *failovers) failoverLimit(fault int) time.Duration {
	const factor, margin, overlapped = 2, 3 * time.Second, 30 * time.Second
	limit, alone := max(replication.Patience, time.Duration(f.Test.Recovery)), false
	f.record.tracker.with(func(t *replication.Tracker) { alone = t.Alone(fault) })
	switch known := max(f.takeover(), f.Test.Pace.Failover()); {
	case !f.generated(), alone && !f.hasLeader() && !f.waitedInVain.Load() && f.Test.Design.OwesFailover(false):
	case known > 0:
		return min(limit, factor*known+margin)
	case !alone:
		return overlapped
	}
	return limit
}

// awaitRejoins waits until the nodes that faults have taken are members again, since the next
// failover may need them. That gets as much time as a failover has taken.
func (f *failovers) awaitRejoins(ctx context.Context) {
	f.wait(ctx, f.takeover(), func() (done bool) {
		f.record.tracker.with(func(t *replication.Tracker) { done = !t.Rejoining() })
		return done
	})
}

// wait waits for a condition, and reports whether it has come true within a time limit.
func (f *failovers) wait(ctx context.Context, limit time.Duration, done func() bool) bool {
	if limit <= 0 {
		return false
	}
	ctx, cancel := sched.WithTimeout(ctx, limit)
	defer cancel()
	defer func(began time.Duration) { f.total.Add(int64(f.record.Now() - began)) }(f.record.Now())
	return f.awaitQuietly(ctx, done)
}

// Deposed returns the leader that a fault has cut off or stopped last, or "" if there is none.
func (c *Cluster) Deposed() (node string) {
	if c.record != nil {
		c.record.tracker.with(func(t *replication.Tracker) { node = t.Deposed() })
	}
	return node
}

// sortByWrites puts the views of the nodes that have acknowledged the most writes lately first.
// Among the leaders of several shards, those have the most to lose.
func (c *Cluster) sortByWrites(views []history.View) {
	if c.record != nil {
		c.record.tracker.with(func(t *replication.Tracker) {
			slices.SortStableFunc(views, func(a, b history.View) int { return t.Acknowledged(b.Node) - t.Acknowledged(a.Node) })
		})
	}
}

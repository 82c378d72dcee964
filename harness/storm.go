package harness

import (
	"cmp"
	"context"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/internal/history/replication"
)

// AwaitProgress waits until the nodes that run have acknowledged a write, and reports whether they
// have. They get twice the system's recovery time. If the system states none, or a majority
// of its nodes need not serve, it waits only for a moment.
func (f *failovers) AwaitProgress(ctx context.Context) bool {
	count := func() (n int) {
		f.record.tracker.with(func(t *replication.Tracker) { n = t.Writes() })
		return n
	}
	expected := f.Test.Design.Quorum == history.AnyMajority || f.hasLeader() && !f.Test.Design.MayNeedMoreThanMajority()
	limit := 2 * time.Duration(f.Test.Recovery)
	if !expected || limit == 0 {
		limit, expected = 3*cmp.Or(f.Test.Pace.Fixed(), time.Second), false
	}
	waiting, cancel := sched.WithTimeout(ctx, limit)
	defer cancel()
	began := f.record.Now()
	defer func() { f.total.Add(int64(f.record.Now() - began)) }()
	for before := count(); count() == before || f.driver.lastSuccess() <= began; {
		if f.driver.lastSuccess() <= began { // an earlier write may have had all nodes
			before = count()
		}
		if !sched.Sleep(waiting, 50*time.Millisecond) {
			return !expected || len(f.cluster.down()) > 1 // another has exited by itself
		}
	}
	return true
}

// lastLeader returns the node that has last been seen to lead, or "". A storm aims at that one:
// asking the nodes would postpone its fault, and cost more than its load.
func (w *watcher) lastLeader() string {
	leader, _ := w.last.Load().(string)
	if strings.Contains(leader, ",") { // each group has one
		return ""
	}
	return leader
}

// lookAtRestarted records the first view of a node that has just been started, if the nodes report
// terms. It shows the term that the node has stored, before a leader's message replaces it.
func (w *watcher) lookAtRestarted(ctx context.Context, node string) {
	const patience = 150 * time.Millisecond
	n, known := w.cluster.Node(node)
	if !known || !w.hasTerms.Load() {
		return
	}
	ctx, cancel := sched.WithTimeout(ctx, patience)
	defer cancel()
	starts := w.cluster.startsOf(node)
	for wait := 2 * time.Millisecond; sched.Sleep(ctx, wait); wait *= 2 {
		if v := w.cluster.viewOf(ctx, n); v.State != history.Unreachable && w.cluster.startsOf(node) == starts {
			v.Time = w.record.Now()
			w.record.View(v)
			return
		}
	}
}

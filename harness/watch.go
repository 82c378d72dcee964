package harness

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/internal/samples"
	"rift/internal/base/sched"
	"rift/internal/history/backlog"
)

const (
	watchInterval  = 200 * time.Millisecond // between requests for the nodes' views
	repeatInterval = time.Second            // between records of a view that has not changed
)

// watcher polls the nodes' views, for the report and the progress line.
type watcher struct {
	cluster  *Cluster
	record   *Recorder
	pace     time.Duration // of a run with chains, whose views would otherwise cost more than its load
	storm    time.Duration // the pace of a run with a storm, in which it records each view
	leader   atomic.Value  // string
	last     atomic.Value  // string; see lastLeader
	hasTerms atomic.Bool   // a node has reported one that may be an election's
	complete atomic.Int64  // when all nodes that should run last responded
	applying atomic.Int64  // when a node was last seen to apply a backlog
	still    atomic.Bool   // at the last poll; see standStill
}

// run polls until the context ends.
func (w *watcher) run(ctx context.Context) {
	last := make(map[string]history.View)
	written := make(map[string]time.Duration)
	var lags backlog.Tracker
	var previous []history.View
	interval := watchInterval
	if w.cluster.simulated() {
		interval = repeatInterval // a view costs as much processor time as an operation
	}
	interval = max(interval, min(w.pace, repeatInterval))
	if w.storm > 0 { // most leaders are then seen
		interval = min(max(w.storm/2, watchInterval), repeatInterval)
	}
	terms := TraitsOf(w.cluster.declared()).Invariants
	for waited := false; ; {
		asked, steady := w.record.Now(), w.storm == 0
		views := w.cluster.endRecoveries(ctx, w.cluster.Views)
		if ctx.Err() != nil {
			return
		}
		w.still.Store(standStill(previous, views))
		previous = views
		if w.leader.Store(leaders(views, w.cluster.test.Groups)); w.Leader() != "" {
			w.last.Store(w.Leader())
		}
		if !terms.Off && terms.Terms != history.OtherTerms && slices.ContainsFunc(views, func(v history.View) bool { return v.Term > 0 }) {
			w.hasTerms.Store(true)
		}
		if !slices.ContainsFunc(views, func(v history.View) bool { return v.State == history.Unreachable }) {
			w.complete.Store(int64(asked))
		}
		for _, v := range views {
			v.Time = w.record.Now()
			if _, applying := lags.Add(v); applying {
				w.applying.Store(int64(v.Time))
				steady = false
			}
			if !sameView(last[v.Node], v) {
				steady = false
			} else if !waited && w.storm == 0 && v.Time-written[v.Node] < repeatInterval {
				continue
			}
			last[v.Node], written[v.Node] = v, v.Time
			v.Logged = fileSize(host.LogPath(w.cluster.dir, v.Node))
			w.record.View(v)
		}
		if !sched.Sleep(ctx, asked+interval-w.record.Now()) {
			return
		}
		waited = steady && w.cluster.virtual() && !w.cluster.simulated() && w.awaitRestart(ctx, asked+repeatInterval)
		if ctx.Err() != nil {
			return
		}
	}
}

// awaitRestart waits until a node is recovering from a restart, or until a time. It reports whether
// that time has come. Simulated programs are polled only so often while their views stay the same,
// since five views a second cost as much processor time as a light load.
func (w *watcher) awaitRestart(ctx context.Context, until time.Duration) bool {
	for w.record.Now() < until {
		if slices.ContainsFunc(w.cluster.Nodes(), w.cluster.inRecovery) || !sched.Sleep(ctx, min(watchInterval, until-w.record.Now())) {
			return false
		}
	}
	return true
}

// leaders names the leader of the nodes that clients talk to, or those of the groups: "n1,n5,n7".
func leaders(views []history.View, groups []string) string {
	if len(groups) == 0 {
		leader, _ := LeaderOf(slices.DeleteFunc(slices.Clone(views), func(v history.View) bool { return v.Internal && !v.Named }))
		return leader.Node
	}
	var names []string
	for _, group := range groups {
		if leader, ok := LeaderOf(history.GroupViews(views, group)); ok {
			names = append(names, leader.Node)
		}
	}
	return strings.Join(names, ",")
}

// sameView reports whether two views of a node agree.
func sameView(a, b history.View) bool {
	return a.State == b.State && a.Leader == b.Leader && a.Term == b.Term && len(a.Voters) == len(b.Voters)
}

// Leader returns the leader at the last poll, or "" if there was none.
func (w *watcher) Leader() string {
	leader, _ := w.leader.Load().(string)
	return leader
}

// lastComplete returns when all nodes last responded.
func (w *watcher) lastComplete() time.Duration { return time.Duration(w.complete.Load()) }

// metrics returns the metrics to record for the nodes, spares included.
func (c *Cluster) metrics() samples.Metrics {
	m := samples.Metrics{Nodes: NodeNames(c.test.Nodes + c.test.Spares)}
	s, ok := c.system.(Metered)
	if !ok {
		return m
	}
	m.Wanted = s.Metered()
	m.Ask = func(ctx context.Context, node string) ([]byte, error) {
		n, _ := c.Node(node)
		return s.Metrics(ctx, n)
	}
	return m
}

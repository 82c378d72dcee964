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
)

// How often the nodes are asked what they believe, and how often an answer that tells nothing new
// is recorded all the same.
const (
	watchInterval  = 200 * time.Millisecond
	repeatInterval = time.Second
)

// watcher keeps asking the nodes what they believe, for the report and for the progress line.
type watcher struct {
	cluster  *Cluster
	record   *Recorder
	leader   atomic.Value // string
	complete atomic.Int64 // when all nodes that should run last responded
}

// run asks until the context ends.
func (w *watcher) run(ctx context.Context) {
	last := make(map[string]history.View)
	written := make(map[string]time.Duration)
	tick := time.NewTicker(watchInterval)
	defer tick.Stop()
	for {
		asked := w.record.Now()
		views := w.cluster.Views(ctx)
		if ctx.Err() != nil {
			return
		}
		w.leader.Store(leaders(views, w.cluster.test.Groups))
		if !slices.ContainsFunc(views, func(v history.View) bool { return v.State == history.Unreachable }) {
			w.complete.Store(int64(asked))
		}
		for _, v := range views {
			v.Time = w.record.Now()
			if tellsNothingNew(last[v.Node], v) && v.Time-written[v.Node] < repeatInterval {
				continue
			}
			last[v.Node], written[v.Node] = v, v.Time
			v.Logged = fileSize(host.LogPath(w.cluster.dir, v.Node))
			w.record.View(v)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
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

// tellsNothingNew reports whether a node's view b says the same as its view a.
func tellsNothingNew(a, b history.View) bool {
	return a.State == b.State && a.Leader == b.Leader && a.Term == b.Term && len(a.Voters) == len(b.Voters)
}

// Leader is the node that led when the nodes were last asked; empty if none did.
func (w *watcher) Leader() string {
	leader, _ := w.leader.Load().(string)
	return leader
}

// lastComplete returns when all nodes last responded.
func (w *watcher) lastComplete() time.Duration { return time.Duration(w.complete.Load()) }

// metrics are what is recorded of the nodes, spares included.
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

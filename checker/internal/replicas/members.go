package replicas

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// settled returns each node's views after the final phase, when faults and writes have stopped,
// sorted by node name. Earlier views are not comparable, since no two nodes are polled at the same
// moment. An interrupted run has none.
func (c Convergence) settled() [][]history.View {
	at := slices.IndexFunc(c.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase })
	if at < 0 {
		return nil
	}
	var nodes [][]history.View
	for _, v := range c.Views {
		if v.Time < c.Phases[at].End || !v.Counts() || v.State == history.Unreachable || v.Revision == 0 {
			continue
		}
		i := slices.IndexFunc(nodes, func(views []history.View) bool { return views[0].Node == v.Node })
		if i < 0 {
			nodes = append(nodes, nil)
			i = len(nodes) - 1
		}
		nodes[i] = append(nodes[i], v)
	}
	slices.SortFunc(nodes, func(a, b []history.View) int { return strings.Compare(a[0].Node, b[0].Node) })
	return nodes
}

// members compares the nodes' final revisions, and returns how many nodes it compared. Nodes that
// have applied the same log must be at the same revision, and a lagging node must make progress.
func (c Convergence) members(b *breach.List) (compared int) {
	nodes := c.settled()
	if len(nodes) < 2 {
		return 0
	}
	newest := lastOf(slices.MaxFunc(nodes, func(a, b []history.View) int {
		return cmp.Compare(lastOf(a).Revision, lastOf(b).Revision)
	}))
	for _, views := range nodes {
		v := lastOf(views)
		if v.Revision == newest.Revision {
			continue
		}
		if v.Applied != 0 && v.Applied == newest.Applied {
			b.Merge(diverged, 1, func() verdict.Anomaly {
				return disagreement(diverged, v, newest,
					"The replicas diverged: %s and %s have both applied the log up to index %d, but %s is at revision %d and %s at %d.",
					newest.Node, v.Node, v.Applied, newest.Node, newest.Revision, v.Node, v.Revision)
			})
			continue
		}
		if stood := stoodFor(views); stood >= history.CatchUpTime {
			b.Merge(leftBehind, 1, func() verdict.Anomaly { return stuck(v, newest, stood) })
		}
	}
	return len(nodes)
}

// indexesCompared counts the nodes whose final revision members can compare with that of another
// node at the same applied index.
func (c Convergence) indexesCompared() (compared int) {
	seen := make(map[uint64]bool)
	for _, views := range c.settled() {
		applied := lastOf(views).Applied
		if applied != 0 && seen[applied] {
			compared++
		}
		seen[applied] = true
	}
	return compared
}

// stalls reports the nodes that were stuck while the clients were quiet, although later requests
// have made them catch up.
func (c Convergence) stalls(b *breach.List) {
	stalled := lists.Filter(c.Views, func(v history.View) bool { return v.Stalled >= history.CatchUpTime && v.Counts() && v.Revision > 0 })
	reported := make(map[string]bool)
	for _, views := range c.settled() { // members reports those
		reported[views[0].Node] = stoodFor(views) >= history.CatchUpTime
	}
	for _, v := range stalled {
		if ahead, ok := lists.Find(stalled, func(o history.View) bool { return o.Time == v.Time && o.Revision > v.Revision }); ok && !reported[v.Node] {
			reported[v.Node] = true
			b.Merge(leftBehind, 1, func() verdict.Anomaly { return stuck(v, ahead, v.Stalled) })
		}
	}
}

// stuck describes a node that has not caught up. A leader is not blamed, since it cannot commit
// anything while its followers refuse it.
func stuck(v, newest history.View, stood time.Duration) verdict.Anomaly {
	a := disagreement(leftBehind, v, newest, "%s was stuck at revision %d for %s with no faults and no writes, while %s was at %d.",
		v.Node, v.Revision, words.Lasting(stood), newest.Node, newest.Revision)
	if v.State == "leader" {
		a.Node = ""
		a.Steps = append(a.Steps, fmt.Sprintf("%s claimed to be the leader, so the cause may be in the other nodes; see their logs.", v.Node))
	}
	return a
}

func lastOf(views []history.View) history.View { return views[len(views)-1] }

// stoodFor returns how long a node stayed at its last revision without applying anything.
func stoodFor(views []history.View) (stood time.Duration) {
	last := lastOf(views)
	for _, v := range slices.Backward(views) {
		if v.Revision != last.Revision || v.Applied != last.Applied {
			break
		}
		stood = last.Time - v.Time
	}
	return stood
}

// disagreement describes a node whose last view differs from that of the node that is furthest.
func disagreement(kind string, v, newest history.View, format string, args ...any) verdict.Anomaly {
	var steps []string
	for _, v := range []history.View{newest, v} {
		step := fmt.Sprintf("%s reported revision %d", v.Node, v.Revision)
		if v.Applied != 0 {
			step += fmt.Sprintf(" and applied index %d", v.Applied)
		}
		step += " " + words.At(v.Time)
		if v.StateHash != "" {
			step += ", with state hash " + v.StateHash
		}
		steps = append(steps, step+".")
	}
	return verdict.Anomaly{Kind: kind, Node: v.Node, Time: v.Time, Summary: fmt.Sprintf(format, args...), Steps: steps}
}

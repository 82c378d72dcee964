package replication

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// The states in views that matter here.
const leader, candidate = "leader", "candidate"

// View takes the next view.
func (t *Tracker) View(v history.View) {
	n := t.node(v.Node)
	t.now, n.logged = max(t.now, v.Time), v.Logged
	if v.State == history.Unreachable || v.State == history.NoMember || v.State == history.Retired {
		return
	}
	// The leader of a lock service is not the store's, and a single proxy leads no other node.
	if v.Internal && !v.Named && v.Group == "" || v.State == leader && slices.Contains(t.members, v.Node) && !slices.Contains(t.replicas, v.Node) {
		v.State, v.Leader, v.Applied, v.Revision = history.Up, "", 0, 0
	}
	was := n.view
	n.view, t.position = v, max(t.position, positionOf(v))
	if slices.ContainsFunc(t.leading(), t.hasFollower) {
		t.summary.HasLeader = true
	}
	if v.State == leader && (was.State != leader || v.Term > was.Term) {
		t.promote(v, was.State != "")
	}
	if c := n.comeback; c != nil && v.State != candidate && (v.State != leader || !n.deposed) {
		t.rejoin(n)
		if positionOf(v) > 0 && positionOf(v) >= c.position && v.Group == "" {
			t.catchUp(c)
		}
	}
}

func positionOf(v history.View) uint64 { return max(v.Applied, v.Revision) }

// hasFollower reports whether another node of a leader's role has responded, and does not lead.
func (t *Tracker) hasFollower(name string) bool {
	return slices.ContainsFunc(t.names, func(other string) bool {
		state := t.node(other).view.State
		return state != "" && state != leader && t.test.Role(other) == t.test.Role(name)
	})
}

// leading returns the nodes that claimed to lead in their latest views.
func (t *Tracker) leading() []string {
	return lists.Filter(t.names, func(name string) bool { return t.node(name).view.State == leader })
}

// Rivals returns the nodes that now claim to lead a store with a single leader, if several do.
func (t *Tracker) Rivals() []string {
	const recent = 3 * time.Second
	leaders := lists.Filter(t.leading(), func(name string) bool { return t.now-t.node(name).view.Time <= recent })
	if len(leaders) < 2 || t.summary.Writers != OneWriter || !t.summary.HasLeader {
		return nil
	}
	return leaders
}

// promote notes that a node has begun to lead. known says whether it has had an earlier view.
func (t *Tracker) promote(v history.View, known bool) {
	former := t.leaders[v.Group]
	if former != "" && v.Term < t.node(former).view.Term && t.node(former).view.State == leader {
		return // it has been replaced already
	}
	t.leaders[v.Group], t.node(v.Node).deposed = v.Node, false
	if !known || former == "" || former == v.Node {
		return
	}
	lost := lists.First(t.absences, func(a *absence) bool {
		return !a.replaced && slices.ContainsFunc(a.leaders, func(name string) bool {
			return name != v.Node && t.test.Group(name) == v.Group
		})
	})
	switch {
	case lost != nil:
		if t.failOver(lost, lost.leaders); !lost.restarts {
			t.tries.Worked++
		}
	case v.Time > t.changing:
		t.summary.Failovers++
	}
}

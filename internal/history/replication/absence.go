package replication

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// changeTime is how long after a requested change of leader the views may first show it.
const changeTime = 1500 * time.Millisecond

// An absence is the time for which a fault keeps some nodes from the others.
type absence struct {
	fault   int
	nodes   []string
	leaders []string // among the nodes
	writer  string   // among the nodes, the only one that accepted writes, if views name no leader
	began   time.Duration
	acked   int  // writes until then
	healthy bool // the cluster had recovered from any faults before it
	alone   bool // no other fault has been active at the same time

	asked    time.Duration // when the first write went to another node; 0 until then
	resumed  time.Duration // when another node first acknowledged one; 0 until then
	replaced bool          // there has been a failover or an eviction
	// Another node has restarted meanwhile. It may have won an election only because of that.
	restarts bool
}

// servedBefore reports whether another node had acknowledged a write when the heal began. A later
// write may have needed the absent nodes.
func (a *absence) servedBefore(heal time.Duration) bool { return a.resumed > 0 && a.resumed <= heal }

// A comeback is the return of a node after an absence.
type comeback struct {
	node     string
	healed   time.Duration
	missed   int    // writes
	position uint64 // that the others had reached
	alone    bool   // no other fault has been active during the absence, or since
	// The part of its log that it wrote until its next absence, if there was one.
	from, to int64

	rejoined, caughtUp bool
}

// effective returns when a step of a fault took effect. A requested change counts from its start.
func effective(e history.Evidence) time.Duration {
	if isChange(e) {
		return e.Time
	}
	return e.Time + cmp.Or(e.Applied, e.Took)
}

func isChange(e history.Evidence) bool {
	return e.Has(history.EffectChange) && !e.Has(history.EffectAdmin) && !e.Has(history.EffectExit)
}

// Evidence takes the next step of a fault.
func (t *Tracker) Evidence(e history.Evidence) {
	t.now = max(t.now, effective(e))
	if isChange(e) && !e.Skipped {
		t.changing = e.Time + e.Took + changeTime
	}
	switch {
	case e.Step == history.StepInject && !e.Skipped && !e.Has(history.EffectAdmin):
		t.inject(e)
	case e.Step == history.StepHeal:
		t.heal(e.Fault, e.Time)
	}
}

func (t *Tracker) inject(e history.Evidence) {
	if !t.faulted {
		t.summary.Writers = t.writers()
	}
	a := &absence{fault: e.Fault, nodes: t.absent(e), began: t.now, acked: t.writes.acked, alone: len(t.active) == 0}
	a.healthy = !t.faulted || t.writes.acked > t.ackedAtHeal && !t.Rejoining()
	t.active[e.Fault], t.faulted, t.restarted = true, true, 0
	for _, other := range t.absences {
		other.alone = false
	}
	for _, n := range t.nodes {
		if n.comeback != nil {
			n.comeback.alone = false
		}
	}
	if e.Proven && e.BaseKind() == "membership" {
		t.summary.MemberChanges++
	}
	if len(a.nodes) == 0 {
		return
	}
	up := func(name string) bool { return !t.node(name).down && !t.test.IsExempt(name) }
	anyUp := slices.ContainsFunc(t.members, up)
	for _, name := range a.nodes {
		n := t.node(name)
		if n.comeback != nil {
			n.comeback.to = n.logged
		}
		if t.summary.HasLeader && n.view.State == leader && !n.deposed {
			a.leaders = append(a.leaders, name)
		}
		n.absent, n.comeback, n.down = n.absent+1, nil, n.down || e.Has(history.EffectExit)
		n.acking = n.acking && !e.Has(history.EffectDown)
	}
	if len(a.leaders) > 0 {
		t.deposed = a.leaders[0]
	} else if !t.summary.HasLeader && len(a.nodes) == 1 {
		t.deposed = a.nodes[0]
	}
	if only := t.writes.soleWriter(); !t.summary.HasLeader && t.summary.Writers == OneWriter && slices.Contains(a.nodes, only) {
		a.writer = only
	}
	if anyUp && !slices.ContainsFunc(t.members, up) {
		t.summary.FullRestarts++
	}
	t.absences = append(t.absences, a)
}

// absent returns the nodes that an injection has stopped, or has left without a majority.
func (t *Tracker) absent(e history.Evidence) []string {
	switch {
	case !e.Proven:
		return nil
	case e.Has(history.EffectDown):
		return e.Nodes
	case !e.Has(history.EffectCut):
		return nil
	}
	reachable := lists.Filter(t.members, func(name string) bool { return !t.test.IsExempt(name) })
	cutOff := lists.Filter(reachable, func(name string) bool {
		return 2*lists.Count(reachable, func(peer string) bool {
			return !slices.Contains(e.Links, [2]string{name, peer}) && !slices.Contains(e.Links, [2]string{peer, name})
		}) <= len(reachable)
	})
	if len(cutOff) == len(reachable) { // as with equal halves
		return e.Nodes
	}
	return cutOff
}

func (t *Tracker) heal(fault int, began time.Duration) {
	delete(t.active, fault)
	t.ackedAtHeal = t.writes.acked
	a := t.absenceOf(fault)
	if a == nil {
		return
	}
	t.countTry(a, began)
	if a.healthy && a.alone && t.Awaits(fault) && (len(t.returns) == 0 || len(a.nodes) == 1) {
		t.summary.Unreplaced = max(t.summary.Unreplaced, history.Duration(t.now-a.began))
	}
	if a.alone && t.now-a.began >= Patience && len(a.nodes) < len(t.members) && (len(a.leaders) > 0 || !t.summary.HasLeader) {
		t.outlasted = append(t.outlasted, fault)
	}
	if a.alone && len(a.nodes) == len(t.members) && t.node(a.nodes[0]).down {
		t.restarted = t.now
	}
	if a.alone && a.servedBefore(began) && !a.replaced && !t.summary.HasLeader && len(a.nodes) == 1 && !t.Awaits(fault) {
		t.node(a.nodes[0]).dispensable = true
	}
	t.absences = slices.DeleteFunc(t.absences, func(other *absence) bool { return other == a })
	for _, other := range t.absences {
		other.restarts = other.restarts || t.node(a.nodes[0]).down
	}
	for _, name := range a.nodes {
		if slices.ContainsFunc(t.absences, func(other *absence) bool { return slices.Contains(other.nodes, name) }) {
			continue
		}
		n := t.node(name)
		n.comeback = &comeback{node: name, healed: t.now, missed: t.writes.acked - a.acked, position: t.position, alone: a.alone, from: n.logged}
		n.down, t.returns = false, append(t.returns, n.comeback)
	}
}

func (t *Tracker) absenceOf(fault int) *absence {
	return lists.First(t.absences, func(a *absence) bool { return a.fault == fault })
}

// Awaits reports whether an active fault has taken a node that the others need, and they have yet
// to replace it. A cut-off node that keeps acknowledging writes counts as needed, unless all nodes
// accept them.
func (t *Tracker) Awaits(fault int) bool {
	a := t.absenceOf(fault)
	switch {
	case a == nil || a.replaced || len(a.nodes) >= len(t.members):
		return false
	case t.summary.HasLeader:
		return len(a.leaders) > 0
	}
	acking := slices.ContainsFunc(a.nodes, func(name string) bool { return t.node(name).acking })
	return a.resumed == 0 || acking && t.summary.Writers != AllWriters && t.summary.Writers != ""
}

// Alone reports whether an active fault that has taken nodes has not overlapped with another.
func (t *Tracker) Alone(fault int) bool {
	a := t.absenceOf(fault)
	return a != nil && a.alone
}

// resume notes that another node has acknowledged a write during an absence. If writes had stalled,
// the absent nodes were needed. Views tell whether they were leaders, if the store has any.
func (t *Tracker) resume(a *absence) {
	if a.resumed = t.now; !a.alone || len(a.leaders) > 0 || t.now-a.asked < t.writes.stall() {
		return
	}
	if state := t.node(a.nodes[0]).view.State; !t.summary.HasLeader && (state == history.Up || state == "") {
		t.failOver(a, a.nodes)
		return
	}
	if a.replaced = true; !t.summary.HasLeader {
		t.replaced = append(t.replaced, a.fault)
	}
	t.summary.Evictions++
	t.summary.Eviction = max(t.summary.Eviction, history.Duration(t.now-a.began))
}

// failOver notes that the leaders among some absent nodes have been replaced.
func (t *Tracker) failOver(a *absence, leaders []string) {
	a.replaced, t.replaced = true, append(t.replaced, a.fault)
	if t.summary.Failovers++; a.alone {
		took := history.Duration(t.now - a.began)
		t.summary.Failover, t.summary.Quickest = max(t.summary.Failover, took), leastPositive(t.summary.Quickest, took)
	}
	for _, name := range leaders {
		t.node(name).deposed = true
	}
}

// rejoin notes that a node responds as a member again.
func (t *Tracker) rejoin(n *node) {
	if n.deposed = false; !n.comeback.rejoined {
		n.comeback.rejoined = true
		t.summary.Rejoins++
	}
}

func (t *Tracker) catchUp(c *comeback) {
	if c.caughtUp || c.missed == 0 {
		return
	}
	c.caughtUp = true
	if t.summary.CatchUps++; c.alone {
		t.summary.CatchUp = max(t.summary.CatchUp, history.Duration(t.now-c.healed))
	}
}

// Rejoining reports whether a node has yet to rejoin after a fault.
func (t *Tracker) Rejoining() bool {
	return slices.ContainsFunc(t.returns, func(c *comeback) bool { return !c.rejoined && t.node(c.node).comeback == c })
}

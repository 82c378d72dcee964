package blame

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"rift/harness/history"
	"rift/internal/prose"
	"rift/reports/internal/fault"
)

// Recent is how long after a fault or an election a node's responses may still be affected by it.
const Recent = 2 * time.Second

// cluster holds what is known about the nodes of a run: their faults and their reported state.
type cluster struct {
	test       history.Test
	faults     []fault.Fault // those that were injected
	cuts       []fault.Cut
	views      map[string][]history.View // by node, in time order
	nodes      []string
	alone      bool           // the system has one node
	recorded   bool           // false for an imported history, whose faults are unknown
	reads      map[string]int // by node; nil unless a register is not linearizable
	stale      map[string]int // those of them that missed an acknowledged write
	replicated map[int]bool   // acknowledged writes that another node returned, by index
}

func newCluster(run *history.Run) *cluster {
	c := &cluster{
		test:     run.Test,
		cuts:     fault.Cuts(run),
		views:    make(map[string][]history.View),
		alone:    run.Test.Nodes == 1,
		recorded: run.Test.System != "",
	}
	for _, f := range fault.List(run) {
		if f.Injected() {
			c.faults = append(c.faults, f)
		}
	}
	for _, v := range run.Views {
		if !v.Internal {
			c.views[v.Node] = append(c.views[v.Node], v)
		}
	}
	for node, list := range c.views {
		slices.SortStableFunc(list, func(a, b history.View) int { return cmp.Compare(a.Time, b.Time) })
		c.nodes = append(c.nodes, node)
	}
	slices.Sort(c.nodes)
	return c
}

// around returns a node's last view up to a time, and its first view after it. Either may be zero.
func (c *cluster) around(node string, at time.Duration) (before, after history.View) {
	list := c.views[node]
	next := sort.Search(len(list), func(i int) bool { return list[i].Time > at })
	if next > 0 {
		before = list[next-1]
	}
	if next < len(list) {
		after = list[next]
	}
	return before, after
}

// leads reports whether a node claimed to be leader both before and after a time, in one term.
func (c *cluster) leads(node string, at time.Duration) (term uint64, ok bool) {
	before, after := c.around(node, at)
	return before.Term, before.State == "leader" && after.State == "leader" && before.Term == after.Term
}

// A role is the part that a node played at some time, by its own account.
type role struct {
	kind   roleKind
	term   uint64 // of a leader; 0 if the system has no terms
	leader string // of a follower
}

type roleKind int

const (
	unknownRole    roleKind = iota // not polled, or about to follow another leader
	leader                         // claimed to lead
	outgoingLeader                 // claimed to lead, but no longer did at the next poll
	follower                       // followed a leader
	leaderless                     // a candidate, or a follower without a leader
)

// predicates describes the role as what follows a node's name in a sentence. An unknown role has
// no description.
func (r role) predicates() []string {
	switch r.kind {
	case leader:
		if r.term > 0 {
			return []string{fmt.Sprintf("was the leader in term %d", r.term)}
		}
		return []string{"was the leader"}
	case outgoingLeader:
		return []string{"was the leader when last polled"}
	case follower:
		return []string{"was following " + r.leader}
	case leaderless:
		return []string{"had no leader"}
	}
	return nil
}

// healthyState names the state of a node that has this role and no fault.
func (r role) healthyState() string {
	switch r.kind {
	case leader:
		return "Leader under no fault"
	case follower:
		return "Follower under no fault"
	}
	return "Node under no fault"
}

func (c *cluster) role(node string, at time.Duration) role {
	before, after := c.around(node, at)
	if before.State == "" && !slices.ContainsFunc(c.faults, func(f fault.Fault) bool { return f.Start <= after.Time }) {
		before = after // not polled yet, and no fault came before the first poll
	}
	switch {
	case before.State == "leader" && changes(before, after):
		return role{kind: outgoingLeader}
	case before.State == "" || changes(before, after):
		return role{}
	case before.State == "leader":
		return role{kind: leader, term: before.Term}
	case before.State == "follower" && before.Leader != "":
		return role{kind: follower, leader: before.Leader}
	case before.State == "follower" || before.State == "candidate":
		return role{kind: leaderless}
	}
	return role{}
}

// changes reports whether a node has a different role or leader in the second view.
func changes(before, after history.View) bool {
	return participates(after) && (before.State != after.State || before.Leader != after.Leader)
}

// participates reports whether a node was taking part in its cluster.
func participates(v history.View) bool {
	return v.State == "leader" || v.State == "follower" || v.State == "candidate"
}

// A condition is something about a node that may explain a wrong response.
type condition struct {
	state     string // names the group of violations: "Partitioned node"
	predicate string // follows the node's name in a sentence: "was cut off from n2, n3"
}

const partitionedState = "Partitioned node"

// A probe looks for one condition of a node between two times. It returns nil if there is none.
type probe func(node string, from, to time.Duration) *condition

// conditions returns everything that was wrong with a node between two times, the likeliest
// explanation first.
func (c *cluster) conditions(node string, from, to time.Duration) []condition {
	var list []condition
	for _, find := range []probe{c.paused, c.cutOff, c.deposed, c.restarted, c.elected} {
		if found := find(node, from, to); found != nil {
			list = append(list, *found)
		}
	}
	return append(list, c.otherFaults(node, from, to)...)
}

// lastFault returns the last fault with an effect that was active on a node between two times, or
// nil.
func (c *cluster) lastFault(node string, effect history.Effect, from, to time.Duration) *fault.Fault {
	for i := range slices.Backward(c.faults) {
		if f := &c.faults[i]; f.Start <= to && f.End >= from && slices.Contains(f.Nodes, node) && f.Has(effect) {
			return f
		}
	}
	return nil
}

// kindAndTime describes a fault: "kill, 12.000 s to 13.000 s".
func kindAndTime(f *fault.Fault) string {
	return fmt.Sprintf("%s, %s to %s", f.Kind, prose.Moment(f.Start), prose.Moment(f.End))
}

func (c *cluster) paused(node string, from, to time.Duration) *condition {
	f := c.lastFault(node, history.EffectPause, from-Recent, to)
	if f == nil {
		return nil
	}
	text := fmt.Sprintf("was paused from %s to %s", prose.Moment(f.Start), prose.Moment(f.End))
	last, next := c.around(node, f.Start)
	if participates(next) && next.Time < (f.Start+f.End)/2 {
		last = next // it still responded while it was being paused
	}
	if last.State == "leader" && c.role(node, to).kind == unknownRole {
		text += " (it was the leader until then)"
	}
	return &condition{"Node just resumed after a pause", text}
}

func (c *cluster) restarted(node string, from, to time.Duration) *condition {
	f := c.lastFault(node, history.EffectExit, from-Recent, to)
	if f == nil || f.Start > from {
		return nil
	}
	return &condition{"Node just restarted", fmt.Sprintf("had just restarted (%s)", kindAndTime(f))}
}

// peersCut returns the peers that a node was cut off from between two times, and since when.
func (c *cluster) peersCut(node string, from, to time.Duration) (peers []string, since time.Duration) {
	since = to
	for _, cut := range c.cuts {
		if cut.Node != node || time.Duration(cut.From) > to || time.Duration(cut.To) < from {
			continue
		}
		since = min(since, time.Duration(cut.From))
		for _, p := range cut.Peers {
			if !slices.Contains(peers, p) && (len(c.nodes) == 0 || slices.Contains(c.nodes, p)) {
				peers = append(peers, p)
			}
		}
	}
	return peers, since
}

func cutOffFrom(peers []string, since time.Duration) string {
	return fmt.Sprintf("had been cut off from %s since %s", prose.List(peers), prose.Moment(since))
}

// cutOff finds a node that could not reach a majority, or its leader.
func (c *cluster) cutOff(node string, from, to time.Duration) *condition {
	if found := c.withoutQuorum(node, from, to); found != nil {
		return found
	}
	peers, since := c.peersCut(node, from, to)
	if before, _ := c.around(node, from); slices.Contains(peers, before.Leader) {
		return &condition{"Node cut off from its leader", cutOffFrom(peers, since)}
	}
	return nil
}

// withoutQuorum finds a node that could not reach a majority, because links were cut or other
// nodes were down.
func (c *cluster) withoutQuorum(node string, from, to time.Duration) *condition {
	if len(c.nodes) == 0 {
		return nil
	}
	peers, since := c.peersCut(node, from, to)
	if len(c.nodes)-len(peers) <= len(c.nodes)/2 {
		return &condition{partitionedState, cutOffFrom(peers, since)}
	}
	var down []string
	for _, other := range c.nodes {
		f := c.lastFault(other, history.EffectDown, from, to)
		if other != node && f != nil && f.Start <= from && f.End >= to && !slices.Contains(peers, other) {
			down = append(down, other)
		}
	}
	if len(c.nodes)-len(peers)-len(down) <= len(c.nodes)/2 {
		return &condition{"Node without a quorum", fmt.Sprintf("had no quorum (%s down)", prose.List(down))}
	}
	return nil
}

// deposed finds a node that still claimed to lead while another node led in a later term.
func (c *cluster) deposed(node string, _, to time.Duration) *condition {
	term, ok := c.leads(node, to)
	if !ok {
		return nil
	}
	for _, other := range c.nodes {
		if v, _ := c.around(other, to); v.State == "leader" && v.Term > term {
			return &condition{"Deposed leader", fmt.Sprintf("had been replaced by %s (term %d)", other, v.Term)}
		}
	}
	return nil
}

// elected finds a node that had just taken over from another leader.
func (c *cluster) elected(node string, from, to time.Duration) *condition {
	if _, ok := c.leads(node, to); !ok {
		return nil
	}
	list := c.views[node]
	i := sort.Search(len(list), func(i int) bool { return list[i].Time > to }) - 1
	for i > 0 && list[i-1].State == "leader" {
		i--
	}
	if i == 0 || list[i].Time < from-Recent || !slices.ContainsFunc(c.nodes, func(n string) bool {
		v, _ := c.around(n, list[i-1].Time)
		return v.Leader != "" && v.Leader != node
	}) {
		return nil
	}
	return &condition{"New leader", fmt.Sprintf("had just been elected (first seen at %s)", prose.Moment(list[i].Time))}
}

// maxSummary is how many runes of a fault's evidence a condition quotes.
const maxSummary = 80

// otherFaults returns the faults on a node that no probe describes.
func (c *cluster) otherFaults(node string, from, to time.Duration) (list []condition) {
	for _, f := range c.faults {
		if f.Start > to || f.End < from || !slices.Contains(f.Nodes, node) || probed(f) {
			continue
		}
		text := fmt.Sprintf("had been under the %s fault since %s", f.Kind, prose.Moment(f.Start))
		if f.Summary != "" {
			text += " (" + prose.Clip(f.Summary, maxSummary) + ")"
		}
		list = append(list, condition{"Node under the " + f.Kind + " fault", text})
	}
	return list
}

// probed reports whether the probes describe everything that a fault does. A leadership transfer
// shows in the nodes' views, as an election; other administrative changes do not.
func probed(f fault.Fault) bool {
	if f.Has(history.EffectDamage) {
		return false
	}
	return f.Has(history.EffectPause) || f.Has(history.EffectExit) || f.Has(history.EffectCut) || f.Kind == "transfer"
}

// describe returns a sentence, without its full stop, about a node's role and conditions.
func describe(subject string, r role, all []condition) string {
	predicates := r.predicates()
	for _, c := range all {
		predicates = append(predicates, c.predicate)
	}
	return subject + " " + prose.List(predicates)
}

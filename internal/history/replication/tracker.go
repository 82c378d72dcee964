package replication

import (
	"fmt"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// A Tracker follows the views, operations and faults of a run, which it must get in the order of
// time. It is not safe for concurrent use.
type Tracker struct {
	test     history.Test
	names    []string // with the spares
	members  []string // at the start
	replicas []string
	nodes    map[string]*node
	summary  Summary
	now      time.Duration // of the latest event

	leaders  map[string]string // the latest, by group
	deposed  string            // see Deposed
	position uint64            // the highest in any view
	changing time.Duration     // until when a new leader is due to a requested change

	writes      writes
	active      map[int]bool // the faults that are in force
	faulted     bool         // there has been one
	ackedAtHeal int          // writes until the latest heal
	// restarted is when a fault that stopped all nodes was healed, until the next write or fault.
	restarted time.Duration
	absences  []*absence // of the faults that are in force
	returns   []*comeback

	replaced, outlasted []int // see [Outcome]

	tries       Tries  // at a known leader
	blindMisses []Miss // at nodes that may have led
}

// A node is what is known about one node.
type node struct {
	view    history.View // the latest that it responded with
	logged  int64        // the size of its log at the latest view
	down    bool         // a fault has ended its process
	deposed bool         // it was the leader, and may not know that it has been replaced
	acking  bool         // its latest write has succeeded
	// How often it has been absent, and whether writes have continued without it.
	absent      int
	dispensable bool
	spared      bool      // like dispensable, but writes may have stalled at first
	comeback    *comeback // its latest; nil while it is absent
}

// rank is lowest for the node that is most likely to be a hidden leader.
func (n *node) rank() int {
	const cleared = 3 // a node that was not needed is tried again only after several rounds
	if n.dispensable {
		return n.absent + cleared
	}
	return n.absent
}

// NewTracker returns a tracker for the run of a test.
func NewTracker(test history.Test) *Tracker {
	t := &Tracker{test: test, nodes: make(map[string]*node), leaders: make(map[string]string), active: make(map[int]bool)}
	for i := range test.Nodes + test.Spares {
		t.names = append(t.names, fmt.Sprint("n", i+1))
	}
	t.members, t.replicas = t.names[:test.Nodes], Replicas(test)
	return t
}

func (t *Tracker) node(name string) *node {
	if t.nodes[name] == nil {
		t.nodes[name] = new(node)
	}
	return t.nodes[name]
}

// Replicas returns the nodes that faults may hit, that hold data, and that share their role with
// another.
func Replicas(test history.Test) (nodes []string) {
	for i := range test.Nodes {
		name := fmt.Sprint("n", i+1)
		alone := test.Nodes == 1 || lists.Count(test.Roles, func(role string) bool { return role == test.Role(name) }) == 1
		if !alone && !test.IsExempt(name) && !test.IsWitness(name) {
			nodes = append(nodes, name)
		}
	}
	return nodes
}

// Summary sums up the run so far.
func (t *Tracker) Summary() Summary {
	s, replicas := t.summary, t.replicas
	if !t.faulted {
		s.Writers = t.writers()
	}
	needed := func(name string) bool { return !t.node(name).dispensable }
	s.Leaderless = !s.FailedOver() && len(replicas) > 0 && !slices.ContainsFunc(replicas, needed)
	return s
}

// writers returns who accepts writes, as far as the run has shown before its first fault.
func (t *Tracker) writers() Writers {
	switch leaders := t.leading(); {
	case !t.summary.HasLeader:
		return t.writes.writers()
	case len(leaders) == 1:
		return OneWriter
	}
	return ShardWriters
}

// Aim returns the node whose loss is most likely to cause a failover, for a store whose views name
// no leader. That is the only one that acknowledges writes, or else the one that faults have
// spared the most. It returns "" if views name a leader, or if there have been none.
func (t *Tracker) Aim() string {
	replicas := t.replicas
	viewed := slices.ContainsFunc(t.names, func(name string) bool { return t.node(name).view.State != "" })
	if t.summary.HasLeader || !viewed || len(replicas) == 0 {
		return ""
	}
	if only := t.writes.soleWriter(); slices.Contains(replicas, only) {
		return only
	}
	first := history.Rand(t.test.Seed, "replication/aim").IntN(len(replicas))
	return slices.MinFunc(slices.Concat(replicas[first:], replicas[:first]), func(a, b string) int {
		return t.node(a).rank() - t.node(b).rank()
	})
}

// Deposed returns the leader that a fault has taken last, or "". If views name no leader, that is
// the last node that a fault has taken alone.
func (t *Tracker) Deposed() string { return t.deposed }

// Writes returns how many writes have been acknowledged so far.
func (t *Tracker) Writes() int { return t.writes.acked }

// Acknowledged returns how many of the latest writes a node has acknowledged.
func (t *Tracker) Acknowledged(name string) int {
	return lists.Count(t.writes.recent, func(other string) bool { return other == name })
}

package replication

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// Tries counts the faults of a run that have tested its failover.
//
// Views or a sole writer show which node leads. Without either, a stall of writes is too weak a
// sign of a failover, since a slow follower causes one too. Such a run counts only if it has taken
// each node away, and so must have hit the leader. The same test then counts on any other build,
// whichever node leads there.
type Tries struct {
	// Worked counts the times that the other nodes took over. Without a known leader, it is 1 if
	// writes have continued without each node in turn.
	Worked int
	// Missed lists the absences in which a failover was due, and did not come.
	Missed []Miss
}

// A Miss is an absence in which the other nodes did not take over.
type Miss struct {
	Nodes  []string
	Lasted time.Duration
}

// NoFailoverAdvice says what to do about a store whose nodes never took over from another.
const NoFailoverAdvice = "If the store has a fixed primary, add `" + history.FixedPrimaryLine + "` to its system file. " +
	"If its failover takes longer, raise `recovery`."

// TriesOf returns the tries of a recorded run.
func TriesOf(run *history.Run) Tries {
	if len(Replicas(run.Test)) == 0 {
		return Tries{}
	}
	return track(run).Tries()
}

// Tries returns those of the run so far.
func (t *Tracker) Tries() Tries {
	all := func(holds func(*node) bool) bool {
		return !slices.ContainsFunc(t.replicas, func(name string) bool { return !holds(t.node(name)) })
	}
	switch {
	case t.summary.HasLeader || t.tries.Worked > 0:
	case len(t.blindMisses) > 0 && all(func(n *node) bool { return n.absent > 0 }):
		return Tries{Missed: slices.Concat(t.tries.Missed, t.blindMisses)}
	case len(t.tries.Missed) == 0 && all(func(n *node) bool { return n.spared }):
		return Tries{Worked: 1}
	}
	return t.tries
}

// countTry counts an absence that is being healed, given when the heal has begun.
func (t *Tracker) countTry(a *absence, healing time.Duration) {
	served := a.servedBefore(healing) && !a.restarts
	if served && !t.Awaits(a.fault) {
		for _, name := range a.nodes {
			t.node(name).spared = true
		}
	}
	switch miss := (Miss{a.nodes, healing - a.began}); {
	case a.writer != "" && served:
		t.tries.Worked++
	case miss.Lasted <= cmp.Or(time.Duration(t.test.Recovery), Patience) || !t.owesFailover(a):
	case t.summary.HasLeader && t.Awaits(a.fault), a.writer != "":
		t.tries.Missed = append(t.tries.Missed, miss)
	case !t.summary.HasLeader && !served && a.asked > 0:
		t.blindMisses = append(t.blindMisses, miss)
	}
}

// owesFailover reports whether the other nodes should be able to take over during an absence. The
// cluster must have been healthy, and they must be a majority, at least with other roles' help.
func (t *Tracker) owesFailover(a *absence) bool {
	if !a.healthy || !a.alone || len(t.members) < 3 || !t.test.Design.OwesFailover(t.summary.HasLeader) {
		return false
	}
	return !slices.ContainsFunc(a.nodes, func(name string) bool {
		alike := func(other string) bool { return t.test.Role(other) == t.test.Role(name) }
		return 2*lists.Count(a.nodes, alike) >= lists.Count(t.members, alike) && (len(a.nodes) > 1 || !t.summary.HasLeader)
	})
}

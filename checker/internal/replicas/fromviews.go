package replicas

import (
	"fmt"
	"time"

	"rift/checker/internal/words"
	"rift/harness/history"
)

// viewSkew is how much older than its time a view may be. A poll waits for its slowest node.
const viewSkew = 500 * time.Millisecond

// A reign is a leader and its term.
type reign struct {
	leader string
	term   uint64
}

func leads(v history.View) bool { return v.State == "leader" }

// fromViews returns the transitions that the sorted views of one group show, if their terms are
// those of elections.
func fromViews(views []history.View) (trace []Transition) {
	// A node may read its leader and its term at different moments, so one view proves nothing.
	sightings := make(map[reign]int)
	for _, v := range views {
		sightings[reignOf(v)]++
	}
	highest := make(map[string]history.View) // the first with a process's highest term
	for _, v := range views {
		t := Transition{Node: v.Node, Event: termEvent, Term: v.Term, unsynced: true, time: v.Time}
		switch before := highest[v.Node]; {
		case v.Started:
			delete(highest, v.Node)
			trace = append(trace, Transition{Node: v.Node, Event: startEvent, Existing: !v.Wiped, seen: "a restart"})
			continue
		case v.Term == 0, v.Term < before.Term && v.Time-before.Time < viewSkew:
			continue
		case v.Term > before.Term:
			highest[v.Node] = v
		}
		t.seen = fmt.Sprintf("%s reported term %d %s.", v.Node, v.Term, words.At(v.Time))
		if leads(v) && sightings[reignOf(v)] > 1 {
			t.seen, t.unsynced = fmt.Sprintf("%s reported that it was the leader in term %d %s.", v.Node, v.Term, words.At(v.Time)), false
			trace = append(trace, t, t.asElection())
		} else {
			trace = append(trace, t)
		}
	}
	return trace
}

// reignOf returns the leader that a view names, with the view's term.
func reignOf(v history.View) reign {
	if leads(v) {
		return reign{v.Node, v.Term}
	}
	return reign{v.Leader, v.Term}
}

// hasOneLeader reports whether at most one node claimed to lead in its last view before a time, or
// else in its first. Otherwise the nodes form several groups.
func hasOneLeader(views []history.View, before time.Duration) bool {
	last := make(map[string]bool)
	for _, v := range views {
		if _, seen := last[v.Node]; !seen || v.Time < before {
			last[v.Node] = leads(v)
		}
	}
	leaders := 0
	for _, leading := range last {
		if leading {
			leaders++
		}
	}
	return leaders <= 1
}

// termsAreElections reports whether the terms in some views behave like those of elections. A
// system file's term may just as well count changes of members, restarts or entries. The test must
// tolerate the violations that it is meant to let through.
func termsAreElections(views []history.View) bool {
	var current reign
	var changes, rises, reelections, following, agreeing int
	latest := make(map[string]history.View)
	settled := make(map[string]uint64) // the last term in which each node has known a leader
	first := make(map[uint64]string)   // the first leader of each term
	for _, v := range views {
		before, leader := latest[v.Node], latest[v.Leader]
		switch latest[v.Node] = v; {
		case v.Term == 0:
			continue
		case !leads(v):
			if leads(leader) && v.Leader != v.Node && v.Time-leader.Time < viewSkew {
				if following++; v.Term == leader.Term {
					agreeing++
				}
			}
		case leads(before) && v.Term != before.Term:
			if before.Term > 0 && first[before.Term] != v.Node { // it had taken over with its predecessor's term
				return false
			}
			reelections++ // between two polls
			current = reignOf(v)
		case v.Term < current.term && leads(latest[current.leader]): // it has yet to learn of its successor
		case !leads(before) && reignOf(v) != current:
			if current.term > 0 {
				changes++
			}
			// Two winners of one election have both raised their own terms.
			if current.term > 0 && (v.Term > current.term || settled[v.Node] > 0 && v.Term > settled[v.Node]) {
				rises++
			}
			current = reignOf(v)
		}
		if reignOf(v).leader != "" {
			settled[v.Node] = v.Term
		}
		if leads(v) && first[v.Term] == "" {
			first[v.Term] = v.Node
		}
	}
	// Most new leaders have a higher term, and nearly all followers have that of their leader.
	return rises > 0 && 4*rises >= 3*changes && reelections <= rises && 10*agreeing >= 9*following
}

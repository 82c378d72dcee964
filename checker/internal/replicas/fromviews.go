package replicas

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"rift/checker/internal/words"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// viewSkew is how much older than its time a view may be. A poll waits for its slowest node.
const viewSkew = 500 * time.Millisecond

// A reign is a leader and its term.
type reign struct {
	leader string
	term   uint64
}

func leads(v history.View) bool { return v.State == "leader" }

// electionTerms is what the rules assume about views. A system file's term may just as well be that
// of the last applied entry, or count changes of members, restarts or entries.
var electionTerms = assumption{
	"The terms in the nodes' views are those of the elections in one group, and a leader has stored its term.",
	func(i *history.Invariants) { i.Terms = history.ElectionTerms },
}

// fromViews returns a source for the views of each role before a time.
func fromViews(r *history.Run, until time.Duration) (sources []source) {
	byRole := make(map[string][]history.View)
	for _, v := range slices.SortedStableFunc(slices.Values(r.Views), func(a, b history.View) int { return cmp.Compare(a.Time, b.Time) }) {
		if v.Time < until && (!v.Internal || v.Group != "") {
			byRole[r.Test.Role(v.Node)] = append(byRole[r.Test.Role(v.Node)], v)
		}
	}
	for _, role := range slices.Sorted(maps.Keys(byRole)) {
		switch views := byRole[role]; r.Test.Invariants.Terms {
		case history.OtherTerms:
		case history.ElectionTerms:
			sources = append(sources, source{group: role, proven: viewedTransitions(views)})
		default:
			trace := viewedTransitions(views)
			sources = append(sources, source{role, provenElections(r, views, trace), trace, electionTerms})
		}
	}
	return sources
}

// provenElections returns the elections in a trace of views that count although the system file has
// not declared what its terms are. If some term has two leaders, only proven rivals count.
func provenElections(r *history.Run, views []history.View, trace []Transition) []Transition {
	if !hasOneLeader(views, firstFault(r)) {
		return nil
	}
	elections := lists.Filter(trace, Transition.isElection)
	if replay(elections).broken.Total() == 0 {
		return elections
	}
	rivals := provenRivals(r, views)
	return lists.Filter(elections, func(t Transition) bool { return slices.Contains(rivals, reign{t.Node, t.Term}) })
}

// viewedTransitions returns the transitions that the sorted views of one group show, if their terms
// are those of elections.
func viewedTransitions(views []history.View) (trace []Transition) {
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

// Package sets checks grow-only sets.
package sets

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"rift/checker/internal/breach"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Set checks a grow-only set: "add" inserts its value, and "list" returns all elements. As in
// Jepsen's set checker, only the end matters: an element that was acknowledged or read must be in
// every node's last read. Earlier reads may miss it; SetFull checks those too. No read may return
// an element that was never added, or return one twice. The verdict is unknown if a node was not
// read after the last acknowledgement, unless AnyNode is set.
type Set struct {
	// AnyNode accepts a history in which some nodes, such as followers or retired nodes, have no
	// final read. Runs set it, since FinalReads knows which nodes must have one.
	AnyNode bool
}

// The kinds of a set's anomalies.
const (
	// established, but missing from a read and all later ones
	setLost       = "lost"
	setLostOnNode = "lost-on-node" // the same on one node, while another still has it
	setStale      = "stale"        // established, missing from a read, but in a later one
	setUnexpected = "unexpected"   // read, although it was never added or its add failed
	setDuplicated = "duplicated"   // returned twice by one read
)

var setRules = map[string]string{
	setLost:       "Once an element has been acknowledged or read, it stays in the set.",
	setLostOnNode: "An element that stays in the set appears in every node's final read.",
	setStale:      "A read on any node includes every element that was acknowledged or read before it began.",
	setUnexpected: "A read returns only elements that were added.",
	setDuplicated: "A read returns each element once.",
}

// setBreaks has the guarantees that each kind of anomaly breaks.
var setBreaks = map[string][]history.Guarantee{
	setLost: breach.Writes, setLostOnNode: breach.WritesAndReplicas, setStale: breach.Reads, setUnexpected: breach.Results, setDuplicated: breach.Results,
}

// Check implements Checker.
func (c Set) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "set", Category: verdict.Data, Method: "compares each node's final read with all adds"}
	s, err := readSet(h)
	if err != nil {
		return breach.Unreadable(r, err)
	}
	s.eachNode = true
	s.compare()
	r.Counts, r.Table = s.counts(), s.table()
	for _, kind := range []string{setLost, setLostOnNode, setUnexpected, setDuplicated} {
		r.Anomalies = append(r.Anomalies, s.anomalies(kind)...)
	}
	silent, which := s.silent(), "every node"
	listed := slices.DeleteFunc(slices.Clone(s.nodes), func(node string) bool { return slices.Contains(silent, node) })
	if c.AnyNode && len(listed) > 0 && len(silent) > 0 {
		silent, which = nil, "every serving node"
	}
	switch {
	case len(r.Anomalies) > 0:
		r.Verdict, r.Summary = verdict.Invalid, r.Anomalies[0].Summary
	case r.Counts["acknowledged"] == 0:
		r.Summary = "No add was acknowledged, so nothing was tested."
	case len(s.listings) == 0:
		r.Summary = "The set was never read, so the acknowledged elements could not be checked."
	case len(silent) > 0 && len(s.nodes) == 0:
		r.Summary = "The set was not read after the last acknowledged add, so elements may have been lost."
	case len(silent) > 0:
		r.Summary = fmt.Sprintf("The set was not read on %s after the last acknowledged add, so elements may have been lost there.", strings.Join(silent, ", "))
	default:
		r.Verdict = verdict.Valid
		where := "in the final read"
		if len(s.nodes) > 0 {
			where = fmt.Sprintf("on %s (%s)", which, strings.Join(listed, ", "))
		}
		r.Summary = fmt.Sprintf("%s %s, and there are no unexpected ones.", words.All(r.Counts["acknowledged"], "acknowledged element", "is", "are"), where)
	}
	return r
}

// Acknowledged summarizes the acknowledged elements of all sets in a history.
type Acknowledged struct {
	Operations, Sets, Elements int
	Unread                     int // sets not read after the last acknowledgement
	Lost                       *breach.List
}

// FindLost finds acknowledged elements that are missing at the end, on all nodes or on one. If
// eachNode is set, all nodes had caught up before their last reads, so a single miss proves a loss
// on that node.
func FindLost(h history.History, eachNode bool) (a Acknowledged, err error) {
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return a, err
	}
	a.Lost = breach.New(breach.Guarantee{Kind: setLost, Breaks: setBreaks[setLost], Rule: setRules[setLost]}, breach.Guarantee{Kind: setLostOnNode, Breaks: setBreaks[setLostOnNode], Rule: setRules[setLostOnNode]})
	sets, lastAck := v.Objects(all), v.LastAck(all, "add")
	a.Operations, a.Sets = len(all), len(sets)
	for _, o := range sets {
		s, err := gatherSet(v, o.Spans, lastAck)
		if err != nil {
			return a, err
		}
		s.ackedOnly, s.eachNode = true, eachNode
		s.compare()
		a.Elements += s.counts()["acknowledged"]
		if len(s.listings) == 0 || len(s.silent()) == len(s.nodes) && len(s.nodes) > 0 {
			a.Unread++
		}
		s.addTo(a.Lost, o.Key, setLost, setLostOnNode)
	}
	return a, nil
}

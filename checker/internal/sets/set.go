// Package sets judges sets that only grow, which clients add to and list.
package sets

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Set checks a set that only grows: "add" puts its value in, "list" answers all elements. What
// counts is how things end, as in Jepsen's set checker: an element whose add was acknowledged, or
// that a list has shown, is in the list that each node began last. Earlier lists may miss it;
// SetFull judges them as well. No list may show an element that nobody was adding, or one twice.
// Nothing is proven for a node that did not list after the last acknowledgement; see AnyNode.
type Set struct {
	// AnyNode accepts a history in which some nodes never listed the set at the end, as followers
	// and retired nodes do not. It is for runs, whose checker of final reads knows which nodes
	// must.
	AnyNode bool
}

// The kinds of a set's anomalies.
const (
	// established, and missing from a list, and no list that began later shows it
	setLost       = "lost"
	setLostOnNode = "lost-on-node" // the same of one node's lists, while another node still has it
	setStale      = "stale"        // established, and missing from a list, but there again later
	setUnexpected = "unexpected"   // listed, although nobody added it, or its add certainly failed
	setDuplicated = "duplicated"   // listed twice
)

var setRules = map[string]string{
	setLost:       "An element whose add was acknowledged, or that was listed, is in the set for ever.",
	setLostOnNode: "An element that stays in the set is in the last list of every node.",
	setStale:      "A list shows every element that was established before the list began, on every node.",
	setUnexpected: "A list shows only elements that were added.",
	setDuplicated: "A list shows each element once.",
}

// Check implements Checker.
func (c Set) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "set", Method: "the last list of each node against every add"}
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
		silent, which = nil, "each node that serves"
	}
	switch {
	case len(r.Anomalies) > 0:
		r.Verdict, r.Summary = verdict.Invalid, r.Anomalies[0].Summary
	case r.Counts["acknowledged"] == 0:
		r.Summary = "No add was acknowledged, so nothing was put to the test."
	case len(s.listings) == 0:
		r.Summary = "The set was never listed, so nobody knows whether the acknowledged elements are there."
	case len(silent) > 0:
		r.Summary = fmt.Sprintf("%s never listed the set after the last acknowledged add, so nothing is proven for it.", strings.Join(silent, ", "))
	default:
		r.Verdict = verdict.Valid
		where := "the last list"
		if len(s.nodes) > 0 {
			where = fmt.Sprintf("the last list of %s (%s)", which, strings.Join(listed, ", "))
		}
		r.Summary = fmt.Sprintf("%s acknowledged and is in %s, and nothing is there that was not added.", each(r.Counts["acknowledged"]), where)
	}
	return r
}

func each(n int) string {
	if n == 1 {
		return "1 element was"
	}
	return "Each of " + words.Count(n, "element") + " was"
}

// Package replicas checks the internals of a cluster: the states that nodes report, and the state
// transitions that they log.
package replicas

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Convergence checks that replicas agree:
//
//   - Nodes that report the same revision have the same state hash.
//   - Once all faults are healed and writes have stopped, all nodes reach the same revision. A
//     lagging node may make no progress for up to history.CatchUpTime.
//   - The final reads of all nodes return the same elements, apart from indeterminate adds.
//
// If nodes report no hash, only revisions and reads are compared. It takes O(n) time for n views
// and operations.
type Convergence struct {
	Views  []history.View
	Phases []history.Phase
}

const (
	diverged      = "diverged"
	leftBehind    = "left-behind"
	divergedLists = "diverged-lists"
)

// Check implements Checker.
func (c Convergence) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "convergence", Category: verdict.Replicas, Method: "state hashes at equal revisions, revisions at the end, and final lists"}
	b := breach.New(
		breach.Guarantee{Kind: diverged, Breaks: breach.Checked, Rule: "Replicas that have applied the same changes have the same state."},
		breach.Guarantee{Kind: leftBehind, Breaks: breach.Checked, Rule: "Once faults are healed and writes have stopped, every replica catches up."},
		breach.Guarantee{Kind: divergedLists, Breaks: breach.Checked, Rule: "Once all faults are healed, all replicas return the same elements."},
	)
	compared, members := c.hashes(b), c.members(b)
	c.stalls(b)
	lists, err := c.lists(h, b)
	if err != nil {
		return breach.Unreadable(r, err)
	}
	behind := c.behind()
	r.Counts = map[string]int{"views": len(c.Views), "revisions_compared": compared, "lists_compared": lists, "members_compared": members}
	for rule, n := range map[string]int{diverged: compared + c.indexesCompared(), leftBehind: members, divergedLists: lists} {
		r.Exercised.Count(verdict.Feature{Kind: verdict.Rule, Name: rule}, verdict.Tries{Tried: n, Worked: n})
	}
	switch {
	case b.Settle(&r):
	case compared == 0 && lists == 0 && members == 0:
		r.Summary = "No two nodes reported their state at the same revision or completed a final read, so convergence was not tested."
	case behind != "":
		r.Summary = behind
	default:
		r.Verdict = verdict.Valid
		switch r.Summary = fmt.Sprintf("The replicas converged: their state hashes matched at %s, and none lagged at the end.", words.Count(compared, "revision")); {
		case compared == 0 && members > 0:
			r.Summary = fmt.Sprintf("All %d nodes ended at the same revision; no two reported a state hash for one revision.", members)
		case compared == 0:
			r.Summary = fmt.Sprintf("All nodes returned the same elements at the end (%s compared).", words.Count(lists, "read"))
		}
	}
	return r
}

// hashes compares the nodes at every revision that two of them reported, and counts those
// revisions.
func (c Convergence) hashes(b *breach.List) (compared int) {
	// revision -> hash -> one view of each node
	states := make(map[uint64]map[string][]history.View)
	for _, v := range c.Views {
		if v.StateHash == "" || v.State == history.Unreachable || v.Internal {
			continue
		}
		if states[v.Revision] == nil {
			states[v.Revision] = make(map[string][]history.View)
		}
		same := states[v.Revision][v.StateHash]
		if !slices.ContainsFunc(same, func(o history.View) bool { return o.Node == v.Node }) {
			states[v.Revision][v.StateHash] = append(same, v)
		}
	}
	for _, revision := range slices.Sorted(maps.Keys(states)) {
		hashes := states[revision]
		if len(hashes) > 1 {
			b.Merge(diverged, 1, func() verdict.Anomaly { return divergence(revision, hashes) })
		}
		for _, views := range hashes {
			if len(views) > 1 || len(hashes) > 1 {
				compared++
				break
			}
		}
	}
	return compared
}

// divergence describes the different states at a revision, and blames the smallest group.
func divergence(revision uint64, hashes map[string][]history.View) verdict.Anomaly {
	groups := slices.Collect(maps.Values(hashes))
	slices.SortFunc(groups, func(a, b []history.View) int {
		if len(a) != len(b) {
			return len(b) - len(a)
		}
		return strings.Compare(a[0].Node+a[0].StateHash, b[0].Node+b[0].StateHash)
	})
	var who []string
	var steps []string
	var seen []time.Duration // each state first
	for _, g := range groups {
		var nodes []string
		for _, v := range g {
			nodes = append(nodes, v.Node)
			steps = append(steps, fmt.Sprintf("%s reported state hash %s for revision %d %s.", v.Node, v.StateHash, revision, words.At(v.Time)))
		}
		slices.Sort(nodes)
		seen = append(seen, g[0].Time)
		who = append(who, strings.Join(nodes, ", "))
	}
	return verdict.Anomaly{
		Kind: diverged, Node: groups[len(groups)-1][0].Node, Steps: steps, Time: slices.Max(seen),
		Summary: fmt.Sprintf("The replicas diverged: at revision %d they have %d different states (%s).", revision, len(groups), strings.Join(who, " | ")),
	}
}

// behind describes a node that had not reached the last revision when it was last polled, or that
// did not report at the end. It returns "" if there is none.
func (c Convergence) behind() string {
	final := history.Phase{}
	for _, p := range c.Phases {
		if p.Name == history.FinalPhase || p.Name == history.QuiescePhase && final.Name == "" {
			final = p
		}
	}
	last, asked := make(map[string]history.View), make(map[string]bool)
	newest := uint64(0)
	for _, v := range c.Views {
		asked[v.Node] = v.Counts()
		if v.Time >= final.Start && v.State != history.Unreachable && !v.Internal {
			last[v.Node] = v
			newest = max(newest, v.Revision)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(asked)) {
		switch v, ok := last[node]; {
		case !asked[node]: // it was a member only for a while
		case !ok:
			return fmt.Sprintf("%s did not report its state after the faults were healed, so it may not have converged.", node)
		case v.Revision < newest:
			return fmt.Sprintf("%s may not have caught up: it was at revision %d when last polled %s, while others were at %d.",
				node, v.Revision, words.At(v.Time), newest)
		}
	}
	return ""
}

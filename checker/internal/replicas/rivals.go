package replicas

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// A claim is a series of views in which one process has reported that it leads one term.
type claim struct {
	reign
	from, to time.Duration
	before   history.View // the process's last view before it
	// elected says that the term behaves like that of an election. The node has raised it in order
	// to take over, and has kept it for as long as it led.
	elected bool
}

// provenRivals returns two reigns of one term that prove a double election, even if nothing says
// that the terms in the sorted views are those of elections. It returns nil if there are none.
//
// Two nodes that claim the same term are not enough. They may lead different groups, or show the
// term of their last applied entry, or an outdated leader beside a newer term. But in all those
// designs a node needs some other node in order to become the leader. So one of the rivals must
// have raised its term and taken over while no other node could reach it.
func provenRivals(r *history.Run, views []history.View) []reign {
	claims := lists.Filter(claimsIn(views), func(c *claim) bool { return c.elected })
	for _, usurper := range claims {
		for _, other := range claims {
			atOnce := min(usurper.to, other.to)-max(usurper.from, other.from) >= viewSkew
			if other.term == usurper.term && other.leader != usurper.leader && atOnce &&
				isolated(r, usurper.leader, usurper.before.Time, usurper.from) {
				return []reign{usurper.reign, other.reign}
			}
		}
	}
	return nil
}

// claimsIn returns the claims in some sorted views.
func claimsIn(views []history.View) (all []*claim) {
	last := make(map[string]history.View) // of each running process
	current := make(map[string]*claim)
	settled := make(map[string]uint64) // the last term in which each node has known a leader
	for _, v := range views {
		if v.Started {
			delete(last, v.Node)
			delete(current, v.Node)
		}
		if v.State == history.Unreachable {
			continue
		}
		switch c := current[v.Node]; {
		case !leads(v):
			delete(current, v.Node)
		case c != nil && c.term == v.Term:
			c.to = v.Time
		default:
			if c != nil {
				c.elected = false
			}
			before := last[v.Node]
			raised := c == nil && before.Term > 0 && settled[v.Node] > 0 && v.Term > settled[v.Node]
			current[v.Node] = &claim{reignOf(v), v.Time, v.Time, before, raised}
			all = append(all, current[v.Node])
		}
		if last[v.Node] = v; reignOf(v).leader != "" {
			settled[v.Node] = max(settled[v.Node], v.Term)
		}
	}
	return all
}

// isolated reports whether one partition has kept all other nodes from reaching a node throughout
// some time.
func isolated(r *history.Run, node string, from, to time.Duration) bool {
	var others []string
	for _, v := range r.Views {
		if v.Node != node && v.State != history.NoMember {
			others = lists.AddOnce(others, v.Node)
		}
	}
	return slices.ContainsFunc(r.Evidence, func(e history.Evidence) bool {
		if e.Step != history.StepInject || !e.Proven || !e.Has(history.EffectCut) || e.Time+e.Took > from {
			return false
		}
		changed := slices.ContainsFunc(r.Evidence, func(later history.Evidence) bool {
			return later.Fault == e.Fault && later.Time > e.Time && later.Time < to
		})
		return !changed && !slices.ContainsFunc(others, func(other string) bool { return !slices.Contains(e.Links, [2]string{other, node}) })
	})
}

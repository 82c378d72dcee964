package fault

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
)

// Coverage counts the states of the system in which each kind of fault was injected.
type Coverage struct {
	States []string
	Rows   []CoverageRow
}

// CoverageRow holds the counts for one kind of fault.
type CoverageRow struct {
	Kind string
	In   int   // number of faults injected
	Met  []int // how many of them coincided with each state
}

// states lists the states of the system that matter for faults. An election, a snapshot or a
// membership change counts if it was first seen while the fault was active. Nodes are polled five
// times a second, so shorter events may be missed.
var states = []struct {
	name string
	met  func(c *circumstances, f Fault) bool
}{
	{"hit the leader", func(c *circumstances, f Fault) bool { return c.hitA("leader", f) }},
	{"hit a follower", func(c *circumstances, f Fault) bool { return c.hitA("follower", f) }},
	{"during an election", func(c *circumstances, f Fault) bool { return c.during(c.elections, f) }},
	{"during a snapshot", func(c *circumstances, f Fault) bool { return c.during(c.snapshots, f) || f.Kind == "kill-snapshot" }},
	{"during a membership change", func(c *circumstances, f Fault) bool { return c.during(c.changes, f) || f.Kind == "membership" }},
	{"with another fault", func(c *circumstances, f Fault) bool {
		return slices.ContainsFunc(c.faults, func(o Fault) bool { return o.ID != f.ID && o.Start < f.End && f.Start < o.End })
	}},
}

// circumstances holds what is needed to tell the system's state during a fault.
type circumstances struct {
	views                         map[string][]history.View
	elections, snapshots, changes []time.Duration // when they were first seen
	faults                        []Fault         // those that were injected
}

// Cover counts the states that the faults coincided with. It returns nil if the nodes were never
// polled.
func Cover(run *history.Run, faults []Fault) *Coverage {
	if len(run.Views) == 0 {
		return nil
	}
	c := newCircumstances(run.Views)
	for _, f := range faults {
		if f.Injected() {
			c.faults = append(c.faults, f)
		}
	}
	all := &Coverage{}
	for _, s := range states {
		all.States = append(all.States, s.name)
	}
	for _, f := range c.faults {
		at := slices.IndexFunc(all.Rows, func(r CoverageRow) bool { return r.Kind == f.Kind })
		if at < 0 {
			at = len(all.Rows)
			all.Rows = append(all.Rows, CoverageRow{Kind: f.Kind, Met: make([]int, len(states))})
		}
		all.Rows[at].In++
		for i, s := range states {
			if s.met(c, f) {
				all.Rows[at].Met[i]++
			}
		}
	}
	slices.SortFunc(all.Rows, func(a, b CoverageRow) int { return cmp.Compare(a.Kind, b.Kind) })
	return all
}

func newCircumstances(views []history.View) *circumstances {
	c := &circumstances{views: make(map[string][]history.View)}
	for _, v := range views {
		list := c.views[v.Node]
		c.views[v.Node] = append(list, v)
		last, ok := lastResponse(list)
		if v.State == "candidate" {
			c.elections = append(c.elections, v.Time)
		}
		if !ok || v.State == history.Unreachable || v.State == history.NoMember {
			continue
		}
		if v.Term > last.Term {
			c.elections = append(c.elections, v.Time)
		}
		if v.Snapshot > last.Snapshot {
			c.snapshots = append(c.snapshots, v.Time)
		}
		if len(v.Voters) > 0 && len(last.Voters) > 0 && !sameMembers(v.Voters, last.Voters) {
			c.changes = append(c.changes, v.Time)
		}
	}
	return c
}

// lastResponse returns the last view in which the node responded.
func lastResponse(views []history.View) (history.View, bool) {
	for i := len(views) - 1; i >= 0; i-- {
		if views[i].State != history.Unreachable && views[i].State != history.NoMember {
			return views[i], true
		}
	}
	return history.View{}, false
}

func sameMembers(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// hitA reports whether the fault hit a node that was in the given state.
func (c *circumstances) hitA(state string, f Fault) bool {
	return slices.ContainsFunc(f.Nodes, func(node string) bool {
		views := c.views[node]
		for i := len(views) - 1; i >= 0; i-- {
			if views[i].Time <= f.Start {
				return views[i].State == state
			}
		}
		return false
	})
}

// during reports whether any of the events was first seen while the fault was active.
func (c *circumstances) during(seen []time.Duration, f Fault) bool {
	return slices.ContainsFunc(seen, func(at time.Duration) bool { return f.Start <= at && at <= f.End })
}

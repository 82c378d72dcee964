package reports

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
)

// coverage counts in which states of the system faults of each kind were put in.
type coverage struct {
	States []string
	Rows   []covered
}

// covered is the row of one kind of fault.
type covered struct {
	Kind string
	In   int   // how many faults were put in
	Met  []int // how many of them met each state
}

// states lists the states of the system that matter for faults. An election, a snapshot or a change
// of members counts if it was first seen while the fault was on. Nodes are asked five times a
// second, so shorter events may be missed.
var states = []struct {
	name string
	met  func(c *circumstances, f fault) bool
}{
	{"hit the leader", func(c *circumstances, f fault) bool { return c.hitA("leader", f) }},
	{"hit a follower", func(c *circumstances, f fault) bool { return c.hitA("follower", f) }},
	{"during an election", func(c *circumstances, f fault) bool { return c.during(c.elections, f) }},
	{"during a snapshot", func(c *circumstances, f fault) bool { return c.during(c.snapshots, f) || f.Kind == "kill-snapshot" }},
	{"during a change of members", func(c *circumstances, f fault) bool { return c.during(c.changes, f) || f.Kind == "membership" }},
	{"with another fault", func(c *circumstances, f fault) bool {
		return slices.ContainsFunc(c.faults, func(o fault) bool { return o.ID != f.ID && o.Start < f.End && f.Start < o.End })
	}},
}

// circumstances answers in which state the system was when a fault came.
type circumstances struct {
	views                         map[string][]history.View
	elections, snapshots, changes []time.Duration // when they were first seen
	faults                        []fault         // those that were put in
}

// cover counts which states the faults met. It returns nil if the nodes were never asked.
func cover(run *history.Run, faults []fault) *coverage {
	if len(run.Views) == 0 {
		return nil
	}
	c := newCircumstances(run.Views)
	for _, f := range faults {
		if f.State == faultProven || f.State == faultUnclear {
			c.faults = append(c.faults, f)
		}
	}
	all := &coverage{}
	for _, s := range states {
		all.States = append(all.States, s.name)
	}
	for _, f := range c.faults {
		at := slices.IndexFunc(all.Rows, func(r covered) bool { return r.Kind == f.Kind })
		if at < 0 {
			at = len(all.Rows)
			all.Rows = append(all.Rows, covered{Kind: f.Kind, Met: make([]int, len(states))})
		}
		all.Rows[at].In++
		for i, s := range states {
			if s.met(c, f) {
				all.Rows[at].Met[i]++
			}
		}
	}
	slices.SortFunc(all.Rows, func(a, b covered) int { return cmp.Compare(a.Kind, b.Kind) })
	return all
}

func newCircumstances(views []history.View) *circumstances {
	c := &circumstances{views: make(map[string][]history.View)}
	for _, v := range views {
		list := c.views[v.Node]
		c.views[v.Node] = append(list, v)
		last, ok := lastAnswer(list)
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

// lastAnswer returns the last view of a node that answered.
func lastAnswer(views []history.View) (history.View, bool) {
	for i := len(views) - 1; i >= 0; i-- {
		if views[i].State != history.Unreachable && views[i].State != history.NoMember {
			return views[i], true
		}
	}
	return history.View{}, false
}

func sameMembers(a, b []string) bool {
	a, b = slices.Clone(a), slices.Clone(b)
	slices.Sort(a)
	slices.Sort(b)
	return slices.Equal(a, b)
}

// hitA reports whether the fault hit a node that was in the given state.
func (c *circumstances) hitA(state string, f fault) bool {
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

// during reports whether any of the events was first seen while the fault was on.
func (c *circumstances) during(seen []time.Duration, f fault) bool {
	return slices.ContainsFunc(seen, func(at time.Duration) bool { return f.Start <= at && at <= f.End })
}

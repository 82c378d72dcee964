package blame

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/prose"
)

// A Cause is a group of violations whose suspects were in the same state, or several such groups
// merged into one.
type Cause struct {
	Name    string   // "Follower under no fault"
	Kinds   []string // kinds of anomaly, such as "stale-read"
	Keys    int      // number of affected keys; 0 if the violations have no keys
	Total   int      // number of violations
	Numbers []int    // numbers of the examples in Analysis.Anomalies, from 1, the clearest first
	States  []Cause  // the groups that were merged into this one

	complete bool // Total includes the violations that the checkers gave no example of
	mistake  mistake
	healthy  bool
	keys     map[string]bool
	shortest staleRead // among those that no checker explained
}

// Count returns the size of the group in keys or violations, or in examples if the total is
// unknown.
func (c Cause) Count() string {
	if !c.complete {
		return plural.Count(c.Total, "example")
	}
	if c.Keys > 0 {
		return plural.Count(c.Keys, "key")
	}
	return plural.Count(c.Total, "violation")
}

// State describes a group that was merged into another: "partitioned node (3 keys)".
func (c Cause) State() string {
	return fmt.Sprintf("%s (%s)", strings.ToLower(c.Name), c.Count())
}

// Line describes the group in one line: "Follower under no fault: 68 keys, such as in violation 1".
func (c Cause) Line() string {
	return fmt.Sprintf("%s: %s, such as in violation %d", c.Name, c.Count(), c.Numbers[0])
}

// Parts returns the groups that were merged into c, or c itself if there are none.
func (c Cause) Parts() []Cause {
	if len(c.States) > 0 {
		return c.States
	}
	return []Cause{c}
}

func (c *Cause) add(kind, key string) {
	c.Total++
	c.Kinds = lists.AddOnce(c.Kinds, kind)
	if key != "" {
		c.keys[key] = true
		c.Keys = len(c.keys)
	}
}

// include merges another group into c.
func (c *Cause) include(state Cause) {
	c.States = append(c.States, state)
	c.Numbers = append(c.Numbers, state.Numbers...)
	c.complete = state.complete
	c.Total += state.Total
	maps.Copy(c.keys, state.keys)
	c.Keys = len(c.keys)
	c.Kinds = lists.AddOnce(c.Kinds, state.Kinds...)
}

// grouping sorts violations into causes.
type grouping struct {
	*cluster
	ops    []history.Operation
	causes []*Cause
}

// group returns the group for a suspect, and creates it if needed.
func (g *grouping) group(s Suspect) *Cause {
	at := slices.IndexFunc(g.causes, func(c *Cause) bool { return c.Name == s.state && c.mistake == s.mistake })
	if at < 0 {
		at = len(g.causes)
		g.causes = append(g.causes, &Cause{
			Name: s.state, complete: g.reads != nil, mistake: s.mistake, healthy: s.healthy,
			keys: make(map[string]bool), shortest: staleRead{read: -1},
		})
	}
	return g.causes[at]
}

// addExample adds an anomaly that the report shows under the given number.
func (g *grouping) addExample(a checker.Anomaly, number int) Suspect {
	s := g.suspect(g.ops, a)
	c := g.group(s)
	c.add(a.Kind, a.Key)
	c.Numbers = append(c.Numbers, number)
	return s
}

// addStaleReads adds the stale reads that are not among the examples. For each group that has no
// example yet, it returns the group's shortest stale read as a new one.
func (g *grouping) addStaleReads(stale []staleRead, examples []checker.Anomaly) (added []checker.Anomaly) {
	known := make(map[int]bool)
	for _, a := range examples {
		for _, index := range a.Ops {
			known[index] = true
		}
	}
	for _, r := range stale {
		if known[g.ops[r.read].Index] {
			continue
		}
		kind := r.kind()
		s := Suspect{state: prose.Kind(kind)}
		if g.ops[r.read].Node != "" {
			s = g.writerOrReader(&g.ops[r.write], &g.ops[r.read], kind)
		}
		c := g.group(s)
		c.add(kind, g.ops[r.read].Key)
		if c.shortest.read < 0 || r.length(g.ops) < c.shortest.length(g.ops) {
			c.shortest = r
		}
	}
	for _, c := range g.causes {
		if len(c.Numbers) == 0 {
			added = append(added, c.shortest.anomaly(g.ops, examples[0].Rule))
			c.Numbers = []int{len(examples) + len(added)}
		}
	}
	return added
}

// list returns the groups in the order of Analysis.Causes.
func (g *grouping) list() []Cause {
	slices.SortStableFunc(g.causes, func(a, b *Cause) int {
		first := func(c *Cause) int { return min(slices.Min(c.Numbers), 2) }
		return cmp.Or(cmp.Compare(first(a), first(b)), cmp.Compare(b.Total, a.Total))
	})
	list := lists.Map(g.causes, func(c *Cause) Cause { return *c })
	return merge(merge(list, wrongResponse), earlyResponse)
}

// merge joins the groups for a mistake that healthy nodes make too, since a node's state then does
// not explain it. Groups with other kinds of anomaly stay separate.
func merge(list []Cause, m mistake) []Cause {
	var kinds []string // seen on healthy nodes
	for _, c := range list {
		if c.mistake == m && c.healthy {
			kinds = append(kinds, c.Kinds...)
		}
	}
	other := func(kind string) bool { return kind != unclassified && !slices.Contains(kinds, kind) }
	alike := func(c Cause) bool {
		return c.mistake == m && len(kinds) > 0 && (m == earlyResponse || !slices.ContainsFunc(c.Kinds, other))
	}
	all := Cause{mistake: m, keys: make(map[string]bool)}
	for _, c := range list {
		if alike(c) {
			all.include(c)
		}
	}
	if len(all.States) < 2 {
		return list
	}
	what := prose.Kind(all.Kinds[0])
	if m == earlyResponse {
		what = "Write visible too early"
	}
	all.Name = what + ", even on healthy nodes"
	at := slices.IndexFunc(list, alike)
	return slices.Insert(slices.DeleteFunc(list, alike), at, all)
}

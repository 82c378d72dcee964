package reports

import (
	"maps"
	"slices"
	"strings"
)

// unnamedKind is the kind of a violation of linearizability that has no better name. It comes along
// with the other kinds, and is no sign of another cause.
const unnamedKind = "nonlinearizable"

// merge joins the groups of a mistake that nodes also make without any fault, since their states
// then do not explain it. The groups remain as the states of the result. Those with another kind of
// violation stay apart.
func merge(list []cause, m mistake) []cause {
	var kinds []string // that need no fault
	for _, c := range list {
		if c.mistake == m && strings.HasSuffix(c.Name, withoutFault) {
			kinds = append(kinds, c.Kinds...)
		}
	}
	other := func(kind string) bool { return kind != unnamedKind && !slices.Contains(kinds, kind) }
	alike := func(c cause) bool {
		return c.mistake == m && len(kinds) > 0 && (m == earlyAnswer || !slices.ContainsFunc(c.Kinds, other))
	}
	all := cause{mistake: m, keys: make(map[string]bool)}
	for _, c := range list {
		if alike(c) {
			all.include(c)
		}
	}
	if len(all.States) < 2 {
		return list
	}
	what := kindName(all.Kinds[0])
	if m == earlyAnswer {
		what = "Write shown too early"
	}
	all.Name = what + ", on healthy nodes too"
	at := slices.IndexFunc(list, alike)
	return slices.Insert(slices.DeleteFunc(list, alike), at, all)
}

// include adds the violations of one state.
func (c *cause) include(state cause) {
	c.States = append(c.States, state)
	c.Numbers = append(c.Numbers, state.Numbers...)
	c.counted = state.counted
	c.Total += state.Total
	maps.Copy(c.keys, state.keys)
	c.Keys = len(c.keys)
	for _, kind := range state.Kinds {
		if !slices.Contains(c.Kinds, kind) {
			c.Kinds = append(c.Kinds, kind)
		}
	}
}

// parts returns the groups that were merged into c, or else c itself.
func (c cause) parts() []cause {
	if len(c.States) > 0 {
		return c.States
	}
	return []cause{c}
}

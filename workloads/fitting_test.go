package workloads

import (
	"slices"
	"testing"
)

// TestFittingIsChosenByFunctions has clients with few functions, and what they can be used for.
func TestFittingIsChosenByFunctions(t *testing.T) {
	for _, c := range []struct {
		functions []string
		first     string // empty: none fits
		others    []string
	}{
		{[]string{"read", "write"}, "register", []string{"durability", "causal"}},
		{[]string{"add", "list"}, "set", []string{"set-full", "prefix"}},
		{[]string{"txn"}, "list-append", []string{"rw-register", "write-skew"}},
		{[]string{"read"}, "", nil},
	} {
		var names []string
		for _, w := range Fitting(c.functions) {
			names = append(names, w.Name)
		}
		if c.first == "" && len(names) > 0 || c.first != "" && (len(names) == 0 || names[0] != c.first) {
			t.Errorf("%v: %v fit, want %q first", c.functions, names, c.first)
		}
		for _, name := range c.others {
			if !slices.Contains(names, name) {
				t.Errorf("%v: %s is missing in %v", c.functions, name, names)
			}
		}
	}
}

// TestOptionalFunctionsCanBeLeftOut draws each workload for a client that has only what it needs.
func TestOptionalFunctionsCanBeLeftOut(t *testing.T) {
	left := 0
	for _, w := range builtIn {
		p := params
		p.Without = w.Without(w.Needs)
		left += len(p.Without)
		used := make(map[string]bool)
		for _, op := range draw(w.Main(p), 3000, p.Concurrency) {
			used[op.F] = true
		}
		if w.Final != nil {
			for _, op := range draw(w.Final(p, []string{"k0"}, p.Concurrency), 100, p.Concurrency) {
				used[op.F] = true
			}
		}
		for f := range used {
			if !slices.Contains(w.Needs, f) {
				t.Errorf("%s: %s is drawn, and the client has only %v", w.Name, f, w.Needs)
			}
		}
	}
	if left == 0 {
		t.Error("no workload has optional functions")
	}
}

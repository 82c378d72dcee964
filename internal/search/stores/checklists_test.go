package stores

import (
	"cmp"
	"io"
	"slices"
	"testing"

	"rift/harness/need"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/soak"
	"rift/internal/search/soak/part"
	"rift/nemesis"
)

func TestEveryBuiltInFaultDeclaresItsClass(t *testing.T) {
	for _, k := range slices.Concat(nemesis.Kinds, nemesis.SimulatedKinds, nemesis.KubernetesKinds) {
		if _, err := nemesis.Find(cmp.Or(k.Milder, k.Name)); err != nil || !slices.Contains(faultclass.Single, k.Class) {
			t.Errorf("%s has the class %q and the milder form %q", k.Name, k.Class, k.Milder)
		}
	}
}

func TestEachItemOfAChecklistGetsARunWithItsClass(t *testing.T) {
	need.Full(t)
	for _, file := range []string{replicated, "program: /bin/true\nredis: {}\nnodes: 1\nmax-nodes: 1\n"} {
		s, record := New(simulatedFile(t, file), io.Discard), &ledger.Soak{Turns: make(map[string]int)}
		if _, err := s.Begin(&soak.Soak{Record: record}); err != nil {
			t.Fatal(err)
		}
		record.Sum()
		targets := s.targets(false)
		if len(targets) < 100 {
			t.Fatalf("only %d items can be tested", len(targets))
		}
		for n, target := range targets {
			run, err := s.series.aimed(s.aimAt(target), "", n)
			tests := func(w guarantee.Workload) bool { return w.Name == run.Test.Workload }
			switch c, item := target.cell, target.item; {
			case err != nil, classesOf(run.Faults).Class() != c.Faults && (item.Test != guarantee.Feature || !classesOf(run.Faults).Has(c.Faults)),
				!slices.ContainsFunc(record.Scope.Testing(c.Guarantee), tests),
				item.Test == guarantee.Feature && string(run.Test.Feature) != item.Of,
				(item.Test == guarantee.Fault || item.Test == guarantee.CrashDuring) && !slices.Contains(run.Faults, item.Of):
				t.Errorf("%s lacks %s, and gets %s with %v: %v", target.style(), item, run.Test.Workload, run.Faults, err)
			}
		}
	}
}

func TestPartsDivideTheChecklists(t *testing.T) {
	series := simulatedFile(t, replicated)
	keysOf := func(p part.Part) []string {
		s, record := New(series, io.Discard), &ledger.Soak{Turns: make(map[string]int), Flags: map[string]string{"part": p.String()}}
		if _, err := s.Begin(&soak.Soak{Record: record, Part: p}); err != nil {
			t.Fatal(err)
		}
		record.Sum()
		return lists.Map(s.targets(false), target.key)
	}
	whole, taken := keysOf(part.Part{}), make(map[string]int)
	for index := 1; index <= 3; index++ {
		keys := keysOf(part.Part{Index: index, Count: 3})
		if !slices.Equal(slices.Sorted(slices.Values(keys)), slices.Sorted(slices.Values(whole))) {
			t.Errorf("part %d has %d items, but must be able to do all %d", index, len(keys), len(whole))
		}
		for _, key := range keys[:len(keys)/6] {
			if other := taken[key]; other != 0 {
				t.Fatalf("parts %d and %d both begin with %s", other, index, key)
			}
			taken[key] = index
		}
	}
}

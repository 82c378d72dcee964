package stores

import (
	"io"
	"slices"
	"testing"

	"rift/harness/need"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/soak"
	"rift/nemesis"
)

// A kind that faultclass does not list counts as an admin operation.
func TestEveryBuiltInFaultHasItsClass(t *testing.T) {
	admin := []string{"upgrade", "membership", "unsafe-remove", "transfer", "reshard"}
	for _, k := range slices.Concat(nemesis.Kinds, nemesis.SimulatedKinds, nemesis.KubernetesKinds) {
		if (faultclass.Of(k.Name) == faultclass.Admin) != slices.Contains(admin, k.Name) {
			t.Errorf("%s has the class %s", k.Name, faultclass.Of(k.Name))
		}
	}
}

func TestEachUntestedCellGetsARunWithOnlyItsClass(t *testing.T) {
	need.Full(t)
	for _, file := range []string{replicated, "program: /bin/true\nredis: {}\nnodes: 1\nmax-nodes: 1\n"} {
		s, record := New(simulatedFile(t, file), io.Discard), &ledger.Soak{Turns: make(map[string]int)}
		if _, err := s.Begin(&soak.Soak{Record: record}); err != nil {
			t.Fatal(err)
		}
		record.Sum()
		open := lists.Filter(record.Guarantees, guarantee.Cell.Open)
		if len(open) < 30 {
			t.Fatalf("only %d cells can be tested", len(open))
		}
		for _, c := range open {
			record.Counts.Invalid = record.Turns[cellsSource] % 2
			from, ok := s.cells(false)
			if !ok || from.Urgent != (record.Counts.Invalid > 0) {
				t.Fatalf("the source for %+v is %+v", c, from)
			}
			run, _ := from.Next(1)
			if record.Turns[cellsSource]++; faultclass.OfKinds(run.Faults).Class() != c.Faults || c.Guarantee.Workloads([]string{run.Test.Workload}) == nil {
				t.Errorf("%s with %s gets %v: %s", c.Guarantee, c.Faults, run.Faults, run.Command(""))
			}
		}
	}
}

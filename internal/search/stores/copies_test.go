package stores

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/stores/pick"
	"rift/nemesis"
	"rift/workloads"
)

// plansFor returns the table of a soak that has yet to run, and the faults for each of its items.
func plansFor(t *testing.T, workload string, kinds ...string) string {
	o := newSeries(nil).Options
	o.Engine, o.Nemesis, o.Fixed.Workload, o.Spares = history.Native, kinds, true, 1
	series := Series{Series: pick.Series{Options: o, Cluster: history.Simulated, Workloads: []string{workload}}}
	if err := series.Prepare(); err != nil {
		return "error: " + err.Error()
	}
	s, record := New(series, io.Discard), &ledger.Soak{Turns: make(map[string]int)}
	if _, err := s.Begin(&soak.Soak{Record: record}); err != nil {
		t.Fatal(err)
	}
	record.Sum()
	text := fmt.Sprintln(record.Guarantees, record.Enumeration)
	for n, target := range s.targets(false) {
		run, err := s.series.aimed(s.aimAt(target), "", n)
		text += fmt.Sprintln(run.Test.Workload, run.Test.Guarantees, run.Test.Feature, run.Faults, err)
	}
	return text
}

func TestARenamedCopyGetsTheSameChecklists(t *testing.T) {
	need.Full(t)
	const name = "renamed"
	kinds, all, compared := nemesis.Kinds, workloads.All, 0
	t.Cleanup(func() { nemesis.Kinds, workloads.All = kinds, all })
	compare := func(original, want, got string) {
		if got = strings.ReplaceAll(got, name, original); got != want {
			t.Errorf("%s gets\n%s\nand its copy\n%s", original, want, got)
		} else if !strings.HasPrefix(want, "error") {
			compared++
		}
	}
	for _, k := range slices.Concat(kinds, nemesis.SimulatedKinds) {
		renamed := k
		renamed.Name = name
		nemesis.Kinds = append(slices.Clip(kinds), renamed)
		compare(k.Name, plansFor(t, "set", k.Name), plansFor(t, "set", name))
	}
	for _, w := range all {
		renamed := w
		renamed.Name = name
		workloads.All = append(slices.Clip(all), renamed)
		compare(w.Name, plansFor(t, w.Name, "kill"), plansFor(t, name, "kill"))
	}
	if compared < 55 {
		t.Errorf("only %d copies could run", compared)
	}
}

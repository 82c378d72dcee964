package stores

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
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
			case err == nil && item.Test == guarantee.LastWrite:
				if w := lists.First(record.Scope.Uses, tests); !slices.Contains(w.Writes, item.Of) || !strings.Contains(run.Test.Plan, " power all ") {
					t.Errorf("%s lacks %s, and gets %s with %q", target.style(), item, w.Name, run.Test.Plan)
				}
			case err != nil, classesOf(run.Faults).Class() != c.Faults && (item.Test != guarantee.Feature || !classesOf(run.Faults).Has(c.Faults)),
				!slices.ContainsFunc(record.Scope.Testing(c.Guarantee), tests),
				item.Test == guarantee.Feature && string(run.Test.Feature) != item.Of,
				(item.Test == guarantee.Fault || item.Test == guarantee.CrashDuring) && !slices.Contains(run.Faults, item.Of):
				t.Errorf("%s lacks %s, and gets %s with %v: %v", target.style(), item, run.Test.Workload, run.Faults, err)
			}
		}
	}
}

func TestEachDeclaredWriteFunctionIsRequiredOrNamed(t *testing.T) {
	const file = "program: /bin/true\nport: 80\nhttp: {read: GET /$KEY, write: PUT /$KEY/$VALUE, cas: PUT /$KEY/$OLD/$NEW, %sacquire: POST /a/$KEY, release: POST /r/$KEY}\n"
	for create, want := range map[string]string{"": "[cas write] [acquire release]", "create: POST /$KEY/$NEW, ": "[cas create write] [acquire release]"} {
		scope := begun(t, simulatedFile(t, fmt.Sprintf(file, create)), t.TempDir()).record.Scope
		var writes []string
		for _, w := range scope.Uses {
			writes = lists.AddOnce(writes, w.Writes...)
		}
		if got := fmt.Sprint(writes, scope.Unchecked); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAWorkloadThatIsLeftOutLeavesItsCellsUnfinished(t *testing.T) {
	for line, want := range map[string]bool{"": false, ", delete: DELETE /$KEY": true} {
		series := simulatedFile(t, "program: /bin/true\nport: 80\nnodes: 1\nhttp: {read: GET /$KEY, write: PUT /$KEY/$VALUE"+line+"}\n")
		series.Workloads, series.Options.Fixed.Workload = []string{"durability"}, true
		record := begun(t, series, t.TempDir()).record
		if record.Sum(); guarantee.Find(record.Guarantees, guarantee.Durability, faultclass.Power).Checklist.Lacks(guarantee.OtherWrite) != want {
			t.Errorf("with %q, it is not %t that the cell lacks a function", line, want)
		}
	}
}

func TestAHitCountsOnlyAtItsEventInARunWithAVerdict(t *testing.T) {
	const name = "kills during recovery"
	atEvent, anyway := history.Evidence{Proven: true, Event: new(history.Event)}, history.Evidence{Proven: true}
	for i, c := range []struct {
		outcome ledger.Outcome
		hit     history.Evidence
		want    string // whether it is done, listed, and left out
	}{
		{ledger.OutcomeValid, atEvent, "true true false"},
		{ledger.OutcomeUnknown, atEvent, "false true false"},
		{ledger.OutcomeUnknown, anyway, "false true false"},
		{ledger.OutcomeValid, anyway, "false false true"},
	} {
		s := begun(t, simulatedFile(t, replicated), t.TempDir())
		c.hit.Step = history.StepInject
		run := &history.Run{Evidence: []history.Evidence{c.hit}, Plan: history.Plan{Faults: []history.PlannedFault{{Trigger: new(history.Trigger)}}}}
		for range maxAimed {
			s.record.Turns[name]++
			s.remember(&ledger.Run{Source: name, Outcome: c.outcome}, run)
		}
		hits, unhit := s.hits()
		if done, listed := hits[name]; fmt.Sprint(done, listed, slices.Contains(unhit, name)) != c.want {
			t.Errorf("case %d: got %v and %v, want %s", i, hits, unhit, c.want)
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

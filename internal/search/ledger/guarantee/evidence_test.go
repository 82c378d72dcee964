package guarantee

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"rift/checker"
	"rift/checker/txn"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/replication"
)

// A sample is a run of ten seconds with a fault in each of the first few, and its results.
type sample struct {
	run     history.Run
	results []verdict.Result
	cluster replication.Outcome
}

func newSample(workload string, kinds ...string) *sample {
	s := &sample{run: history.Run{Test: declared[workload]}}
	s.run.Test.Nodes = len(everyNode)
	for at := time.Duration(0); at < 10*time.Second; at += 5 * time.Millisecond {
		s.run.History = append(s.run.History, history.Op{Type: history.Invoke, Time: at}, history.Op{Type: history.OK, Time: at + time.Millisecond})
	}
	for i, kind := range kinds {
		at := time.Duration(2*i+1) * time.Second
		s.run.Evidence = append(s.run.Evidence, history.Evidence{Fault: i + 1, Kind: kind, Step: history.StepInject, Time: at, Nodes: everyNode[:1], Proven: true},
			history.Evidence{Fault: i + 1, Kind: kind, Step: history.StepHeal, Time: at + time.Second/2, Proven: true})
	}
	s.results = []verdict.Result{
		{Checker: workload, Verdict: verdict.Valid},
		{Checker: "evidence", Verdict: verdict.Valid},
		{Checker: "recovery", Category: verdict.Outage, Verdict: verdict.Valid},
	}
	return s
}

var everyNode = []string{"n1", "n2", "n3"}

var declared = map[string]history.Test{
	"set":         {Feature: history.Sets, Guarantees: []history.Guarantee{history.WritesSurvive}},
	"values":      {Feature: history.LargeValues, Guarantees: []history.Guarantee{history.WritesSurvive}},
	"rw-register": {Feature: history.Transactions, Guarantees: []history.Guarantee{history.Isolation}},
}

func tableOf(samples ...*sample) Table {
	t := Table{Scope: &Scope{Nodes: 3, FailsOver: true, Faults: []Kind{
		{Name: "kill", Class: "crashes", Effects: []history.Effect{history.EffectKill, history.EffectDown}},
		{Name: "partition", Class: "network", Effects: []history.Effect{history.EffectCut}},
		{Name: "delay", Class: "network"},
		{Name: "disk-full", Class: "disk-errors"},
		{Name: "bit-flip", Class: "damage"},
	}}}
	t.Cluster.HasLeader = true
	t.Exercised.Try(verdict.Feature{Kind: verdict.Failover}, true)
	t.Scope.Kinds = lists.Map(t.Scope.Faults, func(k Kind) string { return k.Name })
	for name, test := range declared {
		t.Scope.Uses = append(t.Scope.Uses, Workload{Name: name, Feature: test.Feature, Tests: Names(test.Guarantees)})
	}
	for _, s := range samples {
		report := verdict.NewReport(s.results, nil)
		t.Evidence.Add(Observe(&s.run, report, s.cluster))
		t.Exercised.Add(report.Exercised())
	}
	return t
}

func cellsOf(samples ...*sample) []Cell { return tableOf(samples...).Cells() }

func TestReadsDoNotHideAnOutageOfWrites(t *testing.T) {
	s := newSample("set", "partition")
	for i := range s.run.History {
		op := &s.run.History[i]
		if op.F = []string{"read", "write"}[i/2%2]; op.F == "write" && op.Type == history.OK && op.Time > time.Second {
			op.Type = history.Fail
		}
	}
	c := Find(cellsOf(s), Service, faultclass.Network)
	if got := fmt.Sprint(c.ReadOutage, c.WriteOutage, c.LongestOutage); got != "0s 9s 9s" {
		t.Errorf("got %s", got)
	}
}

func TestOnlyOperationsBeforeTheFirstFaultCountWithoutFaults(t *testing.T) {
	cells := cellsOf(newSample("set", "power", "partition"))
	for class, want := range map[faultclass.Class]int{"none": 200, "crashes": 2000, "power": 2000, "mixed": 2000, "damage": 0} {
		if got := Find(cells, Durability, class).Operations; got != want {
			t.Errorf("%s has %d operations, want %d", class, got, want)
		}
	}
}

func TestAnExcusedFailureKeepsACellFromHolding(t *testing.T) {
	passed, stuck := newSample("set", "bit-flip", "kill"), newSample("set", "bit-flip", "kill")
	stuck.results[2].Verdict, stuck.results[2].Anomalies = verdict.Unknown, []verdict.Anomaly{{Kind: "no-restart"}}
	cells := cellsOf(passed, stuck)
	if c := Find(cells, Service, faultclass.Damage); c.Result != Untested || c.Open() || !Find(cells, Service, faultclass.Crashes).Open() {
		t.Errorf("got %+v", c)
	}
}

func TestOnlyHashesShowThatReplicasAgree(t *testing.T) {
	for hash, runs := range map[string]int{"": 0, "ab12": 1} {
		s := newSample("set", "kill")
		views := lists.Map(everyNode, func(node string) history.View {
			return history.View{Node: node, Time: time.Minute, State: "follower", Revision: 7, StateHash: hash}
		})
		r := checker.Convergence{Views: views, Phases: []history.Phase{{Name: history.FinalPhase}}}.Check(t.Context(), nil)
		s.results = append(s.results, r)
		s.results[1].Exercised.Count(verdict.Feature{Kind: verdict.Field, Name: string(history.HashField)}, verdict.Tries{Tried: runs, Worked: runs})
		if c := Find(cellsOf(s), Replicas, faultclass.Crashes); r.Verdict != verdict.Valid || c.Runs != runs {
			t.Errorf("with the hash %q: %s\ngot %+v, want %d runs", hash, r.Summary, c, runs)
		}
	}
}

func TestOutagesBelongToTheirFaults(t *testing.T) {
	s := newSample("set", "kill", "kill", "kill", "partition")
	for i, op := range s.run.History {
		for second, ms := range map[time.Duration]time.Duration{1: 300, 3: 1500, 5: 400} {
			if since := op.Time - second*time.Second; op.Type == history.OK && since >= 0 && since < ms*time.Millisecond {
				s.run.History[i].Type = history.Fail
			}
		}
	}
	// Clients that send nothing see no outage.
	s.run.History = slices.DeleteFunc(s.run.History, func(op history.Op) bool { return op.Time >= 7*time.Second && op.Time < 9*time.Second })
	cells := cellsOf(s)
	c := Find(cells, Service, faultclass.Crashes)
	if got := fmt.Sprint(c.TypicalOutage, c.LongestOutage, Find(cells, Service, faultclass.Network).LongestOutage); got != "400ms 1.5s 0s" {
		t.Errorf("got %s", got)
	}
}

func TestTheStrongestModelIsOneThatNoHistoryRulesOut(t *testing.T) {
	checked := func(first, second string) *sample {
		var h history.History
		for i, value := range []string{first, second, first, second} {
			h = append(h, history.Op{Index: i, Process: i % 2, Type: []history.Type{history.Invoke, history.OK}[i/2], F: "txn", Value: json.RawMessage(value)})
		}
		s := newSample("rw-register")
		s.results[0] = txn.Checker{Kind: txn.Register, Expect: txn.ReadCommitted}.Check(t.Context(), h)
		return s
	}
	serial := checked(`[["w","x",1]]`, `[["r","x",1]]`)
	skewed := checked(`[["r","x",null],["w","y",1]]`, `[["r","y",null],["w","x",1]]`)
	lost := checked(`[["r","x",null],["w","x",1]]`, `[["r","x",null],["w","x",2]]`)
	for want, samples := range map[[2]Model][]*sample{
		{"strict-serializable", ""}: {serial}, {"snapshot-isolation", "serializable"}: {serial, skewed}, {"read-committed", "snapshot-isolation"}: {lost, serial, skewed},
	} {
		if c := Find(cellsOf(samples...), Isolation, faultclass.None); [2]Model{c.Strongest, c.Broken} != want {
			t.Errorf("got %+v, want %v", c, want)
		}
	}
}

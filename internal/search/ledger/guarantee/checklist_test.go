package guarantee

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/crashstate"
	"rift/internal/history/faultclass"
)

// thorough returns runs that do every checklist of the scope of tableOf, for lost writes.
func thorough() map[string]*sample {
	all := map[string]*sample{"no faults": newSample("set"), "delay": newSample("set", "delay")}
	for _, kind := range []string{"kill", "partition"} {
		all["failover by "+kind] = newSample("set", kind)
		all["failover by "+kind].cluster.Replaced = []int{1}
	}
	for _, workload := range []string{"set", "values"} {
		s := newSample(workload, "kill", "partition")
		s.run.Evidence[0].Nodes, all[workload] = everyNode, s
		s = newSample(workload, "disk-full", "kill")
		s.run.Evidence[0].Nodes, all[workload+" on a full disk"] = everyNode, s
	}
	all["power after a full disk"] = newSample("set", "disk-full", "power")
	s := newSample("set", "disk-full")
	s.run.Evidence[0].Nodes, all["crash on a full disk"] = everyNode, s
	s.run.Exits = lists.Map(everyNode, func(node string) history.NodeExit { return history.NodeExit{Node: node, Time: 1200 * time.Millisecond} })
	return all
}

func thoroughTable() Table { return tableOf(slices.Collect(maps.Values(thorough()))...) }

func missing(t Table, class faultclass.Class) string {
	c := Find(t.Cells(), Durability, class)
	if c.Result == Held {
		return "nothing"
	}
	return lists.Join(c.Checklist.Missing, ", ", Item.String)
}

func TestACellNeedsEachItemFromARunWithAVerdict(t *testing.T) {
	for _, c := range []struct {
		run   string
		class faultclass.Class
		want  string
	}{
		{"no faults", "none", "a run without faults"},
		{"no faults", "crashes", "the checklist for no faults"},
		{"failover by kill", "crashes", "a kill until a failover"},
		{"failover by partition", "network", "a partition until a failover"},
		{"failover by partition", "crashes", "nothing"},
		{"delay", "network", "the fault delay"},
		{"values", "crashes", "large values"}, // another run has killed one node
		{"power after a full disk", "disk-errors", "a power failure after a disk error"},
		{"crash on a full disk", "disk-errors", "a crash of all nodes during disk-full"},
	} {
		if got := missing(thoroughTable(), c.class); got != "nothing" {
			t.Fatalf("with all runs, %s lacks %s", c.class, got)
		}
		for why, spoil := range map[string]func(*sample){
			"its workload overwrites":        func(s *sample) { s.run.Test.Guarantees = nil },
			"its checker gave up":            func(s *sample) { s.results[0].Verdict = verdict.Unknown },
			"another violation cut it short": func(s *sample) { s.results[1].Verdict, s.results[2].Verdict = verdict.Unknown, verdict.Invalid },
			"its fault is not proven": func(s *sample) {
				s.run.Evidence = append(s.run.Evidence, history.Evidence{Step: history.StepInject})
				s.run.Evidence[0].Proven = false
			},
		} {
			runs := thorough()
			spoil(runs[c.run])
			if got := missing(tableOf(slices.Collect(maps.Values(runs))...), c.class); got != c.want {
				t.Errorf("run %q, %s: %s lacks %q, want %q", c.run, why, c.class, got, c.want)
			}
		}
	}
}

func TestAChecklistFollowsFromWhatTheStoreDid(t *testing.T) {
	point := func(outcome crashstate.Outcome) func(*Table) {
		return func(t *Table) {
			kill := crashstate.Fault{Kind: "kill", Target: "all"}
			t.Enumeration.Setups = []crashstate.Setup{{Recorded: true, Points: []crashstate.Point{{States: []crashstate.State{{Fault: kill, Outcome: outcome}, {Fault: kill, Later: true}}}}}}
		}
	}
	idle := func(runs int, effects ...history.Effect) func(*Table) {
		return func(t *Table) {
			t.Scope.Faults = append(t.Scope.Faults, Kind{Name: "own", Class: "crashes", Effects: effects})
			t.Evidence.Ineffective = map[string]int{"own": runs}
		}
	}
	for i, c := range []struct {
		change func(*Table)
		want   string
	}{
		{point(crashstate.Untried), "crash points"},
		{point(crashstate.Unknown), "crash points"},
		{point(crashstate.Valid), "nothing"},
		{func(t *Table) { t.Enumeration.Setups = []crashstate.Setup{{}} }, "the search for crash points"},
		{func(t *Table) { t.Scope.SkipsStates = true }, "the search for crash points"},
		{func(t *Table) { t.Cluster.Snapshots = 1 }, "a snapshot transfer"},
		{func(t *Table) { t.LacksParts = true }, "the other parts of the soak"},
		{idle(1), "the fault own"},
		{idle(3), "nothing"},
		{idle(3, history.EffectAdmin), "the fault own"},
	} {
		table := thoroughTable()
		if c.change(&table); missing(table, "crashes") != c.want {
			t.Errorf("case %d lacks %q, want %q", i, missing(table, "crashes"), c.want)
		}
	}
}

func TestEachWriteFunctionMustBeTheLastBeforeACrash(t *testing.T) {
	const lacking = "a crash of all nodes right after cas"
	for name, c := range map[string]struct {
		change func(*sample)
		want   string
	}{
		"it is tested":         {func(*sample) {}, "nothing"},
		"a write follows it":   {func(s *sample) { s.run.History[0].F, s.run.History[1].F = "write", "write" }, lacking},
		"one node crashes":     {func(s *sample) { s.run.Evidence[0].Nodes = everyNode[:1] }, lacking},
		"its checker gives up": {func(s *sample) { s.results[0].Verdict = verdict.Unknown }, lacking},
		"its checker fails":    {func(s *sample) { s.results[0].Verdict = verdict.Invalid }, lacking},
	} {
		s := newSample("register", "kill")
		s.run.Test.Guarantees, s.run.Evidence[0].Nodes, s.run.History = []history.Guarantee{history.ReadsCurrent}, everyNode, nil
		for i, at := range []time.Duration{990, 995, 2000, 2005} {
			op := history.Op{Index: i, Time: at * time.Millisecond, Type: []history.Type{history.Invoke, history.OK}[i%2], F: []string{"cas", "read"}[i/2]}
			s.run.History = append(s.run.History, op)
		}
		c.change(s)
		table := thoroughTable()
		table.Scope.Uses, table.Scope.Unchecked = append(table.Scope.Uses, Workload{Name: "register", Writes: []string{"cas"}}), []string{"transfer"}
		table.Evidence.Add(Observe(&s.run, verdict.NewReport(s.results, nil), s.cluster, "cas", "write"))
		if got := missing(table, "crashes"); got != c.want {
			t.Errorf("%s: it lacks %q, want %q", name, got, c.want)
		}
		if cell := Find(table.Cells(), Durability, "crashes"); cell.Result == Held && !strings.Contains(cell.Reason, "transfer") {
			t.Errorf("the cell does not name the unchecked function: %q", cell.Reason)
		}
	}
}

func TestAClusterWithoutALeaderNeedsALongPartition(t *testing.T) {
	for want, outlasted := range map[string][]int{"a long partition": nil, "nothing": {1}} {
		runs := thorough()
		runs["failover by partition"].cluster.Outlasted = outlasted
		table := tableOf(slices.Collect(maps.Values(runs))...)
		if table.Cluster.HasLeader = false; missing(table, "network") != want {
			t.Errorf("it lacks %q, want %q", missing(table, "network"), want)
		}
	}
}

func TestServiceMustReturnAfterADiskErrorWithoutARestart(t *testing.T) {
	for want, kinds := range map[bool][]string{true: {"disk-full", "kill"}, false: {"disk-full"}} {
		s := newSample("set", kinds...)
		s.run.Evidence[0].Nodes = everyNode
		if l := Find(cellsOf(s), Service, faultclass.DiskErrors).Checklist; l.Lacks(Repair) != want {
			t.Errorf("after %v, it lacks %v", kinds, l.Missing)
		}
	}
}

func TestANodeThatKeepsFailingIsNoFollower(t *testing.T) {
	for message, want := range map[string]bool{"not the leader; try n3": false, "internal error": true} {
		s := newSample("set", "partition")
		s.run.Phases = []history.Phase{{Name: history.FinalPhase, Start: 20 * time.Second}}
		s.run.History = append(s.run.History, history.Op{Type: history.Fail, Node: "n2", Error: "not the leader; try n1"},
			history.Op{Type: history.Fail, Node: "n1", Time: 2 * time.Second, Error: message}, history.Op{Type: history.Fail, Node: "n1", Time: 21 * time.Second, Error: message})
		if c := Find(cellsOf(s), Service, faultclass.Network); c.Inconclusive != want {
			t.Errorf("with the error %q, the cell is %+v", message, c)
		}
	}
}

func TestAPassingRetryClearsNoClass(t *testing.T) {
	for want, cleared := range map[Result][]faultclass.Class{Untested: nil, Held: {"none", "crashes"}} {
		table := thoroughTable()
		table.Cases = []Case{{
			Violation: Violation{Guarantee: Durability, Faults: faultclass.SetOf("crashes", "network"), Minimal: true},
			Retried:   []faultclass.Class{"none", "crashes", "network"}, Cleared: cleared,
		}}
		Place(table.Cases)
		if cells := table.Cells(); Find(cells, Durability, "crashes").Result != want || Find(cells, Durability, "network").Result != Untested {
			t.Errorf("with %v cleared, the cells are %+v", cleared, cells[:3])
		}
	}
}

func TestOperationsAmongFaultsCountWithoutFaultsToo(t *testing.T) {
	short := newSample("set")
	short.run.History = short.run.History[:400]
	for want, runs := range map[bool][]*sample{true: {short}, false: {short, newSample("set", "kill")}} {
		if l := Find(cellsOf(runs...), Durability, faultclass.None).Checklist; l.Lacks(Operations) != want {
			t.Errorf("%d runs lack %v", len(runs), l.Missing)
		}
	}
}

package blame

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/reports/internal/fault"
)

// event is an operation in a few words: "n1 write k 5 100 110 ok", with times in milliseconds.
func event(index int, text string) history.Operation {
	f := strings.Fields(text)
	o := history.Operation{Index: 2 * index, End: 2*index + 1, Process: index, Node: f[0], F: f[1], Key: f[2], Type: history.OK}
	o.Invoked, o.Completed = milliseconds(f[4]), milliseconds(f[5])
	value := json.RawMessage(f[3])
	if o.F == "read" {
		o.Output = value
	} else {
		o.Input = value
	}
	if f[6] != "ok" {
		o.Type, _ = history.ParseType(f[6])
	}
	return o
}

func milliseconds(text string) time.Duration {
	var n int
	_, _ = fmt.Sscan(text, &n)
	return time.Duration(n) * time.Millisecond
}

func events(lines ...string) []history.Operation {
	list := make([]history.Operation, len(lines))
	for i, l := range lines {
		list[i] = event(i, l)
	}
	return list
}

// troubled is a run of three nodes. n1 leads, is cut off from 5 to 8 s, and n2 is elected. n3 is
// killed at 12 s and starts again at 13 s.
func troubled() *history.Run {
	run := &history.Run{Test: history.Test{System: "node", Nodes: 3}, Phases: []history.Phase{{Name: history.MainPhase, End: 20 * time.Second}}}
	inject := func(id int, kind string, from, to int, e history.Evidence) {
		e.Fault, e.Kind, e.Step, e.Time, e.Proven = id, kind, history.StepInject, time.Duration(from)*time.Second, true
		run.Evidence = append(run.Evidence, e, history.Evidence{Fault: id, Kind: kind, Step: history.StepHeal, Time: time.Duration(to) * time.Second, Nodes: e.Nodes, Proven: true})
		run.Plan.Faults = append(run.Plan.Faults, history.PlannedFault{ID: id, Kind: kind})
	}
	inject(1, "partition", 5, 8, history.Evidence{Nodes: []string{"n1"}, Links: [][2]string{{"n1", "n2"}, {"n2", "n1"}, {"n1", "n3"}, {"n3", "n1"}}})
	inject(2, "kill", 12, 13, history.Evidence{Nodes: []string{"n3"}})
	for at := 100 * time.Millisecond; at < 20*time.Second; at += 200 * time.Millisecond {
		leader, term := "n1", uint64(1)
		if at > 6*time.Second {
			leader, term = "n2", 2
		}
		for _, n := range []string{"n1", "n2", "n3"} {
			v := history.View{Time: at, Node: n, State: "follower", Leader: leader, Term: term}
			if n == "n1" && at < 8*time.Second {
				v.Leader, v.Term = "n1", 1
			}
			if v.Leader == n {
				v.State = "leader"
			}
			run.Views = append(run.Views, v)
		}
	}
	return run
}

// TroubledWith returns the troubled run with a history of these events.
func TroubledWith(lines []string) *history.Run {
	ops := events(lines...)
	run := troubled()
	for _, o := range ops {
		e := history.Op{Index: o.Index, Time: o.Invoked, Process: o.Process, Type: history.Invoke, F: o.F, Key: o.Key, Node: o.Node, Value: o.Input}
		run.History = append(run.History, e)
		e.Index, e.Time, e.Type, e.Value = o.End, o.Completed, o.Type, o.Output
		run.History = append(run.History, e)
	}
	return run
}

func TestWhoIsToBlame(t *testing.T) {
	run := troubled()
	for _, tc := range []struct {
		kind, node string // of the anomaly
		ops        []string
		want       Suspect
	}{
		{"stale-read", "n3", []string{"n2 write k 5 2000 2010 ok", "n3 read k 4 2020 2021 ok"}, Suspect{
			Node: "n3", state: "Follower under no fault",
			Story: "n3 returned the wrong result. It was following n1 and was not under any fault.",
		}},
		{"stale-read", "n1", []string{"n2 write k 5 7000 7010 ok", "n1 read k 4 7020 7021 ok"}, Suspect{
			Node: "n1", state: "Partitioned node",
			Story: "n1 returned the wrong result. It was the leader in term 1, had been cut off from n2 and n3 since 5.000 s, and had been replaced by n2 (term 2).",
		}},
		{"stale-read", "n2", []string{"n3 write k 5 6300 6310 ok", "n2 read k 4 6320 6321 ok"}, Suspect{
			Node: "n2", state: "New leader",
			Story: "n2 returned the wrong result. It was the leader in term 2 and had just been elected (first seen at 6.100 s).",
		}},
		{"stale-read", "n3", []string{"n2 write k 5 13100 13110 ok", "n3 read k 4 13120 13121 ok"}, Suspect{
			Node: "n3", state: "Node just restarted",
			Story: "n3 returned the wrong result. It was following n2 and had just restarted (kill, 12.000 s to 13.000 s).",
		}},
		// The node that was read is not to blame for a write that another one lost.
		{"stale-read", "n2", []string{"n1 write k 5 5500 5510 ok", "n2 read k 4 5600 5601 ok"}, Suspect{
			Node: "n1", state: "Partitioned node",
			Story: "n1 acknowledged write 5 at 5.510 s. It was the leader in term 1 and had been cut off from n2 and n3 since 5.000 s.",
		}},
		{"lost-write", "n2", []string{"n2 write k 4 1000 1010 ok", "n1 write k 5 5500 5510 ok", "n2 read k 4 9000 9001 ok"}, Suspect{
			Node: "n1", state: "Partitioned node",
			Story: "n1 acknowledged write 5 at 5.510 s. It was the leader in term 1 and had been cut off from n2 and n3 since 5.000 s.",
		}},
		{"lost-write", "n2", []string{"n3 write k 5 4900 4990 ok", "n2 read k 4 9000 9001 ok"}, Suspect{
			Node: "n1", state: "Partitioned node",
			Story: "n3 acknowledged write 5 at 4.990 s while following n1. n1 was cut off 10 ms later.",
		}},
		{"lost-write", "n2", []string{"n3 write k 5 11900 11950 ok", "n2 read k 4 14000 14001 ok"}, Suspect{
			Node: "n3", state: "Node killed right after acknowledging",
			Story: "n3 acknowledged write 5 at 11.950 s. It was following n2 and was killed 50 ms later (kill).",
		}},
		{"lost-write", "n2", []string{"n3 write k 5 16000 16010 ok", "n2 read k 4 17000 17001 ok"}, Suspect{
			Node: "", state: "Lost, cause unknown",
			Story: "n3 acknowledged write 5 at 16.010 s. The run does not show which node lost it.",
		}},
		{"dirty-read", "n2", []string{"n1 write k 5 5100 6100 info", "n1 read k 5 5200 5201 ok", "n2 read k 4 7000 7001 ok"}, Suspect{
			Node: "n1", state: "Partitioned node",
			Story: "n1 returned an uncommitted value. It was the leader in term 1 and had been cut off from n2 and n3 since 5.000 s.",
		}},
		// Nobody knows which of the two reads was wrong.
		{"stale-read", "n2", []string{"n3 write k 5 2000 2050 ok", "n1 read k 5 2010 2011 ok", "n2 read k 4 2020 2021 ok"}, Suspect{
			Story: "Either n1 returned 5 too early, before the write was acknowledged, or n2 missed the write.", state: "Write visible before it was acknowledged",
		}},
		{"lost-on-node", "n3", []string{"n1 add k 5 12500 12510 ok", "n3 list k [] 19000 19001 ok"}, Suspect{
			Node: "n3", state: "Node with missing data",
			Story: "n3 is missing data that other nodes have. When n1 acknowledged add 5, n3 was down (kill, 12.000 s to 13.000 s).",
		}},
		// n1 had its quorum again when it answered.
		{"stale-read", "n3", []string{"n1 write k 5 7900 8500 ok", "n3 read k 4 8600 8601 ok"}, Suspect{
			Node: "n3", state: "Follower under no fault",
			Story: "n3 returned the wrong result. It was following n2 and was not under any fault.",
		}},
		// n3 last said that it followed n1, but could not reach it.
		{"lost-write", "n2", []string{"n3 write k 5 6050 6060 ok", "n2 read k 4 9000 9001 ok"}, Suspect{
			Story: "n3 acknowledged write 5 at 6.060 s. The run does not show which node lost it.", state: "Lost, cause unknown",
		}},
		// The nodes had not been asked yet, or n1 was about to step down.
		{"stale-read", "n3", []string{"n2 write k 5 10 20 ok", "n3 read k 4 30 31 ok"}, Suspect{
			Node: "n3", state: "Follower under no fault",
			Story: "n3 returned the wrong result. It was following n1 and was not under any fault.",
		}},
		{"lost-write", "n2", []string{"n1 write k 5 7950 7960 ok", "n2 read k 4 9000 9001 ok"}, Suspect{
			Node: "n1", state: "Partitioned node",
			Story: "n1 acknowledged write 5 at 7.960 s. It was the leader when last polled and had been cut off from n2 and n3 since 5.000 s.",
		}},
		// Any node would have shown it.
		{"duplicate-elements", "n3", []string{"n3 txn k 1 6500 6510 ok"}, Suspect{
			Story: "n3 exposed the violation, but may not have caused it. It was following n2 and could reach every node except n1. " +
				"The leader, n2, had just been elected (first seen at 6.100 s).", state: "Duplicate elements",
		}},
		{"nonlinearizable", "n3", []string{"n3 read k 1 1000 1010 ok"}, Suspect{
			Story: "n3 exposed the violation, but may not have caused it. It was following n1 and was not under any fault.", state: "Results that fit no order of operations",
		}},
		{"panic", "n1", nil, Suspect{Node: "n1", state: "Panic"}},
		{"G1c", "", []string{"n1 txn k 1 1000 1010 ok"}, Suspect{state: "Transactions that depend on each other"}},
	} {
		ops := events(tc.ops...)
		a := checker.Anomaly{Kind: tc.kind, Node: tc.node}
		for _, o := range ops {
			a.Ops = append(a.Ops, o.Index)
		}
		got := newCluster(run).suspect(ops, a)
		if acked := strings.Contains(got.Story, "acknowledged write") || strings.Contains(got.Story, "acknowledged add"); acked != (got.Acknowledged > 0) {
			t.Errorf("%s %q: acknowledged at %s", tc.kind, tc.ops, got.Acknowledged)
		}
		if got.Acknowledged, got.mistake, got.healthy = 0, otherMistake, false; got != tc.want {
			t.Errorf("%s %q:\ngot  %+v\nwant %+v", tc.kind, tc.ops, got, tc.want)
		}
	}
}

func TestADivergedNodeIsToldWithItsDamage(t *testing.T) {
	flip := fault.Fault{Kind: "bit-flip", Nodes: []string{"n1"}, State: fault.Proven, Start: time.Second, End: 2 * time.Second}
	s := newCluster(troubled())
	s.faults = []fault.Fault{flip}
	for node, want := range map[string]string{"n1": "n1 had its data corrupted (bit-flip, 1.000 s to 2.000 s).", "n2": "n2"} {
		v := s.suspect(nil, checker.Anomaly{Kind: "diverged", Node: node})
		if got := v.Node + v.AfterName(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAPausedLeaderIsCalledOne(t *testing.T) {
	run := &history.Run{Views: []history.View{{Time: 1001 * time.Millisecond, Node: "n1", State: "leader"}, {Time: 2 * time.Second, Node: "n1"}}}
	s := newCluster(run)
	pause := fault.Fault{Kind: "pause", Nodes: []string{"n1"}, Start: time.Second, End: 3 * time.Second}
	s.faults = []fault.Fault{pause}
	if got := s.paused("n1", pause.End, pause.End).predicate; !strings.Contains(got, "was the leader until then") {
		t.Errorf("n1 %s", got)
	}
}

func TestAStorySaysWhatAFaultDid(t *testing.T) {
	run := troubled()
	run.Evidence = append(run.Evidence, history.Evidence{Fault: 3, Kind: "clock", Step: history.StepInject, Nodes: []string{"n1"}, Proven: true, Summary: "a minute ahead"})
	got := newCluster(run).suspect(events("n3 read k null 1000 1001 ok"), checker.Anomaly{Kind: "expired-early", Node: "n3", Ops: []int{0}})
	if want := "The leader, n1, had been under the clock fault since 0.000 s (a minute ahead)."; !strings.HasSuffix(got.Story, want) {
		t.Errorf("got %q, want it to end with %q", got.Story, want)
	}
}

func TestAForeignHistoryBlamesNoState(t *testing.T) {
	ops := events("n1 write k 5 100 110 ok", "n2 read k 4 120 121 ok")
	got := newCluster(&history.Run{}).suspect(ops, checker.Anomaly{Kind: "stale-read", Node: "n2", Ops: []int{0, 2}})
	if want := (Suspect{Node: "n2", Story: "n2 returned the wrong result.", state: "Stale read"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestStaleReads(t *testing.T) {
	for _, tc := range []struct {
		name string
		ops  []string
		want []staleRead
	}{
		{"a later answer is right", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 ok", "n2 read k 1 4 5 ok", "n2 read k 2 6 7 ok"}, []staleRead{{2, 1, false}}},
		{"nobody sees the write", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 ok", "n2 read k 1 4 5 ok", "n3 read k 1 2000 2001 ok"}, []staleRead{{2, 1, true}, {3, 1, true}}},
		{"nobody sees the write for a moment", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 ok", "n2 read k 1 4 5 ok", "n3 read k 1 6 7 ok"}, []staleRead{{2, 1, false}, {3, 1, false}}},
		{"the initial value", []string{"n1 write k 1 0 1 ok", "n2 read k null 2 3 ok"}, []staleRead{{1, 0, false}}},
		{"on another key", []string{"n1 write a 1 0 1 ok", "n2 read b null 2 3 ok"}, nil},
		{"written twice", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 ok", "n1 write k 1 4 5 ok", "n2 read k 1 6 7 ok"}, nil},
		{"a cas from an old value", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 ok", "n2 cas k [1,3] 4 5 ok"}, []staleRead{{2, 1, false}}},
		{"nobody knows when it was written", []string{"n1 write k 1 0 1 info", "n1 write k 2 2 3 ok", "n2 read k 1 4 5 ok"}, nil},
		{"a write that failed", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 fail", "n2 read k 1 4 5 ok"}, nil},
	} {
		if got := staleReads(events(tc.ops...)); !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %+v, want %+v", tc.name, got, tc.want)
		}
	}
}

// analyze returns the analysis of the troubled run with these events and one stale read.
func analyze(lines []string, a checker.Anomaly) Analysis {
	a.Kind = "stale-read"
	broken := checker.Result{Checker: "linearizable", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{a}}
	return Analyze(troubled(), events(lines...), []checker.Result{broken}, broken.Anomalies)
}

func TestStatesAreOneCauseIfNoFaultIsNeeded(t *testing.T) {
	calm := []string{"n2 write a 1 1000 1001 ok", "n1 read a null 1002 1003 ok"}
	faulty := []string{"n2 write b 1 7000 7001 ok", "n1 read b null 7002 7003 ok", "n2 write c 1 13100 13101 ok", "n3 read c null 13102 13103 ok"}
	for want, lines := range map[string][]string{
		"Stale read, even on healthy nodes: 3 keys in 3;":               slices.Concat(calm, faulty),
		"Partitioned node: 1 key in 1;Node just restarted: 1 key in 1;": faulty,
	} {
		got := ""
		for _, c := range analyze(lines, checker.Anomaly{Key: events(lines...)[0].Key, Node: "n1", Ops: []int{0, 2}}).Causes {
			got += fmt.Sprintf("%s: %s in %d;", c.Name, c.Count(), len(c.Parts()))
		}
		if got != want {
			t.Errorf("got the causes %q, want %q", got, want)
		}
	}
}

func TestExamplesAreNotGivenAsTotals(t *testing.T) {
	p := analyze([]string{"n1 txn k 1 1000 1010 ok"}, checker.Anomaly{Key: "k", Ops: []int{0}})
	if got := p.Causes[0].Count(); got != "1 example" {
		t.Errorf("the group counts %q", got)
	}
}

func TestAWriteThatIsReadLaterWasNotLost(t *testing.T) {
	for later, want := range map[string]string{"5": "n1", "null": "n3"} {
		lines := []string{"n3 write k 5 11900 11950 ok", "n1 read k null 12010 12011 ok", "n1 read k " + later + " 12100 12101 ok"}
		if got := analyze(lines, checker.Anomaly{Key: "k", Node: "n1", Ops: []int{0, 2}}).Suspects[0]; got.Node != want {
			t.Errorf("%s is read later: blames %q, want %q: %s", later, got.Node, want, got.Story)
		}
	}
}

// TestTheRestOfTheRunDecidesBetweenTwoReads has a write that one node shows and n2 then misses,
// both before it is acknowledged.
func TestTheRestOfTheRunDecidesBetweenTwoReads(t *testing.T) {
	for _, tc := range []struct {
		name, first, value string
		reads              int // of n2, after another write
		want               string
	}{
		{"n2 never lags", "n1", "1", minReads, "n1"},
		{"n2 lags", "n1", "null", minReads, "n2"},
		{"too few reads", "n1", "1", 3, ""},
		{"the first does not lead", "n3", "1", minReads, ""},
		{"both on one node", "n2", "1", 3, "n2"},
	} {
		lines := []string{"n3 write k 5 2000 2050 ok", tc.first + " read k 5 2010 2011 ok", "n2 read k 4 2020 2021 ok", "n1 write other 1 3000 3001 ok"}
		for i := range tc.reads {
			lines = append(lines, fmt.Sprintf("n2 read other %s %d %d ok", tc.value, 3002+2*i, 3003+2*i))
		}
		got := analyze(lines, checker.Anomaly{Key: "k", Node: "n2", Ops: []int{0, 2, 4}}).Suspects[0]
		if got.Node != tc.want {
			t.Errorf("%s: blames %q, want %q: %s", tc.name, got.Node, tc.want, got.Story)
		}
	}
}

// TestFaultsCountByTheirEffects has n3 return a stale value just after a fault on it was healed.
func TestFaultsCountByTheirEffects(t *testing.T) {
	for _, tc := range []struct {
		kind    string
		effects []history.Effect // none: evidence from an older version
		want    string
	}{
		{"evict", []history.Effect{history.EffectExit}, "Node just restarted"},
		{"evict", nil, "Node just restarted"},
		{"lose-node", nil, "Node just restarted"},
		{"reboot", []history.Effect{history.EffectExit, history.EffectKill}, "Node just restarted"},
		{"hibernate", []history.Effect{history.EffectPause}, "Node just resumed after a pause"},
		{"reboot", nil, "Follower under no fault"},
	} {
		run := troubled()
		e := history.Evidence{Fault: 3, Kind: tc.kind, Effects: tc.effects, Nodes: []string{"n3"}, Proven: true}
		inject, heal := e, e
		inject.Step, inject.Time = history.StepInject, 16*time.Second
		heal.Step, heal.Time = history.StepHeal, 17*time.Second
		run.Evidence = append(run.Evidence, inject, heal)
		ops := events("n2 write k 5 17100 17110 ok", "n3 read k 4 17120 17121 ok")
		got := newCluster(run).suspect(ops, checker.Anomaly{Kind: "stale-read", Node: "n3", Ops: []int{0, 2}})
		if got.Node != "n3" || got.state != tc.want {
			t.Errorf("%s with effects %v: got %+v, want n3 as %q", tc.kind, tc.effects, got, tc.want)
		}
	}
}

func TestACustomFaultCutsLinks(t *testing.T) {
	run := troubled()
	run.Plan.Faults[0].Kind = "unplug"
	run.Evidence[0].Kind, run.Evidence[0].Effects = "unplug", []history.Effect{history.EffectCut}
	ops := events("n1 write k 5 5500 5510 ok", "n2 read k 4 9000 9001 ok")
	got := newCluster(run).suspect(ops, checker.Anomaly{Kind: "lost-write", Node: "n2", Ops: []int{0, 2}})
	if got.Node != "n1" || got.state != partitionedState {
		t.Errorf("got %+v, want n1 as a partitioned node", got)
	}
}

func TestOneNodeLeavesNoDoubt(t *testing.T) {
	run := &history.Run{Test: history.Test{System: "kv", Nodes: 1}}
	ops := events("n1 write k 5 100 110 ok", "n1 read k 4 9000 9001 ok")
	got := newCluster(run).suspect(ops, checker.Anomaly{Kind: "lost-write", Node: "n1", Ops: []int{0, 2}})
	if got.Story != "n1 acknowledged write 5 at 0.110 s." || got.state != "Lost write" {
		t.Errorf("got %+v", got)
	}
}

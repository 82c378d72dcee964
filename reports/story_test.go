package reports

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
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
	fault := func(id int, kind string, from, to int, e history.Evidence) {
		e.Fault, e.Kind, e.Step, e.Time, e.Proven = id, kind, history.StepInject, time.Duration(from)*time.Second, true
		run.Evidence = append(run.Evidence, e, history.Evidence{Fault: id, Kind: kind, Step: history.StepHeal, Time: time.Duration(to) * time.Second, Nodes: e.Nodes, Proven: true})
		run.Plan.Faults = append(run.Plan.Faults, history.PlannedFault{ID: id, Kind: kind})
	}
	fault(1, "partition", 5, 8, history.Evidence{Nodes: []string{"n1"}, Links: [][2]string{{"n1", "n2"}, {"n2", "n1"}, {"n1", "n3"}, {"n3", "n1"}}})
	fault(2, "kill", 12, 13, history.Evidence{Nodes: []string{"n3"}})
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

// troubledWith returns the troubled run with a history of these events.
func troubledWith(lines []string) *history.Run {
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
		want       suspect
	}{
		{"stale-read", "n3", []string{"n2 write k 5 2000 2010 ok", "n3 read k 4 2020 2021 ok"}, suspect{Node: "n3", Story: "n3 gave the wrong answer. It followed n1, and was under no injected fault.", Cause: "Follower without a fault"}},
		{"stale-read", "n1", []string{"n2 write k 5 7000 7010 ok", "n1 read k 4 7020 7021 ok"}, suspect{
			Node: "n1", Story: "n1 gave the wrong answer. It led in term 1, was cut off from n2, n3 since 5.000 s, and had been replaced by n2, leader in term 2.", Cause: "Cut-off node",
		}},
		{"stale-read", "n2", []string{"n3 write k 5 6300 6310 ok", "n2 read k 4 6320 6321 ok"}, suspect{Node: "n2", Story: "n2 gave the wrong answer. It led in term 2, and had just been elected, by 6.100 s.", Cause: "New leader"}},
		{"stale-read", "n3", []string{"n2 write k 5 13100 13110 ok", "n3 read k 4 13120 13121 ok"}, suspect{
			Node: "n3", Story: "n3 gave the wrong answer. It followed n2, and was restarted lately (kill, 12.000 s to 13.000 s).", Cause: "Node just restarted",
		}},
		// The node that was read is not to blame for a write that another one lost.
		{"stale-read", "n2", []string{"n1 write k 5 5500 5510 ok", "n2 read k 4 5600 5601 ok"}, suspect{
			Node: "n1", Story: "n1 acknowledged write 5 at 5.510 s. It led in term 1, and was cut off from n2, n3 since 5.000 s.", Cause: "Cut-off node",
		}},
		{"lost-write", "n2", []string{"n2 write k 4 1000 1010 ok", "n1 write k 5 5500 5510 ok", "n2 read k 4 9000 9001 ok"}, suspect{
			Node: "n1", Story: "n1 acknowledged write 5 at 5.510 s. It led in term 1, and was cut off from n2, n3 since 5.000 s.", Cause: "Cut-off node",
		}},
		{"lost-write", "n2", []string{"n3 write k 5 4900 4990 ok", "n2 read k 4 9000 9001 ok"}, suspect{
			Node: "n1", Story: "n3 acknowledged write 5 at 4.990 s, and followed n1. n1 was cut off 10 ms later.", Cause: "Cut-off node",
		}},
		{"lost-write", "n2", []string{"n3 write k 5 11900 11950 ok", "n2 read k 4 14000 14001 ok"}, suspect{
			Node: "n3", Story: "n3 acknowledged write 5 at 11.950 s. It followed n2, and ended 50 ms later (kill).", Cause: "Node killed right after its answer",
		}},
		{"lost-write", "n2", []string{"n3 write k 5 16000 16010 ok", "n2 read k 4 17000 17001 ok"}, suspect{
			Node: "", Story: "n3 acknowledged write 5 at 16.010 s. Nothing shows which node lost it.", Cause: "Lost, cause unknown",
		}},
		{"dirty-read", "n2", []string{"n1 write k 5 5100 6100 info", "n1 read k 5 5200 5201 ok", "n2 read k 4 7000 7001 ok"}, suspect{
			Node: "n1", Story: "n1 showed a value that was not safe yet. It led in term 1, and was cut off from n2, n3 since 5.000 s.", Cause: "Cut-off node",
		}},
		// Nobody knows which of the two reads was wrong.
		{"stale-read", "n2", []string{"n3 write k 5 2000 2050 ok", "n1 read k 5 2010 2011 ok", "n2 read k 4 2020 2021 ok"}, suspect{
			Story: "Either n1 showed 5 too early, since its write was not acknowledged yet, or n2 missed it.", Cause: "Write shown before it was acknowledged",
		}},
		{"lost-on-node", "n3", []string{"n1 add k 5 12500 12510 ok", "n3 list k [] 19000 19001 ok"}, suspect{
			Node: "n3", Story: "n3 lacks what other nodes have. When n1 acknowledged add 5, it did not run (kill, 12.000 s to 13.000 s).", Cause: "Node that lacks what others have",
		}},
		// n1 had its quorum again when it answered.
		{"stale-read", "n3", []string{"n1 write k 5 7900 8500 ok", "n3 read k 4 8600 8601 ok"}, suspect{Node: "n3", Story: "n3 gave the wrong answer. It followed n2, and was under no injected fault.", Cause: "Follower without a fault"}},
		// n3 last said that it followed n1, but could not reach it.
		{"lost-write", "n2", []string{"n3 write k 5 6050 6060 ok", "n2 read k 4 9000 9001 ok"}, suspect{
			Story: "n3 acknowledged write 5 at 6.060 s. Nothing shows which node lost it.", Cause: "Lost, cause unknown",
		}},
		// The nodes had not been asked yet, or n1 was about to step down.
		{"stale-read", "n3", []string{"n2 write k 5 10 20 ok", "n3 read k 4 30 31 ok"}, suspect{Node: "n3", Story: "n3 gave the wrong answer. It followed n1, and was under no injected fault.", Cause: "Follower without a fault"}},
		{"lost-write", "n2", []string{"n1 write k 5 7950 7960 ok", "n2 read k 4 9000 9001 ok"}, suspect{
			Node: "n1", Story: "n1 acknowledged write 5 at 7.960 s. It was last seen leading, and was cut off from n2, n3 since 5.000 s.", Cause: "Cut-off node",
		}},
		// Any node would have shown it.
		{"duplicate-elements", "n3", []string{"n3 txn k 1 6500 6510 ok"}, suspect{
			Story: "n3 showed it, but need not have caused it. It followed n2, and was under no injected fault but cut links to n1. The leader n2 had just been elected, by 6.100 s.", Cause: "Duplicate elements",
		}},
		{"nonlinearizable", "n3", []string{"n3 read k 1 1000 1010 ok"}, suspect{Story: "n3 showed it, but need not have caused it. It followed n1, and was under no injected fault.", Cause: "Nonlinearizable"}},
		{"panic", "n1", nil, suspect{Node: "n1", Cause: "Panic"}},
		{"G1c", "", []string{"n1 txn k 1 1000 1010 ok"}, suspect{Cause: "G1c"}},
	} {
		ops := events(tc.ops...)
		a := checker.Anomaly{Kind: tc.kind, Node: tc.node}
		for _, o := range ops {
			a.Ops = append(a.Ops, o.Index)
		}
		got := newScene(run, faults(run)).suspect(ops, a)
		if acked := strings.Contains(got.Story, "acknowledged write") || strings.Contains(got.Story, "acknowledged add"); acked != (got.Lost > 0) {
			t.Errorf("%s %q: acknowledged at %s", tc.kind, tc.ops, got.Lost)
		}
		if got.Lost, got.Mistake = 0, otherMistake; got != tc.want {
			t.Errorf("%s %q:\ngot  %+v\nwant %+v", tc.kind, tc.ops, got, tc.want)
		}
	}
}

func TestADivergedNodeIsToldWithItsDamage(t *testing.T) {
	flip := fault{Kind: "bit-flip", Nodes: []string{"n1"}, State: faultProven, Start: time.Second, End: 2 * time.Second}
	s := newScene(troubled(), []fault{flip})
	for node, want := range map[string]string{"n1": "n1 had its data damaged (bit-flip, 1.000 s to 2.000 s).", "n2": "n2"} {
		v := violation{Suspect: s.suspect(nil, checker.Anomaly{Kind: "diverged", Node: node})}
		if got := v.blame(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAPausedLeaderIsCalledOne(t *testing.T) {
	run := &history.Run{Views: []history.View{{Time: 1001 * time.Millisecond, Node: "n1", State: "leader"}, {Time: 2 * time.Second, Node: "n1"}}}
	s := newScene(run, nil)
	pause := fault{Kind: "pause", Nodes: []string{"n1"}, Start: time.Second, End: 3 * time.Second}
	s.faults = []fault{pause}
	if got := s.paused("n1", pause.End, pause.End).Told; !strings.Contains(got, "had led") {
		t.Errorf("n1 %s", got)
	}
}

func TestAStorySaysWhatAFaultDid(t *testing.T) {
	run := troubled()
	run.Evidence = append(run.Evidence, history.Evidence{Fault: 3, Kind: "clock", Step: history.StepInject, Nodes: []string{"n1"}, Proven: true, Summary: "a minute ahead"})
	got := newScene(run, faults(run)).suspect(events("n3 read k null 1000 1001 ok"), checker.Anomaly{Kind: "expired-early", Node: "n3", Ops: []int{0}})
	if want := "The leader n1 was under the clock fault since 0.000 s (a minute ahead)."; !strings.HasSuffix(got.Story, want) {
		t.Errorf("got %q, want it to end with %q", got.Story, want)
	}
}

func TestAForeignHistoryBlamesNoState(t *testing.T) {
	ops := events("n1 write k 5 100 110 ok", "n2 read k 4 120 121 ok")
	got := newScene(&history.Run{}, nil).suspect(ops, checker.Anomaly{Kind: "stale-read", Node: "n2", Ops: []int{0, 2}})
	if want := (suspect{Node: "n2", Story: "n2 gave the wrong answer.", Cause: "Stale read"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestOutdatedAnswers(t *testing.T) {
	for _, tc := range []struct {
		name string
		ops  []string
		want []outdated
	}{
		{"a later answer is right", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 ok", "n2 read k 1 4 5 ok", "n2 read k 2 6 7 ok"}, []outdated{{2, 1, false}}},
		{"nobody sees the write", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 ok", "n2 read k 1 4 5 ok", "n3 read k 1 2000 2001 ok"}, []outdated{{2, 1, true}, {3, 1, true}}},
		{"nobody sees the write for a moment", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 ok", "n2 read k 1 4 5 ok", "n3 read k 1 6 7 ok"}, []outdated{{2, 1, false}, {3, 1, false}}},
		{"the initial value", []string{"n1 write k 1 0 1 ok", "n2 read k null 2 3 ok"}, []outdated{{1, 0, false}}},
		{"on another key", []string{"n1 write a 1 0 1 ok", "n2 read b null 2 3 ok"}, nil},
		{"written twice", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 ok", "n1 write k 1 4 5 ok", "n2 read k 1 6 7 ok"}, nil},
		{"a cas from an old value", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 ok", "n2 cas k [1,3] 4 5 ok"}, []outdated{{2, 1, false}}},
		{"nobody knows when it was written", []string{"n1 write k 1 0 1 info", "n1 write k 2 2 3 ok", "n2 read k 1 4 5 ok"}, nil},
		{"a write that failed", []string{"n1 write k 1 0 1 ok", "n1 write k 2 2 3 fail", "n2 read k 1 4 5 ok"}, nil},
	} {
		if got := outdatedAnswers(events(tc.ops...)); !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %+v, want %+v", tc.name, got, tc.want)
		}
	}
}

// TestASecondCauseIsNotHidden has many keys with one cause, which checkers explain, and one key
// with another cause, which they only count.
func TestASecondCauseIsNotHidden(t *testing.T) {
	var lines []string
	for i := range 30 {
		lines = append(lines, fmt.Sprintf("n2 write k%d 1 %d %d ok", i, 1000+10*i, 1001+10*i), fmt.Sprintf("n3 read k%d null %d %d ok", i, 1002+10*i, 1003+10*i))
	}
	lines = append(lines, "n1 write lost 7 5500 5510 ok", "n2 read lost null 9000 9001 ok", "n3 read lost null 9002 9003 ok")
	run := troubledWith(lines)
	known := checker.Anomaly{Kind: "stale-read", Key: "k0", Node: "n3", Rule: "the promise", Summary: "n3 answered null.", Ops: []int{0, 2}}
	rep := checker.NewReport([]checker.Result{{Checker: "linearizable", Verdict: checker.Invalid, Summary: "n3 answered null. (31 of 31 keys)", Anomalies: []checker.Anomaly{known}}}, nil)
	p := newPage(run, rep)
	var groups []string
	for _, c := range p.Causes {
		groups = append(groups, c.Line())
	}
	if want := []string{"Follower without a fault: 30 keys (stale-read), see 1", "Cut-off node: 1 key (lost-write), see 2"}; !slices.Equal(groups, want) {
		t.Fatalf("got the groups %q, want %q", groups, want)
	}
	second := p.Anomalies[1]
	if second.Suspect.Node != "n1" || second.Key != "lost" || second.Rule != "the promise" || second.Time != "acknowledged at 5.510 s, missing at 9.001 s" || !strings.Contains(second.Summary, "the acknowledged write is lost") {
		t.Errorf("the second cause has the example %+v", second)
	}
	if p.Scale() != "(31 of 31 keys)" {
		t.Errorf("the head says %q of the other keys", p.Scale())
	}
}

// pageOf returns the page of the troubled run with these events and one stale read.
func pageOf(lines []string, a checker.Anomaly) pageData {
	a.Kind = "stale-read"
	broken := checker.Result{Checker: "linearizable", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{a}}
	return newPage(troubledWith(lines), checker.NewReport([]checker.Result{broken}, nil))
}

func TestStatesAreOneCauseIfNoFaultIsNeeded(t *testing.T) {
	calm := []string{"n2 write a 1 1000 1001 ok", "n1 read a null 1002 1003 ok"}
	faulty := []string{"n2 write b 1 7000 7001 ok", "n1 read b null 7002 7003 ok", "n2 write c 1 13100 13101 ok", "n3 read c null 13102 13103 ok"}
	for want, lines := range map[string][]string{
		"Stale read, on healthy nodes too: 3 keys in 3;":            slices.Concat(calm, faulty),
		"Cut-off node: 1 key in 1;Node just restarted: 1 key in 1;": faulty,
	} {
		got := ""
		for _, c := range pageOf(lines, checker.Anomaly{Key: events(lines...)[0].Key, Node: "n1", Ops: []int{0, 2}}).Causes {
			got += fmt.Sprintf("%s: %s in %d;", c.Name, c.Count(), len(c.parts()))
		}
		if got != want {
			t.Errorf("got the causes %q, want %q", got, want)
		}
	}
}

func TestExamplesAreNotGivenAsTotals(t *testing.T) {
	p := pageOf([]string{"n1 txn k 1 1000 1010 ok"}, checker.Anomaly{Key: "k", Ops: []int{0}})
	if got := p.Causes[0].Count(); got != "1 example" {
		t.Errorf("the group counts %q", got)
	}
}

func TestAWriteThatIsReadLaterWasNotLost(t *testing.T) {
	for later, want := range map[string]string{"5": "n1", "null": "n3"} {
		lines := []string{"n3 write k 5 11900 11950 ok", "n1 read k null 12010 12011 ok", "n1 read k " + later + " 12100 12101 ok"}
		if got := pageOf(lines, checker.Anomaly{Key: "k", Node: "n1", Ops: []int{0, 2}}).Anomalies[0].Suspect; got.Node != want {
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
		{"n2 never lags", "n1", "1", minFreshReads, "n1"},
		{"n2 lags", "n1", "null", minFreshReads, "n2"},
		{"too few reads", "n1", "1", 3, ""},
		{"the first does not lead", "n3", "1", minFreshReads, ""},
		{"both on one node", "n2", "1", 3, "n2"},
	} {
		lines := []string{"n3 write k 5 2000 2050 ok", tc.first + " read k 5 2010 2011 ok", "n2 read k 4 2020 2021 ok", "n1 write other 1 3000 3001 ok"}
		for i := range tc.reads {
			lines = append(lines, fmt.Sprintf("n2 read other %s %d %d ok", tc.value, 3002+2*i, 3003+2*i))
		}
		got := pageOf(lines, checker.Anomaly{Key: "k", Node: "n2", Ops: []int{0, 2, 4}}).Anomalies[0].Suspect
		if got.Node != tc.want {
			t.Errorf("%s: blames %q, want %q: %s", tc.name, got.Node, tc.want, got.Story)
		}
	}
}

func TestTheHeadlinesViolationIsTheFirst(t *testing.T) {
	run, rep := small["invalid"].run()
	other := checker.Result{Checker: "recovery", Verdict: checker.Unknown, Anomalies: []checker.Anomaly{{Kind: "no-restart", Summary: "n1 did not start again."}}}
	rep = checker.NewReport(append([]checker.Result{other}, rep.Results...), nil)
	p := newPage(run, rep)
	if !p.Headlined() || p.Anomalies[0].Kind != "stale-read" || p.Anomalies[1].Kind != "no-restart" {
		t.Errorf("the reason is %q, and the first violation is %s", p.Reason, p.Anomalies[0].Kind)
	}
}

func TestFaultsOfAStory(t *testing.T) {
	list := []band{{Label: "kill n1", From: 1e9, To: 3e9}, {Label: "pause n2", From: 4e9, To: 5e9}}
	for _, tc := range []struct {
		from, to int64
		want     string
	}{
		{2e9, 21e8, "kill n1 (1.000 s to 3.000 s)"},
		{35e8, 36e8, "just over: kill n1 (1.000 s to 3.000 s)"},
		{45e8, 46e8, "pause n2 (4.000 s to 5.000 s); just over: kill n1 (1.000 s to 3.000 s)"},
		{9e9, 91e8, "none"},
	} {
		if got := (focus{Began: tc.from, When: tc.to}).faults(list); got != tc.want {
			t.Errorf("from %d to %d: got %q, want %q", tc.from, tc.to, got, tc.want)
		}
	}
}

package judge

import (
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/workloads"
)

// withoutN2 returns a run in which n1 and then n2 lead. A storm ends with a kill of n2, and no
// request succeeds for a minute. If elects, n1 leads again meanwhile.
func withoutN2(design history.Design, elects bool) *history.Run {
	const kill, heal = 10 * time.Second, 70 * time.Second
	r := &history.Run{Test: history.Test{Nodes: 3, Design: design, Recovery: history.Duration(20 * time.Second), Survives: []string{"kill"}}}
	leads := func(at time.Duration, leader string, term uint64, followers ...string) {
		r.Views = append(r.Views, history.View{Time: at, Node: leader, State: "leader", Leader: leader, Term: term})
		for _, node := range followers {
			r.Views = append(r.Views, history.View{Time: at, Node: node, State: "follower", Leader: leader, Term: term})
		}
	}
	leads(0, "n1", 1, "n2", "n3")
	if leads(time.Second, "n2", 2, "n1", "n3"); elects {
		leads(kill+time.Second, "n1", 3, "n3")
	}
	r.Plan.Faults = []history.PlannedFault{{ID: 1, Kind: "kill", Lane: history.MajorityLane}}
	r.Evidence = []history.Evidence{
		{Fault: 1, Kind: "kill", Step: history.StepInject, Time: kill, Nodes: []string{"n2"}, Proven: true},
		{Fault: 1, Kind: "kill", Step: history.StepHeal, Time: heal, Proven: true, Measures: map[string]float64{history.MeasureNoProgress: 40_000}},
	}
	for at := time.Second; at < heal; at += time.Second {
		op := history.Op{Index: len(r.History), Time: at, Type: history.Invoke, F: "read", Node: "n1"}
		r.History = append(r.History, op)
		if op.Index, op.Time, op.Type = op.Index+1, at+time.Millisecond, history.OK; at >= kill {
			op.Type = history.Fail
		}
		r.History = append(r.History, op)
	}
	return r
}

func check(t *testing.T, r *history.Run) checker.Report {
	return Run(t.Context(), r, workloads.Workload{Checkers: func() []checker.Named { return nil }})
}

func TestOnlyADeclaredMajorityMustServe(t *testing.T) {
	for name, c := range map[string]struct {
		design             history.Design
		invalid, suspected bool
	}{
		"nothing is declared":       {history.Design{}, false, true},
		"any majority serves":       {history.Design{Quorum: history.AnyMajority}, true, false},
		"a majority need not serve": {history.Design{Quorum: history.OtherQuorum}, false, false},
		"n3 is a witness":           {history.Design{Witnesses: []string{"n3"}}, false, false},
		"a witness is enough":       {history.Design{Witnesses: []string{"n3"}, Quorum: history.AnyMajority}, true, false},
	} {
		report := check(t, withoutN2(c.design, true))
		_, suspected := lists.Find(report.Suspicions, func(s verdict.Suspicion) bool { return s.Declare == "majority-serves: true" })
		if (report.Verdict == checker.Invalid) != c.invalid || suspected != c.suspected {
			t.Errorf("%s: %s with %+v: %s", name, report.Verdict, report.Suspicions, report.Reason)
		}
	}
}

func TestARunCountsItsFailovers(t *testing.T) {
	for name, c := range map[string]struct {
		run  *history.Run
		want verdict.Tries
	}{
		"n1 takes over":        {withoutN2(history.Design{}, true), verdict.Tries{Tried: 1, Worked: 1}},
		"no node takes over":   {withoutN2(history.Design{}, false), verdict.Tries{Tried: 1}},
		"the primary is fixed": {withoutN2(history.Design{FixedPrimary: true}, false), verdict.Tries{}},
	} {
		report := check(t, c.run)
		got := report.Exercised()[verdict.Feature{Kind: verdict.Failover}]
		_, advised := lists.Find(report.Results, func(r checker.Result) bool {
			return r.Verdict == checker.Unknown && strings.Contains(r.Advice, "`failover: false`")
		})
		if got != c.want || advised != (got.Tried > got.Worked) {
			t.Errorf("%s: got %+v in %+v", name, got, report.Results)
		}
	}
}

func TestAFixedPrimaryNeedNotServeDuringAFault(t *testing.T) {
	for fixed, want := range map[bool]checker.Verdict{false: checker.Unknown, true: checker.Valid} {
		r := withoutN2(history.Design{FixedPrimary: fixed}, false)
		r.Plan.Faults[0].Kind, r.Plan.Faults[0].Lane, r.Evidence[0].Kind, r.Evidence[1].Kind = "pause", "", "pause", "pause"
		for i := range 400 {
			op := history.Op{Index: len(r.History), Time: 71*time.Second + time.Duration(i)*time.Millisecond, F: "read", Node: "n1"}
			op.Type = []history.Type{history.Invoke, history.OK}[i%2]
			r.History = append(r.History, op)
		}
		if got := lists.First(check(t, r).Results, func(r checker.Result) bool { return r.Checker == "evidence" }); got.Verdict != want {
			t.Errorf("with a fixed primary (%t): %s: %s", fixed, got.Verdict, got.Summary)
		}
	}
}

func TestANodeWithoutARevisionMayBeAWitness(t *testing.T) {
	r := &history.Run{Phases: []history.Phase{{Name: history.FinalPhase}}}
	for node, revision := range map[string]uint64{"n1": 7, "n2": 7, "n3": 0} {
		r.Views = append(r.Views, history.View{Node: node, State: "follower", Revision: revision})
	}
	if advice := defaultAdvice(r, "convergence"); !strings.Contains(advice, "`witnesses: [n3]`") {
		t.Errorf("got %q", advice)
	}
}

package finding

import (
	"context"
	"slices"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/internal/history/lastwrite"
	"rift/internal/search/ledger/tally"
)

func violating(name, kind string, g history.Guarantee) checker.Result {
	return checker.Result{Checker: name, Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: kind, Breaks: []history.Guarantee{g}, Ops: []int{0, 2}}}}
}

// addAndList returns a run with an add that ends in some way, and a successful list.
func addAndList(dir string, add history.Type) *history.Run {
	return &history.Run{Dir: dir, Test: history.Test{Nodes: 2, Reads: []string{"list"}}, History: history.History{
		{Type: history.Invoke, F: "add"}, {Index: 1, Type: add, F: "add"}, {Index: 2, Type: history.Invoke, F: "list"}, {Index: 3, Type: history.OK, F: "list"},
	}}
}

// withStats returns the report of a run with some results, and with the counts of its functions.
func withStats(run *history.Run, results ...checker.Result) checker.Report {
	return checker.NewReport(append(results, checker.Stats{}.Check(context.Background(), run.History)), nil)
}

func TestAPassNeedsEvidenceAndAFailureTheSameGuarantee(t *testing.T) {
	result := func(name string, v checker.Verdict) checker.Result { return checker.Result{Checker: name, Verdict: v} }
	lost, stale := violating("set", "lost", history.WritesSurvive), violating("set", "stale", history.ReadsCurrent)
	diverged, held := violating("convergence", divergence, history.ReplicasAgree), result("set", checker.Valid)
	for i, c := range []struct {
		wanted  checker.Result
		add     history.Type
		results []checker.Result
		want    tally.Result
	}{
		{lost, history.OK, []checker.Result{lost}, tally.Failed},
		{lost, history.OK, []checker.Result{held, result("evidence", checker.Unknown)}, tally.Passed},
		{lost, history.Fail, []checker.Result{held}, tally.Untested},
		{lost, history.OK, []checker.Result{result("set", checker.Unknown)}, tally.Inconclusive},
		{lost, history.OK, []checker.Result{held, result("final-reads", checker.Unknown)}, tally.Inconclusive},
		{lost, history.OK, []checker.Result{held, diverged, result("final-reads", checker.Unknown)}, tally.Hidden},
		{lost, history.OK, []checker.Result{violating("set", "unexpected", history.WritesSurvive)}, tally.Hidden},
		{lost, history.OK, []checker.Result{stale}, tally.Passed},
		{stale, history.OK, []checker.Result{lost}, tally.Hidden},
		{diverged, history.OK, []checker.Result{stale, diverged}, tally.Failed},
		{diverged, history.OK, []checker.Result{lost, diverged}, tally.Hidden},
	} {
		wanted := Wants(addAndList("", history.OK), checker.NewReport([]checker.Result{c.wanted}, nil))
		run := addAndList("", c.add)
		if got, why := Judge(run, withStats(run, c.results...), wanted...); got != c.want {
			t.Errorf("case %d: got %d (%s), want %d", i, got, why, c.want)
		}
	}
}

func TestAClientWithoutCreateCanPass(t *testing.T) {
	create := []byte("[null,1]")
	run := &history.Run{History: history.History{
		{Type: history.Invoke, F: "cas", Value: create},
		{Index: 1, Type: history.Fail, F: "cas", Value: create, Error: lastwrite.ErrNoCreate.Error()},
		{Index: 2, Type: history.Invoke, F: "cas", Value: []byte("[1,2]")},
		{Index: 3, Type: history.OK, F: "cas", Value: []byte("[1,2]")},
	}}
	if got, why := Judge(run, withStats(run), Want{}); got != tally.Passed {
		t.Errorf("got %d: %s", got, why)
	}
}

func TestAnOrdinaryCasIsNoEvidenceAboutCreate(t *testing.T) {
	cas := func(value string, outcome history.Type) history.History {
		return history.History{{Type: history.Invoke, F: "cas", Value: []byte(value)}, {Type: outcome, F: "cas", Value: []byte(value)}}
	}
	for outcome, want := range map[history.Type]tally.Result{history.OK: tally.Passed, history.Fail: tally.Untested} {
		run := &history.Run{History: append(cas("[1,2]", history.OK), cas("[null,1]", outcome)...)}
		for i := range run.History {
			run.History[i].Index = i
		}
		for _, w := range []Want{{}, {Involves: []string{"create"}}} {
			if got, why := Judge(run, withStats(run), w); got != want {
				t.Errorf("a create that ends with %v gives %d for %+v: %s", outcome, got, w, why)
			}
		}
	}
}

func TestAnAbandonThatGetsNoValueIsNoEvidence(t *testing.T) {
	for value, want := range map[string]tally.Result{"7": tally.Passed, "null": tally.Untested} {
		run := &history.Run{History: history.History{{Type: history.Invoke, F: "abandon"}, {Index: 1, Type: history.OK, F: "abandon", Value: []byte(value)}}}
		if got, why := Judge(run, withStats(run), Want{Involves: []string{"abandon"}}); got != want {
			t.Errorf("an abandon of %s gives %d: %s", value, got, why)
		}
	}
}

func TestABugKeepsItsIDWhicheverCheckerNoticesIt(t *testing.T) {
	stale, diverged := violating("set", "stale", history.ReadsCurrent), violating("convergence", divergence, history.ReplicasAgree)
	crash := violating(nodeLogs, "crash-signal", history.NoCrashes)
	shrunk := func(original checker.Result, smallest ...checker.Result) Failure {
		from, report := addAndList(t.TempDir(), history.OK), checker.NewReport([]checker.Result{original}, nil)
		s := Shrinking{Symptom: Symptoms(report)[0], From: from, To: addAndList(t.TempDir(), history.OK), Report: checker.NewReport(smallest, nil), Minimal: true}
		if err := Record(s); err != nil {
			t.Fatal(err)
		}
		return Of(from, report)[0]
	}
	first, onlyStale := shrunk(diverged, stale, diverged, crash), shrunk(stale, stale)
	if got := Group([]Failure{first, onlyStale}); len(got) != 1 || got[0].ID != first.id() || !slices.Contains(got[0].OtherIDs, onlyStale.id()) {
		t.Errorf("two forms of one bug are %+v", got)
	}
	if got := Group([]Failure{shrunk(diverged, diverged), onlyStale}); len(got) != 2 {
		t.Errorf("two bugs that never came together are %+v", got)
	}
	again, report := addAndList(t.TempDir(), history.OK), checker.NewReport([]checker.Result{stale, diverged, crash}, nil)
	if err := Inherit(again, report, first); err != nil {
		t.Fatal(err)
	}
	if got := Group(Of(again, report)); len(got) != 1 || got[0].ID != first.id() || len(got[0].Members) != 2 {
		t.Errorf("the repetition of %s has %+v", first.id(), got)
	}
}

func TestALossMayBeTheFailureOfAReadThatMissedAWriteInACrash(t *testing.T) {
	stale := checker.NewReport([]checker.Result{violating("linearizable", "stale-read", history.ReadsCurrent)}, nil)
	// run writes 1, and then reads some values. Each operation takes a step of time.
	run := func(step time.Duration, fault faultclass.Class, reads ...string) *history.Run {
		r := &history.Run{Test: history.Test{Nodes: 1, Reads: []string{"read"}}, Evidence: []history.Evidence{{Class: fault, Step: history.StepInject}}}
		r.History = history.History{{Type: history.Invoke, F: "write", Value: []byte("1")}, {Type: history.OK, F: "write", Value: []byte("1")}}
		for _, value := range reads {
			r.History = append(r.History, history.History{{Type: history.Invoke, F: "read"}, {Type: history.OK, F: "read", Value: []byte(value)}}...)
		}
		for i := range r.History {
			r.History[i].Index, r.History[i].Time = i, time.Duration(i+1)*step
		}
		return r
	}
	lost := run(time.Second, faultclass.Power, "null")
	for i, c := range []struct {
		wanted []Want
		want   tally.Result
	}{
		{ToFix(run(time.Millisecond, faultclass.Power, "null"), stale), tally.Failed},
		{ToFix(run(time.Millisecond, faultclass.Power, "null", "1"), stale), tally.Hidden},
		{ToFix(run(time.Millisecond, faultclass.Network, "null"), stale), tally.Hidden},
		{Wants(run(time.Millisecond, faultclass.Power, "null"), stale), tally.Hidden},
	} {
		if got, why := Judge(lost, stale, c.wanted...); got != c.want {
			t.Errorf("case %d: got %d (%s), want %d", i, got, why, c.want)
		}
	}
}

func TestDivergedReplicasMayCauseAStaleReadButNoLoss(t *testing.T) {
	lost, stale := violating("set", "lost", history.WritesSurvive), violating("set", "stale", history.ReadsCurrent)
	diverged, run := violating("convergence", divergence, history.ReplicasAgree), addAndList(t.TempDir(), history.OK)
	causes := func(results ...checker.Result) []Want {
		return Of(run, checker.NewReport(results, nil))[0].Divergence()
	}
	if got, _ := Judge(run, checker.NewReport([]checker.Result{diverged}, nil), causes(stale, diverged)...); got != tally.Failed {
		t.Errorf("diverged replicas give %d for %+v", got, causes(stale, diverged))
	}
	if got := slices.Concat(causes(stale), causes(lost, diverged)); len(got) > 0 {
		t.Errorf("got %+v, want none", got)
	}
}

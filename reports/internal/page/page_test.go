package page

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/reports/internal/fault"
)

// TestMeaningOfWhatNoClientSaw: only what clients saw is said to be unexplained.
func TestMeaningOfWhatNoClientSaw(t *testing.T) {
	for name, byClients := range map[string]bool{"recovery": false, "node-logs": false, "set": true} {
		rep := checker.NewReport([]checker.Result{{Checker: name, Verdict: checker.Invalid}}, nil)
		if says := strings.Contains(meaning(history.Test{}, rep), "what its clients saw"); says != byClients {
			t.Errorf("%s: the verdict is put down to what clients saw: %t, want %t", name, says, byClients)
		}
	}
}

// TestMeaningOfASystemThatStaysDown: a longer run would tell nothing more.
func TestMeaningOfASystemThatStaysDown(t *testing.T) {
	down := checker.Result{Checker: "recovery", Verdict: checker.Unknown, Anomalies: []checker.Anomaly{{Kind: "no-restart", Node: "n1"}}}
	if says := meaning(history.Test{System: "node"}, checker.NewReport([]checker.Result{down}, nil)); !strings.Contains(says, "did not recover") {
		t.Errorf("it says %q", says)
	}
}

func TestAViolationIsNeverSampled(t *testing.T) {
	ops := make([]history.Operation, 100_000)
	for i := range ops {
		ops[i].Index = 2 * i
	}
	a := checker.Anomaly{Ops: []int{2, 77_778}, Frontier: &checker.Frontier{Stuck: []int{199_998}}}
	for i := range 50_000 {
		a.Context = append(a.Context, 2*i)
	}
	s := choose(ops, []checker.Anomaly{a}, nil, 1)
	for _, at := range []int{1, 38_889, 99_999} {
		if !slices.Contains(s.places, at) || !s.proof[at] {
			t.Errorf("the operation at %d shows the violation, but the page does not get it", at)
		}
	}
	if n := len(s.places); n > allOps || n < sampledOps {
		t.Errorf("the page gets %d operations, %d to %d are due", n, sampledOps, allOps)
	}
	if !slices.IsSorted(s.places) {
		t.Error("the operations are out of order")
	}
}

func TestLongResultsAreCut(t *testing.T) {
	parts := make([]checker.Result, 500)
	for i := range parts {
		parts[i].Verdict = checker.Valid
	}
	parts[499].Verdict = checker.Invalid
	rows := make([][]string, 500)
	got := shorten([]checker.Result{{Parts: parts, Table: &checker.Table{Rows: rows}}})[0]
	if len(got.Parts) != maxParts || got.Parts[0].Verdict != checker.Invalid || len(got.Table.Rows) != maxRows || got.Omitted == "" {
		t.Errorf("got %d parts, the first %s, %d rows, %q", len(got.Parts), got.Parts[0].Verdict, len(got.Table.Rows), got.Omitted)
	}
}

func TestAReportShowsRolesBesideNames(t *testing.T) {
	view := func(at time.Duration, node string, term uint64) history.View {
		return history.View{Time: at * time.Second, Node: node, State: "leader", Term: term}
	}
	etcd, postgres := view(1, "n1", 7), view(1, "n2", 2)
	etcd.Internal = true
	run := &history.Run{
		Test:  history.Test{Nodes: 2, Cluster: "docker", Roles: []string{"etcd", "postgres"}},
		Views: []history.View{etcd, postgres, view(9, "n2", 2)},
		History: history.History{
			{Index: 0, Time: time.Second, Type: history.Invoke, F: "read", Node: "n2"},
			{Index: 1, Time: 2 * time.Second, Type: history.OK, F: "read", Node: "n2"},
		},
	}
	p := New(run, checker.Report{})
	shown, err := json.Marshal(p.Data)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"nodes":["n2 (postgres)"]`, `"node":"n1 (etcd)"`, `"leads":""`} {
		if !strings.Contains(string(shown), want) {
			t.Errorf("%s is not in %s", want, shown)
		}
	}
	if len(p.Data.Roles.Rivals) > 0 || len(p.Leaders) != 1 || p.Leaders[0].Node != "n2" {
		t.Errorf("leaders of two roles are rivals: %+v, %+v", p.Data.Roles.Rivals, p.Leaders)
	}
	if text := nodesText(run.Test); text != "etcd n1; postgres n2 (docker)" {
		t.Errorf("the nodes are %q", text)
	}
}

func TestFaultsOfAStory(t *testing.T) {
	list := []fault.Band{{Label: "kill n1", From: 1e9, To: 3e9}, {Label: "pause n2", From: 4e9, To: 5e9}}
	for _, tc := range []struct {
		from, to int64
		want     string
	}{
		{2e9, 21e8, "kill n1 (1.000 s to 3.000 s)"},
		{35e8, 36e8, "none; healed shortly before: kill n1 (1.000 s to 3.000 s)"},
		{45e8, 46e8, "pause n2 (4.000 s to 5.000 s); healed shortly before: kill n1 (1.000 s to 3.000 s)"},
		{9e9, 91e8, "none"},
	} {
		if got := (focus{Began: tc.from, When: tc.to}).faults(list); got != tc.want {
			t.Errorf("from %d to %d: got %q, want %q", tc.from, tc.to, got, tc.want)
		}
	}
}

package judge

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

// TestOneNodeIsNotAskedToAgree: a good run of a single node must not end unknown for want of
// another one.
func TestOneNodeIsNotAskedToAgree(t *testing.T) {
	view := func(node string) history.View {
		return history.View{Node: node, State: "leader", Revision: 1, StateHash: "a"}
	}
	load, err := runspec.FindWorkload("set")
	if err != nil {
		t.Fatal(err)
	}
	for nodes, want := range map[int]bool{1: false, 2: true} {
		other := view("n3")
		other.Internal = true // of another role
		run := &history.Run{Views: []history.View{view("n1"), view("n1"), other}}
		if nodes == 2 {
			run.Views = append(run.Views, view("n2"))
		}
		asked := false
		for _, r := range Run(t.Context(), run, load).Results {
			asked = asked || r.Checker == "convergence"
		}
		if asked != want {
			t.Errorf("%d nodes: whether they hold the same was asked: %v, want %v", nodes, asked, want)
		}
	}
}

func TestAMissingRecordProvesNothing(t *testing.T) {
	dir := t.TempDir()
	run := &history.Run{Dir: dir, Test: history.Test{Workload: "set"}, Problems: []string{"plan.json is missing"}}
	w, err := runspec.FindWorkload("set")
	if err != nil {
		t.Fatal(err)
	}
	for i := range 400 {
		op := history.Op{Index: 2 * i, F: "add", Type: history.Invoke, Value: json.RawMessage(fmt.Sprint(i))}
		done := op
		done.Index, done.Type = op.Index+1, history.OK
		run.History = append(run.History, op, done)
	}
	report := Run(t.Context(), run, w)
	for _, r := range report.Results {
		if r.Checker == "evidence" && (r.Verdict != checker.Unknown || !strings.Contains(r.Summary, "plan.json is missing")) {
			t.Errorf("%s: %s", r.Verdict, r.Summary)
		}
	}
	if report.Verdict == checker.Valid {
		t.Error("valid")
	}
}

// TestWhatTheClientCannotDoIsNamed has a system without cas.
func TestWhatTheClientCannotDoIsNamed(t *testing.T) {
	w, err := runspec.FindWorkload("register")
	if err != nil {
		t.Fatal(err)
	}
	for _, functions := range [][]string{{"read", "write"}, {"read", "write", "cas"}} {
		run := &history.Run{Test: history.Test{System: "kv", Without: w.Without(functions)}}
		notes := strings.Join(Run(t.Context(), run, w).Notes, "\n")
		if told := strings.Contains(notes, "Not tested: cas, which the kv client does not support."); told != (len(functions) == 2) {
			t.Errorf("with %v the notes are %q", functions, notes)
		}
	}
}

package replicas

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker/internal/checkertest"
	"rift/checker/verdict"
	"rift/harness/history"
)

// viewAt is what a node told in the second s.
func viewAt(s int, node string, revision uint64, hash string) history.View {
	return history.View{Time: time.Duration(s) * time.Second, Node: node, State: "follower", Revision: revision, StateHash: hash}
}

// applied are views of nodes that have applied the log up to an index.
func applied(index uint64, views ...history.View) []history.View {
	for i := range views {
		views[i].Applied = index
	}
	return views
}

// allApplied are views of nodes that have applied the whole log.
func allApplied(views ...history.View) []history.View { return applied(12, views...) }

func TestConvergence(t *testing.T) {
	phases := []history.Phase{{Name: "main", End: 10 * time.Second}, {Name: "final", Start: 20 * time.Second, End: 30 * time.Second}}
	end := []history.View{viewAt(21, "n1", 9, "c"), viewAt(21, "n2", 9, "c"), viewAt(22, "n3", 9, "c")}
	same := "25000 26000 n1 - list ok [1,2]\n25000 26000 n2 - list ok [2,1]"
	for _, c := range []struct {
		name    string
		views   []history.View
		lists   string
		verdict verdict.Verdict
		summary string
	}{
		{"nothing", nil, "", verdict.Unknown, "convergence was not tested"},
		{"one node", []history.View{viewAt(21, "n1", 9, "c")}, "", verdict.Unknown, "convergence was not tested"},
		{"no hashes", []history.View{viewAt(21, "n1", 9, ""), viewAt(21, "n2", 9, "")}, "", verdict.Unknown, "convergence was not tested"},
		{"converged", end, "", verdict.Valid, "their state hashes matched at 1 revision, and none lagged at the end"},
		{"converged late", append([]history.View{viewAt(2, "n1", 5, "a"), viewAt(3, "n2", 4, "b")}, end...), "", verdict.Valid, "1 revision"},
		{
			"diverged", append([]history.View{viewAt(2, "n1", 5, "a"), viewAt(3, "n2", 5, "b"), viewAt(3, "n3", 5, "a")}, end...), "", verdict.Invalid,
			"The replicas diverged: at revision 5 they have 2 different states (n1, n3 | n2).",
		},
		{"diverged at the end", []history.View{viewAt(21, "n1", 9, "c"), viewAt(21, "n2", 9, "d")}, "", verdict.Invalid, "diverged: at revision 9"},
		{"one node changed its state", []history.View{viewAt(21, "n1", 9, "c"), viewAt(22, "n1", 9, "d")}, "", verdict.Invalid, "diverged: at revision 9"},
		{"behind", append([]history.View{viewAt(21, "n4", 8, "b")}, end...), "", verdict.Unknown, "n4 may not have caught up: it was at revision 8 when last polled at 21.000 s, while others were at 9"},
		{"silent", append([]history.View{viewAt(5, "n4", 8, "b")}, end...), "", verdict.Unknown, "n4 did not report its state"},
		{"unreachable", append([]history.View{{Time: 21 * time.Second, Node: "n4", State: history.Unreachable}}, end...), "", verdict.Unknown, "n4 did not report its state"},
		{"retired", append([]history.View{viewAt(5, "n4", 8, "b")}, append(slices.Clone(end), history.View{Time: 22 * time.Second, Node: "n4", State: history.Retired})...), "", verdict.Valid, "at the end"},
		{"same revisions", allApplied(viewAt(31, "n1", 9, ""), viewAt(31, "n2", 9, "")), "", verdict.Valid, "All 2 nodes ended at the same revision; no two reported a state hash for one revision"},
		{
			"a change that one node has not made", allApplied(viewAt(31, "n1", 9, ""), viewAt(31, "n2", 8, ""), viewAt(31, "n3", 9, "")), "", verdict.Invalid,
			"The replicas diverged: n1 and n2 have both applied the log up to index 12, but n1 is at revision 9 and n2 at 8.",
		},
		{"near miss of that, under load", append(allApplied(viewAt(19, "n1", 9, ""), viewAt(19, "n2", 8, "")), end...), "", verdict.Valid, "at the end"},
		{"still catching up", append(applied(10, viewAt(31, "n1", 8, ""), viewAt(50, "n1", 8, "")), allApplied(viewAt(50, "n2", 9, ""))...), "", verdict.Unknown, "n1 may not have caught up: it was at revision 8"},
		{
			"left behind", append(applied(10, viewAt(31, "n1", 8, ""), viewAt(51, "n1", 8, "")), allApplied(viewAt(51, "n2", 9, ""))...), "", verdict.Invalid,
			"n1 was stuck at revision 8 for 20 s with no faults and no writes, while n2 was at 9.",
		},
		{"went on", slices.Concat(applied(9, viewAt(31, "n1", 8, "")), applied(10, viewAt(51, "n1", 8, "")), allApplied(viewAt(51, "n2", 9, ""))), "", verdict.Unknown, "n1 may not have caught up: it was at revision 8"},
		{"lists", nil, same, verdict.Valid, "All nodes returned the same elements at the end (1 read compared)"},
		{
			"lists differ", end, "0 10 n1 - add 3 ok\n25000 26000 n1 - list ok [1,2,3]\n25000 26000 n2 - list ok [2,1]", verdict.Invalid,
			"The final reads of n1 and n2 differ in 1 element: n1 has 3, and n2 does not.",
		},
		{"near miss of lists", end, "0 10 n1 - add 3 info timeout\n25000 26000 n1 - list ok [1,2,3]\n25000 26000 n2 - list ok [2,1]", verdict.Valid, "at the end"},
		{"lists before the end", end, "5000 6000 n1 - list ok [1]\n5000 6000 n2 - list ok []\n" + same, verdict.Valid, "at the end"},
		{"bad list", end, "25000 26000 n1 - list ok 7\n25000 26000 n2 - list ok []", verdict.Unknown, "invalid value 7: must be an array"},
	} {
		r := Convergence{Views: c.views, Phases: phases}.Check(context.Background(), checkertest.ParseScenario(t, c.lists))
		if r.Verdict != c.verdict || !strings.Contains(r.Summary, c.summary) {
			t.Errorf("%s: %s: %s", c.name, r.Verdict, r.Summary)
		}
		if r.Verdict == verdict.Invalid && (r.Anomalies[0].Rule == "" || len(r.Anomalies[0].Steps) == 0) {
			t.Errorf("%s: not explained: %+v", c.name, r.Anomalies)
		}
	}
}

func TestAStuckLeaderIsNotBlamed(t *testing.T) {
	for state, want := range map[string]string{"follower": "n1", "leader": ""} {
		views := []history.View{viewAt(31, "n1", 8, ""), viewAt(51, "n1", 8, ""), viewAt(51, "n2", 9, "")}
		views[1].State = state
		r := Convergence{Views: views, Phases: []history.Phase{{Name: history.FinalPhase, End: 30 * time.Second}}}.Check(t.Context(), nil)
		if len(r.Anomalies) != 1 || r.Anomalies[0].Node != want || strings.Contains(r.Anomalies[0].Steps[0], "applied index") {
			t.Errorf("%s: got %+v, want the node %q and no applied index", state, r.Anomalies, want)
		}
	}
}

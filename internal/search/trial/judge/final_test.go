package judge

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/workloads"
)

// TestOnlyNodesThatServeMustListASet has n2 refuse the final list. That is right of a follower that
// has refused all along, and leaves the run unknown if n2 has taken adds.
func TestOnlyNodesThatServeMustListASet(t *testing.T) {
	set := workloads.All[slices.IndexFunc(workloads.All, func(w workloads.Workload) bool { return w.Name == "set" })]
	for addsAtN2, want := range map[history.Type]checker.Verdict{history.Fail: checker.Valid, history.OK: checker.Unknown} {
		r := &history.Run{Test: history.Test{Workload: set.Name, Nodes: 2}, Phases: []history.Phase{{Name: history.FinalPhase, Start: time.Second}}}
		record := func(at time.Duration, f, node string, value any, outcome history.Type) {
			text, _ := json.Marshal(value)
			for _, typ := range []history.Type{history.Invoke, outcome} {
				r.History = append(r.History, history.Op{Index: len(r.History), Time: at, Type: typ, F: f, Node: node, Value: text})
			}
		}
		var added []int
		for i := 0; i < 100; i += 2 {
			record(0, "add", "n1", i, history.OK)
			record(0, "add", "n2", i+1, addsAtN2)
			if added = append(added, i); addsAtN2 == history.OK {
				added = append(added, i+1)
			}
		}
		record(time.Second, "list", "n1", added, history.OK)
		record(time.Second, "list", "n2", nil, history.Fail)
		results := Run(t.Context(), r, set).Results
		if got := checker.NewReport(results[:2], nil); got.Verdict != want || results[1].Checker != "final-reads" {
			t.Errorf("with adds that end %s at n2: %s, want %s: %s", addsAtN2, got.Verdict, want, got.Reason)
		}
	}
}

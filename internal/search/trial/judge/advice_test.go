package judge

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

func TestAWeakerModelIsOfferedOnlyIfItExcusesTheWholeRun(t *testing.T) {
	w, err := runspec.FindWorkload("set-full")
	if err != nil {
		t.Fatal(err)
	}
	for hash, want := range map[string]bool{"a": true, "diverged": false} {
		run := &history.Run{Test: history.Test{SystemFile: "kv.yaml", Workload: w.Name, Nodes: 2}}
		for i, o := range [][3]string{{"add", "1", "1"}, {"list", "null", "[]"}, {"list", "null", "[1]"}} { // the first list is stale
			at := time.Duration(2*i+1) * time.Second
			run.History = append(run.History,
				history.Op{Index: 2 * i, Time: at, Type: history.Invoke, F: o[0], Value: json.RawMessage(o[1])},
				history.Op{Index: 2*i + 1, Time: at + time.Second, Type: history.OK, F: o[0], Value: json.RawMessage(o[2])})
		}
		run.Views = []history.View{{Node: "n1", State: "leader", Revision: 1, StateHash: "a"}, {Node: "n2", State: "follower", Revision: 1, StateHash: hash}}
		report := Run(t.Context(), run, w)
		if offered := strings.Contains(strings.Join(report.Notes, " "), "eventual=true"); report.Verdict != checker.Invalid || offered != want {
			t.Errorf("with the hash %s, the run is %s, and its notes are %q", hash, report.Verdict, report.Notes)
		}
	}
}

func TestASoakGetsOnlyAdviceThatItCanFollow(t *testing.T) {
	for _, c := range []struct {
		advice string
		gate   bool
		want   string
	}{
		{"Raise --time or --rate.", false, "Too few. Raise --run-time or --rate."},
		{"Raise --op-timeout.", false, "Too few. Raise --op-timeout."},
		{"Write a --plan.", false, "Too few."},
		{"Raise --time or --rate.", true, "Too few."},
	} {
		report := checker.Report{Reason: "Too few. " + c.advice, Results: []checker.Result{{Advice: c.advice}}}
		got := ForSoak(report, c.gate)
		if got.Reason != c.want || strings.TrimSpace("Too few. "+got.Results[0].Advice) != c.want || report.Results[0].Advice != c.advice {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

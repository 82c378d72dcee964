package judge

import (
	"encoding/json"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

func TestIsolationNeedsOverlap(t *testing.T) {
	w, err := runspec.FindWorkload("list-append")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, order, read string // order has the process of each event
		listed            bool
		want              checker.Verdict
	}{
		{"one after the other", "0011", "[1]", false, checker.Unknown},
		{"at once", "0101", "[1]", false, checker.Valid},
		{"listed operations", "0011", "[1]", true, checker.Valid},
		{"a violation", "0011", "[2]", false, checker.Invalid},
	} {
		run := new(history.Run)
		if c.listed {
			run.Test.Ops = []history.TimedOp{}
		}
		values := [][]string{{`[["append","x",1]]`, `[["append","x",1]]`}, {`[["r","x",null]]`, `[["r","x",` + c.read + `]]`}}
		for i, digit := range c.order {
			p, outcome := int(digit-'0'), history.Invoke
			if len(values[p]) == 1 {
				outcome = history.OK
			}
			run.History = append(run.History, history.Op{Index: i, Process: p, Type: outcome, F: "txn", Value: json.RawMessage(values[p][0])})
			values[p] = values[p][1:]
		}
		if r := Run(t.Context(), run, w).Results[0]; r.Verdict != c.want || strings.Contains(r.Advice, "--concurrency") != (c.want == checker.Unknown) {
			t.Errorf("%s: %s, want %s: %s %s", c.name, r.Verdict, c.want, r.Summary, r.Advice)
		}
	}
}

func TestAVerdictSaysHowMuchOfASweepWasTried(t *testing.T) {
	w, err := runspec.FindWorkload("set")
	if err != nil {
		t.Fatal(err)
	}
	requests := []history.RequestCount{{Name: "GET /a", Tried: map[string]int{"request pause": 3, "response close-connections": 1}}, {Name: "GET /b"}}
	for choice, want := range map[string]string{"message-sweep": "2 of 16", "message-sweep:no-kills": "2 of 12", "kill": ""} {
		reason := Run(t.Context(), &history.Run{Test: history.Test{Nemesis: []string{choice}}, Requests: requests}, w).Reason
		if !strings.Contains(reason, want) || strings.Contains(reason, "combinations") != (want != "") {
			t.Errorf("%s: got %q, want %q", choice, reason, want)
		}
	}
}

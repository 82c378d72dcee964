package logs

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"rift/checker/internal/checkertest"
	"rift/checker/verdict"
	"rift/harness/history"
)

// TestScenarios checks a history for each anomaly, and near misses.
func TestScenarios(t *testing.T) {
	checkertest.Scenarios(t, map[string]func(name string) verdict.Checker{
		"kafka": func(string) verdict.Checker { return Kafka{} },
	})
}

// play runs clients against a log with gaps in its offsets. Some sends fail, and some are
// indeterminate. If lossy, the log forgets its first acknowledged record.
func play(r *rand.Rand, lossy bool) (h history.History) {
	do := func(process int, f string, outcome history.Type, in, out string) {
		h = append(h, history.Op{Index: len(h), Process: process, Type: history.Invoke, F: f, Value: json.RawMessage(in)},
			history.Op{Index: len(h) + 1, Process: process, Type: outcome, F: f, Value: json.RawMessage(out)})
	}
	var log []string
	positions := make([]int, 3)
	poll := func(process, n int) {
		from := positions[process]
		positions[process] = min(len(log), from+n)
		do(process, "poll", history.OK, `[["poll"]]`, `[["poll",{"1":[`+strings.Join(log[from:positions[process]], ",")+`]}]]`)
	}
	for value, offset := 0, 0; value < 60; value, offset = value+1, offset+1+r.IntN(3) {
		process, in, pair := r.IntN(3), fmt.Sprintf(`[["send",1,%d]]`, value), fmt.Sprintf("[%d,%d]", offset, value)
		switch r.IntN(8) {
		case 0:
			do(process, "send", history.Fail, in, in)
		case 1:
			if do(100+value, "send", history.Info, in, in); r.IntN(2) == 0 {
				log = append(log, pair)
			}
		case 2:
			do(process, "assign", history.OK, "[]", "[]")
			do(process, "assign", history.OK, "[1]", "[1]")
			positions[process] = r.IntN(positions[process] + 1)
		case 3, 4:
			poll(process, r.IntN(4))
		default:
			if do(process, "send", history.OK, in, `[["send",1,`+pair+`]]`); !lossy {
				log = append(log, pair)
			}
			lossy = false
		}
	}
	poll(0, len(log))
	return h
}

func TestRandomHistories(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range checkertest.Histories(t, 100) {
		for i, want := range []verdict.Verdict{verdict.Valid, verdict.Invalid} {
			h := play(r, i == 1)
			if got := (Kafka{}).Check(t.Context(), h); got.Verdict != want || got.Counts[lostWrite] != i {
				t.Fatalf("want %s, got %s\n%s", want, checkertest.Render(got), checkertest.Lines(h))
			}
		}
	}
}

// TestAPollProvesAnIndeterminateTransaction has one that got offsets for 7 and 8 before it timed
// out. If 7 is polled then it committed, and 8 is lost.
func TestAPollProvesAnIndeterminateTransaction(t *testing.T) {
	for polled, want := range map[string]verdict.Verdict{"[[0,7]]": verdict.Invalid, "[]": verdict.Valid} {
		h := checkertest.ParseScenario(t, `
0 10 - - send [["send","a",7],["send","b",8]] info
20 30 - - send [["send","b",9]] ok [["send","b",[1,9]]]
40 50 - - poll [["poll"]] ok [["poll",{"a":`+polled+`,"b":[[1,9]]}]]`)
		h[1].Value = json.RawMessage(`[["send","a",[0,7]],["send","b",[0,8]]]`)
		if got := (Kafka{}).Check(t.Context(), h); got.Verdict != want {
			t.Errorf("with %s: want %s, got %s", polled, want, checkertest.Render(got))
		}
	}
}

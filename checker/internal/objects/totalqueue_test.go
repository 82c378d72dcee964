package objects

import (
	"context"
	"math/rand/v2"
	"strings"
	"testing"

	"rift/checker/internal/checkertest"
	"rift/checker/internal/decode"
	"rift/checker/verdict"
	"rift/harness/history"
)

// TestAtLeastOnce holds that a queue which gives a value back when nobody heard of its removal is
// not taken to break a promise.
func TestAtLeastOnce(t *testing.T) {
	r := rand.New(rand.NewPCG(52, 53))
	tally := make(map[verdict.Verdict]int)
	for range checkertest.Histories(t, 6_000) {
		o := checkertest.PlayQueue(true)
		apply, held := o.Apply, []string(nil)
		o.Apply = func(r *rand.Rand, f, in string) string {
			if len(held) > 0 && r.IntN(2) == 0 {
				apply(r, "enqueue", held[0])
				held = held[1:]
			}
			out := apply(r, f, in)
			if f == "dequeue" && out != decode.Null && r.IntN(3) == 0 {
				held = append(held, out)
				return ""
			}
			return out
		}
		h := checkertest.Perform(r, o, checkertest.Performance{Operations: 4 + r.IntN(16), Clients: 2 + r.IntN(3)})
		got := TotalQueue{FIFO: true, AtLeastOnce: true}.Check(context.Background(), h)
		if got.Verdict == verdict.Invalid {
			t.Fatalf("%s\n%s", checkertest.Render(got), checkertest.Lines(h))
		}
		tally[got.Verdict]++
	}
	if tally[verdict.Valid] < 1000 {
		t.Errorf("few histories were put to the test: %v", tally)
	}
}

// TestAQueueThatWasNotDrainedProvesNothing: 2 and 3 are acknowledged, and never come out.
func TestAQueueThatWasNotDrainedProvesNothing(t *testing.T) {
	for _, drain := range []history.Type{history.Fail, history.Info} {
		var h history.History
		for i, op := range [][2]string{{"enqueue", "1"}, {"dequeue", "1"}, {"enqueue", "2"}, {"enqueue", "3"}, {"drain", "null"}} {
			e := history.Op{Index: 2 * i, Type: history.Invoke, F: op[0], Key: "q1", Value: []byte(op[1])}
			h = append(h, e)
			if e.Index, e.Type = e.Index+1, history.OK; op[0] == "drain" {
				e.Type = drain
			}
			h = append(h, e)
		}
		if r := (TotalQueue{}).Check(t.Context(), h); r.Verdict != verdict.Unknown || !strings.Contains(r.Summary, "2 values of queue q1") {
			t.Errorf("after a drain that ended %s: %s: %s", drain, r.Verdict, r.Summary)
		}
	}
}

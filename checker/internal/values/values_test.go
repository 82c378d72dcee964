package values

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"rift/checker/internal/breach"
	"rift/checker/internal/checkertest"
	"rift/checker/linear"
	"rift/checker/verdict"
	"rift/harness/history"
)

// TestScenarios checks a history for each anomaly, and a near miss.
func TestScenarios(t *testing.T) {
	checkertest.Scenarios(t, map[string]func(name string) verdict.Checker{
		"values":      func(string) verdict.Checker { return Values{} },
		"permissions": func(string) verdict.Checker { return Permissions{} },
	})
}

// asRegister checks linearizability, with each deletion as a write of null.
type asRegister struct{}

func (asRegister) Check(ctx context.Context, h history.History) verdict.Result {
	h = slices.Clone(h)
	for i := range h {
		if h[i].F == "delete" {
			h[i].F = "write"
		}
	}
	return linear.Linearizable{Model: linear.Register()}.Check(ctx, h)
}

// randomHistory has three clients use one key. Reads return any recent value.
func randomHistory(r *rand.Rand) (h history.History) {
	written := []json.RawMessage{json.RawMessage(absent)}
	open, processes := make([]*history.Op, 3), []int{0, 1, 2}
	for i := range 16 {
		c := r.IntN(len(open))
		o := history.Op{Process: processes[c], Type: history.Invoke, Key: "k", F: "read"}
		switch {
		case open[c] != nil:
			o, open[c] = *open[c], nil
			if o.Type = []history.Type{history.OK, history.OK, history.OK, history.OK, history.Fail, history.Info}[r.IntN(6)]; o.Type == history.Info {
				processes[c] += len(open)
			}
			if o.F == "read" {
				o.Value = written[max(0, len(written)-1-r.IntN(3))]
			}
		case r.IntN(2) == 0:
			o.F, o.Value = "write", []json.RawMessage{checkertest.Number(i + 1), checkertest.Number(i + 1), json.RawMessage(empty)}[r.IntN(3)]
			if r.IntN(3) == 0 {
				o.F, o.Value = "delete", json.RawMessage(absent)
			}
			written = append(written, o.Value)
			fallthrough
		default:
			open[c] = &o
		}
		o.Index = i
		h = append(h, o)
	}
	return h
}

func TestWhatIsFoundIsNotLinearizable(t *testing.T) {
	checkertest.Aspects{
		Quick: Values{}, Whole: asRegister{}, Draw: randomHistory,
		Kinds: []string{breach.StaleRead, breach.LostWrite, resurrected, breach.DirtyRead, breach.PhantomValue},
	}.Run(t)
}

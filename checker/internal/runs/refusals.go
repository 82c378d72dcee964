package runs

import (
	"context"
	"fmt"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Refusals checks that no node accepted an admin operation or a change of members that the system
// must refuse. It takes O(f) time for f faults.
type Refusals struct {
	Evidence []history.Evidence
}

const wronglyAccepted = "wrongly-accepted"

// Check implements Checker. It ignores the history.
func (c Refusals) Check(context.Context, history.History) verdict.Result {
	r := verdict.Result{Checker: "refusals", Method: "the responses to requests that must be refused"}
	b := breach.New(breach.Guarantee{Kind: wronglyAccepted, Breaks: breach.Results, Rule: "A request that the system guarantees to refuse never succeeds."})
	answered := 0
	for _, e := range c.Evidence {
		accepted, asked := e.Measures[history.MeasureAccepted]
		if asked && e.Proven {
			answered++
		}
		if accepted > 0 {
			b.Merge(wronglyAccepted, 1, func() verdict.Anomaly {
				return verdict.Anomaly{
					Kind: wronglyAccepted, Steps: []string{e.Summary + "."},
					Summary: fmt.Sprintf("The admin operation %s succeeded %s, but must be refused.", e.Kind, words.At(e.Time)),
				}
			})
		}
	}
	r.Counts = map[string]int{"operations": answered}
	switch {
	case b.Settle(&r):
	case answered == 0:
		r.Summary = "No node responded to an operation that must be refused."
	default:
		breach.Pass(&r, "The nodes refused what they must refuse (%s).", words.Count(answered, "admin operation"))
	}
	return r
}

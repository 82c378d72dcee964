package objects

import (
	"context"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// UniqueIDs checks that "generate" never returns the same ID twice, like Maelstrom's unique-ids
// workload. It takes O(n) time.
type UniqueIDs struct{}

const duplicateID = "duplicate-id"

// Check implements Checker.
func (UniqueIDs) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "unique-ids", Category: verdict.Data, Method: "looks for duplicates among all responses"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(breach.Guarantee{Kind: duplicateID, Breaks: breach.Results, Rule: "No ID is generated twice."})
	first := make(map[string]timeline.Span, len(all))
	for _, s := range all {
		o := v.Operation(s)
		switch {
		case o.F != "generate":
			return breach.Unreadable(r, decode.UnknownFunction(o.F, "generate"))
		case o.Type != history.OK:
			continue
		}
		id := decode.Text(o.Output)
		earlier, known := first[id]
		if !known {
			first[id] = s
			continue
		}
		e := v.Operation(earlier)
		b.Add(duplicateID, []history.Operation{e, o}, "%s generated %s, which %s also generated %s.", words.Who(o), id, words.Who(e), words.At(e.Completed))
	}
	r.Counts = map[string]int{verdict.CountOperations: len(all), "identifiers": len(first)}
	switch {
	case b.Settle(&r):
	case len(first) < 2:
		r.Summary = "Fewer than two IDs were generated, so nothing was tested."
	default:
		breach.Pass(&r, "All %s are unique.", words.Count(len(first), "generated ID"))
	}
	return r
}

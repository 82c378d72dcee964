package objects

import (
	"context"
	"encoding/json"
	"fmt"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Scenarios checks that no "scenario" or "random-request" got a wrong response. The client compares
// the responses, since its later requests depend on them. It takes O(n) time.
type Scenarios struct{}

const wrongResponse = "wrong-response"

// Check implements Checker.
func (Scenarios) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "scenarios", Method: "compares each response with the one that its scenario or the client's model expects"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(breach.Guarantee{Kind: wrongResponse, Breaks: breach.Results, Rule: "Each request gets the expected response, or an error that a fault explains."})
	names, responses, unit := make(map[string]bool), 0, "scenario"
	for _, s := range all {
		o := v.Operation(s)
		var result history.ScenarioResult
		switch {
		case o.F != history.ScenarioFunction && o.F != history.RandomRequestFunction:
			return breach.Unreadable(r, decode.UnknownFunction(o.F, history.ScenarioFunction, history.RandomRequestFunction))
		case o.Type != history.OK:
			continue
		}
		if err := json.Unmarshal(o.Output, &result); err != nil {
			return breach.Unreadable(r, decode.BadValue(o, err))
		}
		names[result.Name], responses = true, responses+result.Responses
		if o.F == history.RandomRequestFunction {
			unit = "request type"
		}
		if w := result.Wrong; w != nil && b.Wants(wrongResponse) {
			what := fmt.Sprintf("line %d of the scenario %s", w.Line, result.Name)
			if w.Line == 0 {
				what = "a request (" + result.Name + ")"
			}
			b.Put(wrongResponse, []history.Operation{o}, []string{"Request: " + w.Request, "Expected: " + w.Want, "Received: " + w.Got},
				fmt.Sprintf("%s returned a wrong response to %s, which began %s.", words.Who(o), what, words.At(o.Invoked)))
		}
	}
	r.Counts = map[string]int{verdict.CountOperations: len(all), "responses": responses}
	switch {
	case b.Settle(&r):
	case responses == 0:
		r.Summary = "No scenario ran to its end, so nothing was tested."
	default:
		breach.Pass(&r, "%s, in %s.", words.All(responses, "response", "was right", "were right"), words.Count(len(names), unit))
	}
	return r
}

package objects

import (
	"context"
	"encoding/json"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Echo checks that "echo" returns its argument, by itself or as the member "echo" of an object.
// This is Maelstrom's first workload.
type Echo struct{}

const wrongEcho = "wrong-echo"

// Check implements Checker.
func (Echo) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "echo", Method: "compares each response with its request"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(breach.Guarantee{Kind: wrongEcho, Breaks: breach.Results, Rule: "A response repeats its request."})
	responses := 0
	for _, s := range all {
		o := v.Operation(s)
		if o.F != "echo" {
			return breach.Unreadable(r, decode.BadValue(o, decode.UnknownFunction(o.F, "echo")))
		}
		if o.Type != history.OK {
			continue
		}
		responses++
		var message map[string]json.RawMessage
		sent := decode.Text(o.Input)
		wrapped := json.Unmarshal(o.Output, &message) == nil && decode.Text(message["echo"]) == sent
		if !wrapped && decode.Text(o.Output) != sent {
			b.Add(wrongEcho, []history.Operation{o}, "%s returned %s for an echo of %s %s.", words.Who(o), decode.Text(o.Output), sent, words.At(o.Completed))
		}
	}
	r.Counts = map[string]int{verdict.CountOperations: len(all), "responses": responses}
	switch {
	case b.Settle(&r):
	case responses == 0:
		r.Summary = "No echo succeeded, so nothing was tested."
	default:
		breach.Pass(&r, "%s correct.", words.All(responses, "response", "was", "were"))
	}
	return r
}

package judge

import (
	"fmt"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
)

// clientChecker names the result for a client program that left requests without a response.
const clientChecker = "client"

// checkSilence returns an unknown result if the run's client program has done that.
func checkSilence(r *history.Run) []checker.Result {
	if r.Silence.Requests == 0 {
		return nil
	}
	result := checker.Result{
		Checker: clientChecker,
		Summary: fmt.Sprintf("The client program finished %s without writing a response, so Rift could not check what the store returned (first function: %s).",
			plural.Count(r.Silence.Requests, "request"), r.Silence.Function),
		Advice: "Make the program write and flush one line for each request, even if the store's value is not JSON.",
	}
	result.Exercised.Try(verdict.Feature{Kind: verdict.Client}, false)
	return []checker.Result{result}
}

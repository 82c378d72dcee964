package judge

import (
	"fmt"
	"slices"

	"rift/harness/history"
)

// hitRequests describes the faults that hit a request of a node while it was serving one of some
// operations. A sweep has so many faults that a list of all those nearby would say nothing.
func hitRequests(run *history.Run, ops []int) (sentences []string) {
	for _, e := range run.Evidence {
		if e.Step != history.StepInject || !e.Proven || e.Event == nil || e.Event.Request == "" {
			continue
		}
		if !slices.ContainsFunc(ops, func(i int) bool {
			return 0 <= i && i < len(run.History) && run.History[i].Node == e.Event.Node && run.History[i].Time <= e.Time && e.Time <= completed(run.History, i)
		}) {
			continue
		}
		what := fmt.Sprintf("a %s fault hit it %s", e.Kind, e.Event.Text)
		healed := slices.IndexFunc(run.Evidence, func(h history.Evidence) bool { return h.Fault == e.Fault && h.Step == history.StepHeal })
		if healed >= 0 && !e.Has(history.EffectDown) {
			what = run.Evidence[healed].Summary
		}
		sentences = append(sentences, fmt.Sprintf("While %s was serving it, at %.3f s, %s.", run.Test.Label(e.Event.Node), e.Time.Seconds(), what))
	}
	return sentences[:min(len(sentences), maxFaults)]
}

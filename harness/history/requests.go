package history

import (
	"fmt"
	"slices"
	"time"
)

// A RequestFault is a fault that hit a request of a node, or the response to it.
type RequestFault struct {
	Fault int // its ID in the plan
	Time  time.Duration
	Text  string // a sentence
}

// RequestFaults returns the faults that hit a request of a node while it was serving one of the
// operations that were invoked at some indexes of the history. A message sweep has so many faults
// that a list of all those nearby would say nothing.
func (r *Run) RequestFaults(invocations []int) (all []RequestFault) {
	for _, e := range r.Evidence {
		if e.Step != StepInject || !e.Proven || e.Event == nil || e.Event.Request == "" {
			continue
		}
		if !slices.ContainsFunc(invocations, func(i int) bool { return r.History.isServing(i, e.Event.Node, e.Time) }) {
			continue
		}
		what := fmt.Sprintf("a %s fault hit it %s", e.Kind, e.Event.Text)
		healed := slices.IndexFunc(r.Evidence, func(h Evidence) bool { return h.Fault == e.Fault && h.Step == StepHeal })
		if healed >= 0 && !e.Has(EffectDown) {
			what = r.Evidence[healed].Summary
		}
		text := fmt.Sprintf("At %.3f s, while %s was serving the operation, %s.", e.Time.Seconds(), r.Test.Label(e.Event.Node), what)
		all = append(all, RequestFault{e.Fault, e.Time, text})
	}
	return all
}

// isServing reports whether the operation that was invoked at an index was pending on a node at
// some time.
func (h History) isServing(invocation int, node string, at time.Duration) bool {
	if invocation < 0 || invocation >= len(h) || h[invocation].Node != node || h[invocation].Time > at {
		return false
	}
	later := h[invocation+1:]
	end := slices.IndexFunc(later, func(op Op) bool { return op.Process == h[invocation].Process })
	return end < 0 || at <= later[end].Time
}

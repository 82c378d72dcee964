package runs

import (
	"fmt"
	"slices"
	"time"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
)

// unprobed lists the write functions that the end of a run cannot try, since the final reads would
// show such a write.
var unprobed = []string{"enqueue", "add", "send", "increment"}

// checkStuckWrites makes a valid result unknown if the store has stopped accepting one of those
// functions for good, although it serves others. It may do that after harm to its files.
func (c Recovery) checkStuckWrites(r *verdict.Result, h history.History) {
	const often, long = 10, time.Second
	ops, err := h.Operations()
	if err != nil || slices.ContainsFunc(c.Evidence, func(e history.Evidence) bool {
		return e.FaultClass() == faultclass.DiskErrors || e.FaultClass() == faultclass.Damage
	}) {
		return
	}
	for _, f := range unprobed {
		if failed := c.lastFailures(ops, f); len(failed) >= often && failed[len(failed)-1].Invoked-failed[0].Invoked >= long {
			r.Verdict, r.Counts["stuck"] = verdict.Unknown, len(failed)
			r.Summary = fmt.Sprintf("The store no longer accepts writes: from %s on, %s failed while no fault was active and other requests succeeded.",
				words.Seconds(failed[0].Invoked), words.Count(len(failed), f+" request"))
			r.Advice = "Read the errors of those requests, and the nodes' logs."
		}
	}
}

// lastFailures returns the operations of a function after its last success, if there was one. It
// takes only those that follow the success of another request, while no fault was active.
func (c Recovery) lastFailures(ops []history.Operation, f string) (failed []history.Operation) {
	faults := lists.Map(faultSpans(c.Evidence), func(s faultSpan) interval { return s.interval })
	faults = append(merge(faults), interval{history.Never, history.Never})
	worked, serves := false, false
	for _, o := range ops {
		for o.Invoked > faults[0].to {
			faults, serves = faults[1:], false
		}
		switch calm := o.Completed < faults[0].from; {
		case o.Type == history.OK && o.F == f:
			worked, failed = true, nil
		case o.Type == history.OK:
			serves = calm
		case o.F == f && worked && serves && calm:
			failed, serves = append(failed, o), false
		}
	}
	return failed
}

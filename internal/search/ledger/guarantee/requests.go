package guarantee

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/objectstore/control"
)

// addRequests adds an item for each way in which each kind of request to the S3 service can fail.
// A failure does not count if its node was killed before it could act on it.
func (t *Tally) addRequests(run *history.Run, proven []history.Evidence) {
	counts := func(id int, needsCrash bool) bool {
		f := lists.First(proven, func(e history.Evidence) bool { return e.Fault == id })
		heal := lists.First(run.Evidence, func(e history.Evidence) bool { return e.Fault == id && e.Step == history.StepHeal })
		killed := func(from, to time.Duration) bool {
			return slices.ContainsFunc(proven, func(e history.Evidence) bool {
				return e.Has(history.EffectKill) && from <= e.Time && e.Time < to && slices.Contains(e.Nodes, f.Nodes[0])
			})
		}
		return len(f.Nodes) > 0 && !killed(f.Time, heal.Time) && (!needsCrash || killed(heal.Time, heal.Time+control.StallTime))
	}
	for _, name := range slices.Sorted(maps.Keys(run.Storage.Requests)) {
		for _, failure := range slices.Concat(control.Required, control.BeforeCrashes) {
			faults, applies := run.Storage.Requests[name][failure.String()]
			if !applies {
				continue
			}
			item := Item{Test: Request, Of: fmt.Sprintf("%q with %s", name, failure)}
			if failure.Stall {
				item.Test = RequestCrash
			}
			if t.Due = append(t.Due, item); slices.ContainsFunc(faults, func(id int) bool { return counts(id, failure.Stall) }) {
				t.Done = append(t.Done, item)
			}
		}
	}
}

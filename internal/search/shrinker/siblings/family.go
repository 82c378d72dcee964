package siblings

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/difference"
)

// A family is the siblings whose activities are recorded from the same time on.
type family struct {
	at      time.Duration
	toFail  variant   // is likely to give a failing one
	toPass  []variant // are likely to give passing ones
	samples []difference.Sample
	passed  []string // how each passing one differs from the run
}

func (f *family) failing() int { return len(f.samples) - len(f.passed) }

func (f *family) comparison() *difference.Comparison {
	c := &difference.Comparison{From: history.Duration(f.at), Failing: f.failing(), Passing: len(f.passed), Differences: difference.Rank(f.samples)}
	if f.toFail.after > 0 {
		c.Until = history.Duration(f.at + f.toFail.after)
	}
	const maxCalls = 100
	for _, a := range lists.First(f.samples, func(s difference.Sample) bool { return s.Failed }).Activities {
		if a.Kind == history.CalledFile && a.Outcome == "" && len(a.Frames) > 0 && len(c.Calls) < maxCalls {
			c.Calls = append(c.Calls, a)
		}
	}
	c.NoCode = !slices.ContainsFunc(f.samples, func(s difference.Sample) bool {
		return slices.ContainsFunc(s.Activities, func(a history.Activity) bool { return a.Kind == history.RanCode })
	})
	for _, what := range f.passed {
		if at := slices.IndexFunc(c.Changes, func(known difference.Change) bool { return known.What == what }); at >= 0 {
			c.Changes[at].Runs++
		} else {
			c.Changes = append(c.Changes, difference.Change{What: what, Runs: 1})
		}
	}
	slices.SortStableFunc(c.Changes, func(a, b difference.Change) int { return cmp.Compare(b.Runs, a.Runs) })
	return c
}

package guarantee

import (
	"slices"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
)

// A Need is a feature that could refute a guarantee, and that a run has tried in vain. No cell of
// that guarantee holds until the feature has worked in another run.
type Need struct {
	Guarantee Name            `json:"guarantee"`
	Feature   verdict.Feature `json:"feature"`
}

// needsOf returns the needs of a run. A function concerns service, and all that the run's workload
// and checks test. The rules, patterns and fields of a store concern its replicas.
func needsOf(test history.Test, report verdict.Report) (needs []Need) {
	tested := append(Names(test.Guarantees), Service)
	for _, r := range report.Results {
		if n := Name(r.Checks()); n != "" && !slices.Contains(standard, n) {
			tested = append(tested, n)
		}
	}
	for _, f := range report.Exercised().NeverWorked() {
		switch f.Kind {
		case verdict.Function:
			needs = lists.AddOnce(needs, lists.Map(tested, func(n Name) Need { return Need{n, f} })...)
		case verdict.Rule, verdict.Pattern, verdict.Field:
			needs = append(needs, Need{Replicas, f})
		}
	}
	return needs
}

// unexercised returns an item for each feature that could refute a cell, and has never worked. If
// the cell's events include a failover, that is such a feature too.
func (t Table) unexercised(c Cell, events []Item) []Item {
	var needed []verdict.Feature
	for _, need := range t.Evidence.Needs {
		if need.Guarantee == c.Guarantee {
			needed = append(needed, need.Feature)
		}
	}
	if slices.ContainsFunc(events, func(i Item) bool { return i.Test == Failover }) {
		needed = append(needed, verdict.Feature{Kind: verdict.Failover})
	}
	return lists.Map(t.Exercised.Lacks(needed), func(f verdict.Feature) Item { return Item{Test: Working, Of: f.String()} })
}

// leftOut returns an item for each write function that could refute a cell, and that only the
// workloads which the user has left out can check. A crash can lose the write of any function.
func (s Scope) leftOut(c Cell) (all []Item) {
	crashes := c.Guarantee == Durability && (c.Faults == faultclass.Crashes || c.Faults == faultclass.Power)
	for _, w := range s.LeftOut {
		for _, f := range w.Writes {
			if slices.Contains(s.Unchecked, f) && (crashes || slices.Contains(w.Tests, c.Guarantee)) {
				all = lists.AddOnce(all, Item{Test: OtherWrite, Of: f})
			}
		}
	}
	return all
}

package stores

import (
	"maps"
	"slices"

	"rift/internal/base/lists"
	"rift/internal/search/ledger"
)

// The search leaves out the faults and the workloads that have shown nothing in several runs.

// maxInVain is how many runs may plan a kind of fault without effect.
const maxInVain = 5

// ineffective returns the kinds of fault that many runs have planned, and that never took effect.
func (s *Subject) ineffective() []string {
	return lists.Filter(slices.Collect(maps.Keys(s.record.Faults)), func(kind string) bool {
		return !s.record.Faults[kind] && lists.Count(s.record.Runs, func(r ledger.Run) bool { return r.Ended() && slices.Contains(r.Faults, kind) }) >= maxInVain
	})
}

// usableWorkloads returns the soak's workloads without those that the store does not seem to
// support: several runs were unknown, and none had a verdict. Checklists still try them.
func (s *Subject) usableWorkloads() []string {
	const enough = 2
	usable := lists.Filter(s.series.Workloads, func(name string) bool {
		runs := lists.Filter(s.record.Runs, func(r ledger.Run) bool { return r.Workload == name })
		return slices.ContainsFunc(runs, ledger.Checked) || lists.Count(runs, func(r ledger.Run) bool { return r.Outcome == ledger.OutcomeUnknown }) < enough
	})
	if len(usable) == 0 {
		return s.series.Workloads
	}
	return usable
}

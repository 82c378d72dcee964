package stores

import (
	"fmt"
	"maps"
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
)

// A frequent failure wastes runs, and ends many before they can show a rarer one. So most runs
// leave out the feature or the fault that triggers it. If one cannot, it is skipped.
const (
	minFailures = 3  // of one kind, before the soak avoids it
	keepOneIn   = 4  // runs that have its conditions still run, since they may show other bugs
	maxSkips    = 20 // in a row
	// So many runs may plan a kind of fault in vain, before the search leaves it out.
	maxInVain = 5
)

// draw returns the next run of a sequence that is worth running.
func (s *Subject) draw(from sequence) (run Run, err error) {
	avoid, first := s.avoidable(), s.record.Turns[from.name]
	repeats := func(run Run) (ledger.Avoidance, bool) {
		has := conditionsOf(run.Entry(0))
		return lists.Find(avoid, func(a ledger.Avoidance) bool { return includes(has, a.Conditions) })
	}
	turn := first
	for ; ; turn++ {
		run, err = from.run(s.part.Number(turn), nil)
		a, likely := repeats(run)
		if err != nil || !likely || turn < from.opening || run.Test.Seed%keepOneIn == 0 || turn == first+maxSkips {
			break
		}
		s.record.AddAvoidance(a)
		if triggers := lists.Filter(run.Faults, func(kind string) bool { return slices.Contains(a.Conditions, kind) }); len(triggers) > 0 {
			milder, err := from.run(s.part.Number(turn), []string{triggers[turn%len(triggers)]})
			if _, likely := repeats(milder); err == nil && !likely {
				run = milder
				break
			}
		}
	}
	run.Source, run.Turn, run.RepeatsLater = from.name, turn, run.Test.Engine == history.Native
	return run, err
}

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

// avoidable returns the failures that the soak should avoid, each with one skipped run. A failure's
// conditions are what all of its runs had, and some other run had not. They count only if at least
// half of the runs with those conditions failed in that way.
func (s *Subject) avoidable() (all []ledger.Avoidance) {
	if s.record.Counts.Invalid < minFailures {
		return nil
	}
	var checked [][]string // the conditions of each run with a verdict
	failed := make(map[string][][]string)
	for _, r := range s.record.Runs[max(0, len(s.record.Runs)-ledger.RecentRuns):] {
		if !ledger.Checked(r) {
			continue
		}
		has := conditionsOf(r)
		if checked = append(checked, has); r.Outcome == ledger.OutcomeInvalid {
			failed[r.Alike] = append(failed[r.Alike], has)
		}
	}
	always := common(checked)
	for _, what := range slices.Sorted(maps.Keys(failed)) {
		runs := failed[what]
		conditions := slices.DeleteFunc(common(runs), func(c string) bool { return slices.Contains(always, c) })
		// A workload has other features too, so it is avoided only if nearly all its runs fail.
		share := 0.5
		if slices.Equal(conditions, runs[0][:1]) {
			share = 0.9
		}
		matching := lists.Count(checked, func(has []string) bool { return includes(has, conditions) })
		if len(runs) >= minFailures && len(conditions) > 0 && float64(len(runs)) >= share*float64(matching) {
			all = append(all, ledger.Avoidance{What: what, Conditions: conditions, Skipped: 1})
		}
	}
	return all
}

// conditionsOf returns the workload and the settings of a run that a failure may depend on, named
// as flags, and its kinds of fault. Others, such as its rate, seldom have the same value twice.
func conditionsOf(r ledger.Run) []string {
	conditions := []string{"--workload " + r.Workload}
	if r.Disk != "" {
		conditions = append(conditions, "--disk "+r.Disk)
	}
	conditions = append(conditions, fmt.Sprint("--nodes ", r.Nodes))
	for _, name := range slices.Sorted(maps.Keys(r.Options)) {
		conditions = append(conditions, "--set "+name+"="+r.Options[name])
	}
	return append(conditions, r.Faults...)
}

// common returns the conditions that all runs have.
func common(runs [][]string) []string {
	if len(runs) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(runs[0]), func(c string) bool {
		return slices.ContainsFunc(runs, func(has []string) bool { return !slices.Contains(has, c) })
	})
}

func includes(has, conditions []string) bool {
	return !slices.ContainsFunc(conditions, func(c string) bool { return !slices.Contains(has, c) })
}

package soak

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/internal/cli/plural"
	"rift/internal/prose"
)

// reachHeading is the heading above what a soak has reached, and what it has not.
const reachHeading = "Coverage"

// maxBehaviours limits the size of the record.
const maxBehaviours = 10_000

// AddBehaviour records that a run has shown a behaviour.
func (s *Soak) AddBehaviour(behaviour string, run int) {
	if s.Behaviours == nil {
		s.Behaviours = make(map[string]int)
	}
	if first, seen := s.Behaviours[behaviour]; seen && run < first || !seen && len(s.Behaviours) < maxBehaviours {
		s.Behaviours[behaviour] = run
	}
}

// AddFault records that a run could have injected a kind of fault, and whether one took effect.
func (s *Soak) AddFault(kind string, proven bool) {
	if s.Faults == nil {
		s.Faults = make(map[string]bool)
	}
	s.Faults[kind] = s.Faults[kind] || proven
}

// AddSituation records that some runs have reached a rare situation, or could have.
func (s *Soak) AddSituation(name string, runs int) {
	if s.Situations == nil {
		s.Situations = make(map[string]int)
	}
	s.Situations[name] += runs
}

// discoveries returns how many new behaviours each finished run has shown.
func (s *Soak) discoveries() (counts []int) {
	byRun := make(map[int]int)
	for _, run := range s.Behaviours {
		byRun[run]++
	}
	for _, r := range s.Runs {
		if r.Ended() {
			counts = append(counts, byRun[r.Number])
		}
	}
	return counts
}

// A soak is still exploring if at least one in exploringShare of its last quarter of runs shows a
// new behaviour. It needs minRuns runs for that to mean anything.
const (
	exploringShare = 10
	minRuns        = 20
)

// reach says what the runs have tested and what they have not, and what to change.
func (s *Soak) reach() []string {
	if len(s.Behaviours) == 0 && (!s.IsSearch() || s.Counts.Ended() == 0) {
		return nil
	}
	return slices.Concat(s.trend(), s.unreached(), s.functions(), s.gaps(), s.avoided(), s.repeats())
}

// repeats says whether the simulated runs that ran twice repeated exactly.
func (s *Soak) repeats() (lines []string) {
	twice := slices.DeleteFunc(slices.Clone(s.Runs), func(r Run) bool { return !r.Repeated })
	differing := slices.DeleteFunc(slices.Clone(twice), func(r Run) bool { return r.Difference == "" })
	if len(twice) > 0 {
		lines = append(lines, fmt.Sprintf("Of %s that ran twice, %d repeated exactly.", plural.Count(len(twice), "run"), len(twice)-len(differing)))
	}
	if len(differing) > 0 {
		lines = append(lines, fmt.Sprintf("The two runs of seed %d first differ at %s.", differing[0].Seed, differing[0].Difference))
	}
	return lines
}

// trend says whether the soak is still finding new behaviour.
func (s *Soak) trend() []string {
	counts := s.discoveries()
	if len(s.Behaviours) == 0 || len(counts) == 0 {
		return nil
	}
	recent := counts[len(counts)-max(1, len(counts)/4):]
	fruitful := len(slices.DeleteFunc(slices.Clone(recent), func(n int) bool { return n == 0 }))
	line := fmt.Sprintf("The store showed %s (kinds of log line, error, role change and crash point).", plural.Count(len(s.Behaviours), "behaviour"))
	trend := fmt.Sprintf("%d of the last %d runs showed a new one", fruitful, len(recent))
	switch {
	case len(s.Behaviours) >= maxBehaviours:
		line += " That is the limit, so later runs were not compared."
	case len(counts) < minRuns:
		line += fmt.Sprintf(" It takes %d runs to see whether that has levelled off.", minRuns)
	case fruitful*exploringShare >= len(recent):
		line += fmt.Sprintf(" %s, so a longer soak would find more: raise --time, or add machines with --part.", trend)
	default:
		line += fmt.Sprintf(" %s, so more time would add little. Give the system file more `admin:` operations, `vary:` ranges or client functions.", trend)
	}
	newest := slices.MaxFunc(slices.Sorted(maps.Keys(s.Behaviours)), func(a, b string) int { return cmp.Compare(s.Behaviours[a], s.Behaviours[b]) })
	return []string{line, fmt.Sprintf("The newest came in run %d: %s", s.Behaviours[newest], newest)}
}

// unreached lists the workloads and faults that have not been tested.
func (s *Soak) unreached() (lines []string) {
	add := func(what string, names []string, advice string) {
		if len(names) > 0 {
			lines = append(lines, fmt.Sprintf("%s: %s. %s", what, prose.List(names), advice))
		}
	}
	var unrun, undecided, unplanned []string
	ineffective := s.ineffective()
	for _, w := range s.Workloads {
		switch {
		case !slices.ContainsFunc(s.Runs, func(r Run) bool { return r.Workload == w && r.Ended() }):
			unrun = append(unrun, w)
		case !slices.ContainsFunc(s.Runs, func(r Run) bool { return r.Workload == w && (r.Outcome == OutcomeValid || r.Outcome == OutcomeInvalid) }):
			undecided = append(undecided, w)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(s.Faults)) {
		if !s.Faults[kind] && !slices.Contains(ineffective, kind) {
			unplanned = append(unplanned, kind)
		}
	}
	if s.IsSearch() && s.Counts.Invalid > 0 { // it has what it was looking for
		return nil
	}
	flag := "--workloads"
	if s.IsSearch() {
		flag = "--workload"
	}
	unmet := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Situations)), func(name string) bool { return s.Situations[name] > 0 })
	add("Workloads that never ran", unrun, "Run longer, or name them in "+flag+".")
	add("Workloads without a verdict", undecided, "Their runs' reports say why.")
	add("Faults and admin operations that were never picked", unplanned, "Run longer, or name them in --nemesis.")
	add("Rare situations that were never reached", unmet, "Some take hundreds of runs.")
	add("Faults and admin operations that never took effect", ineffective, "Their runs' reports say why, and `rift doctor` tries the faults.")
	return lines
}

// ineffective returns the kinds of fault that some run planned, and that took effect in none.
func (s *Soak) ineffective() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Faults)), func(kind string) bool {
		return s.Faults[kind] || !slices.ContainsFunc(s.Runs, func(r Run) bool { return r.Ended() && slices.Contains(r.Faults, kind) })
	})
}

// The size of the plot of behaviours, in the units of its viewBox.
const plotWidth, plotHeight = 600, 100

// Curve returns the points of a line that shows the number of behaviours after each run.
func (p page) Curve() string {
	counts, total := p.discoveries(), 0
	points := []string{fmt.Sprintf("0,%d", plotHeight)}
	for i, n := range counts {
		total += n
		points = append(points, fmt.Sprintf("%d,%d", plotWidth*(i+1)/len(counts), plotHeight-plotHeight*total/max(1, len(p.Behaviours))))
	}
	return strings.Join(points, " ")
}

package soak

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
)

// discoveries returns how many new behaviours each finished run has shown.
func (s summary) discoveries() (counts []int) {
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
func (s summary) reach() []string {
	if s.Command != nil {
		return s.repeats()
	}
	if len(s.Behaviours) == 0 && (!s.IsSearch() || s.Counts.Ended() == 0) {
		return nil
	}
	if s.IsSearch() && s.Counts.Invalid > 0 { // it has what it was looking for
		return slices.Concat(s.trend(), s.avoided(), s.repeats())
	}
	if s.IsGate() { // its length is fixed, so it needs no advice on that
		return s.cluster()
	}
	return slices.Concat(s.cluster(), s.trend(), s.unreached(), s.functions(), s.gaps(), s.avoided(), s.repeats(), s.unmatched())
}

// cluster says what the faults did to a replicated store, and how it behaves.
func (s summary) cluster() (lines []string) {
	r := s.Replication
	if r.HasLeader && r.FailedOver() { // the others never wait for a follower
		r.Evictions, r.Eviction = 0, 0
	}
	if r.Deposed > 0 && r.Writers == replication.AllWriters { // they only forward them
		r.Writers = ""
	}
	if r.Events != (replication.Events{}) {
		lines = []string{fmt.Sprintf("The runs with a verdict had %s.", prose.List(r.Counts()))}
	}
	if learned := r.Sentences(); len(learned) > 0 {
		lines = append(lines, strings.Join(learned, " "))
	}
	return lines
}

// unmatched names the entries of --known that no soak has had.
func (s summary) unmatched() []string {
	if _, entries := ledger.Stale(s.Soak); len(entries) > 0 {
		return []string{"No soak so far has had these entries of --known, so they may be stale: " + prose.FirstFew(entries, ledger.MaxShown)}
	}
	return nil
}

// repeats says which simulated runs may not replay exactly.
func (s summary) repeats() (lines []string) {
	if doubted := ledger.Doubted(s.Soak); len(doubted) > 0 {
		lines = append(lines, fmt.Sprintf("The violation of run %d was seen only from a snapshot so far; `rift replay` repeats it from boot.", doubted[0]))
	}
	if r, ok := lists.Find(s.Runs, func(r ledger.Run) bool { return r.Repeated && r.Difference != "" }); ok {
		lines = append(lines, fmt.Sprintf("Seed %d did not repeat exactly. Its two runs first differ at %s.", r.Seed, r.Difference))
	}
	return lines
}

// trend says whether the soak is still finding new behaviour.
func (s summary) trend() []string {
	counts := s.discoveries()
	if len(s.Behaviours) == 0 || len(counts) == 0 {
		return nil
	}
	// Of the older runs, the record lists only examples.
	recent := counts[len(counts)-min(max(1, len(counts)/4), ledger.RecentRuns):]
	fruitful := len(slices.DeleteFunc(slices.Clone(recent), func(n int) bool { return n == 0 }))
	line := fmt.Sprintf("The store showed %s (kinds of log line, error, role change and crash point).", plural.Count(len(s.Behaviours), "behaviour"))
	trend := fmt.Sprintf("%d of the last %d runs showed a new one", fruitful, len(recent))
	switch {
	case len(s.Behaviours) >= ledger.MaxBehaviours:
		line += " That is the limit, so later runs were not compared."
	case len(counts) < minRuns:
	case fruitful*exploringShare >= len(recent):
		line += fmt.Sprintf(" %s, so a longer soak would find more: raise --time, or add machines with --part.", trend)
	case slices.ContainsFunc(s.Guarantees, guarantee.Cell.Open) || !s.Enumeration.Finished(): // more time would finish those
	default:
		line += fmt.Sprintf(" %s, so more time would add little. Give the system file more `admin:` operations, `vary:` ranges or client functions.", trend)
	}
	return []string{line}
}

// unreached lists the workloads and faults that have not been tested.
func (s summary) unreached() (lines []string) {
	add := func(what string, names []string, advice string) {
		if len(names) > 0 {
			lines = append(lines, fmt.Sprintf("%s: %s. %s", what, prose.List(names), advice))
		}
	}
	var unrun, undecided, unplanned []string
	ineffective := ledger.Ineffective(s.Soak)
	for _, w := range s.Workloads {
		switch {
		case !slices.ContainsFunc(s.Runs, func(r ledger.Run) bool { return r.Workload == w && r.Ended() && r.Outcome != ledger.OutcomeInterrupted }):
			unrun = append(unrun, w)
		case !slices.ContainsFunc(s.Runs, func(r ledger.Run) bool {
			return r.Workload == w && (r.Outcome == ledger.OutcomeValid || r.Outcome == ledger.OutcomeInvalid)
		}):
			undecided = append(undecided, w)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(s.Faults)) {
		if !s.Faults[kind] && !slices.Contains(ineffective, kind) {
			unplanned = append(unplanned, kind)
		}
	}
	flag := "--workloads"
	if s.IsSearch() {
		flag = "--workload"
	}
	unmet := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Situations)), func(name string) bool { return s.Situations[name] > 0 })
	add("Workloads that never ran", unrun, "Run longer, or name them in "+flag+".")
	add("Workloads without a verdict", undecided, "Their runs' reports say why.")
	add("Kinds of fault that were never picked", unplanned, "Run longer, or name them in --nemesis.")
	add("Rare situations that were never reached", unmet, "Some take hundreds of runs.")
	return lines
}

// missedGrids returns a table of the functions for recovery, replication or errors that never ran.
func (s summary) missedGrids() []grid {
	g := grid{"Functions for recovery, replication or errors that never ran", [][]string{{"package", "functions"}}}
	for _, m := range s.Missed() {
		g.Rows = append(g.Rows, []string{m.Package, strings.Join(m.Functions, ", ")})
	}
	return lists.Filter([]grid{g}, func(g grid) bool { return len(g.Rows) > 1 })
}

// functions says how much of the store's code has run, and names the most that has not.
func (s summary) functions() (lines []string) {
	const packages, names = 4, 3
	var shares []string
	for _, p := range s.Functions {
		shares = append(shares, fmt.Sprintf("%s of %s in %s", plural.Thousands(p.Ran()), plural.Thousands(p.Functions), p.Program))
	}
	if len(shares) == 0 {
		return nil
	}
	line, all, total := fmt.Sprintf("Functions that ran: %s.", strings.Join(shares, ", ")), s.Missed(), 0
	for _, m := range all {
		total += len(m.Functions)
	}
	if total > 0 {
		line += fmt.Sprintf(" By their names, %s of the others are for recovery, replication or errors:", plural.Thousands(total))
	}
	lines = append(lines, line)
	for _, m := range all[:min(len(all), packages)] {
		lines = append(lines, fmt.Sprintf("Never ran in %s: %s", m.Package, prose.FirstFew(m.Functions, names)))
	}
	return lines
}

// gaps says which programs got no holds or no coverage, and why.
func (s summary) gaps() []string {
	return lists.Map(s.Gaps, func(g history.Gap) string { return g.String() + "." })
}

// avoided returns a sentence for each failure that the soak has avoided.
func (s summary) avoided() (lines []string) {
	for _, a := range s.Avoided {
		lines = append(lines, fmt.Sprintf("Skipped %s with %s, since such runs kept having this violation: %s",
			plural.Count(a.Skipped, "run"), strings.Join(a.Conditions, ", "), a.What))
	}
	return lines
}

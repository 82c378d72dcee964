package soak

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/prose"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
)

const testedHeading = "What was tested"

// A rank says how soon a terminal leaves something out to keep a summary short.
type rank int

const (
	essential rank = iota
	important
	useful
	minor
)

// A statement is a sentence or two on what was tested.
type statement struct {
	Text string
	rank rank
}

// maxNamed is how many functions or requests a statement names.
const maxNamed = 8

// tested says what the soak has tested, and what a reader might wrongly assume that it has.
func (s summary) tested() (all []statement) {
	add := func(r rank, format string, values ...string) {
		if len(values) > 0 && values[0] != "" {
			all = append(all, statement{fmt.Sprintf(format, prose.FirstFew(values, maxNamed)), r})
		}
	}
	add(essential, "%s", s.runs())
	if m := s.Merged; m != nil {
		add(useful, "It was %s.", m.String())
		add(essential, "Parts: %s.", strings.Join(m.Notes, "; "))
	}
	if s.State == ledger.Failed {
		add(essential, "%s", "It gave up after repeated errors.")
	}
	if n := s.Counts.Unknown; n > 0 && s.Gate() == checker.Valid {
		add(useful, "%s.", plural.Count(n, "run")+" proved nothing either way")
	}
	if r, ok := s.untestedWorkload(); ok && s.Gate() == checker.Valid {
		add(essential, "%s", fmt.Sprintf("No run of the workload %s had a verdict. %s", r.Workload, prose.Lead(r.Reason)))
	}
	if s.Counts.Valid+s.Counts.Invalid > 0 {
		add(important, "%s", ledger.Tried(s.Soak))
	}
	t := s.tableOf(s.Guarantees)
	checked := t.where(func(c cell) bool { return c.Runs > 0 || c.Result == guarantee.Violated && !c.Implied })
	faults := lists.Filter(t.Columns, func(class faultclass.Class) bool {
		// A class has only implied cells if its runs have all failed, and milder faults are enough.
		tookEffect := func(k guarantee.Kind) bool { return k.Class == class && s.Faults[k.Name] }
		tested := func(c cell) bool {
			return c.Faults == class && (c.Runs > 0 || c.Result == guarantee.Violated && (!c.Implied || slices.ContainsFunc(s.Scope.Faults, tookEffect)))
		}
		return class != faultclass.None && class != faultclass.Mixed && len(t.where(tested)) > 0
	})
	names := lists.Map(faults, faultclass.Class.Noun)
	if kinds := lists.Filter(slices.Sorted(maps.Keys(s.Faults)), func(kind string) bool { return s.Faults[kind] }); len(kinds) <= len(names)+1 {
		names = kinds // a class may suggest more than was injected
	}
	add(useful, "Faults: %s.", prose.List(names))
	titles := lists.Map(checked, func(c cell) string { return strings.ToLower(c.Guarantee.Title()) })
	add(minor, "Checked whether: %s.", strings.Join(lists.AddOnce(nil, titles...), "; "))
	add(minor, "Deployments: %s.", strings.Join(s.deployments(), ", "))
	if !s.IsGate() && s.Gate() == checker.Valid && ledger.Base(s.Soak) == "" {
		add(useful, "%s", t.progress())
	}
	if cases := lists.Filter(s.Rechecks, func(c ledger.Recheck) bool { return c.IsCase }); len(cases) > 0 {
		passed := lists.Count(cases, func(c ledger.Recheck) bool { return c.Verdict == checker.Valid })
		add(useful, "%s passed.", fmt.Sprintf("%d of %s", passed, plural.Count(len(cases), "regression case")))
	}
	all = append(all, s.changed()...)
	add(essential, "Rift's S3 service refused these requests as unsupported, so the code behind them was not tested: %s.", s.Unsupported...)
	add(essential, "Planned, but never took effect: %s.", ledger.Ineffective(s.Soak)...)
	if why := s.Replication.WhyNeedsNoFailover(); why != "" && slices.Contains(s.Required, ledger.Failover) {
		add(important, "%s", why)
	}
	add(important, "Left out: %s", strings.Join(s.LeftOut, " "))
	if s.Command != nil && len(s.Command.Untested) > 0 {
		add(essential, "%s", "Not everything could be tested.")
		for _, sentence := range s.Command.Untested {
			add(important, "%s", sentence)
		}
	}
	for _, leak := range s.Leaks {
		add(useful, "%s", leak)
	}
	return all
}

// untestedWorkload returns a run of a workload that has had several, all without a verdict.
func (s summary) untestedWorkload() (ledger.Run, bool) {
	unknown, checked := make(map[string]int), make(map[string]bool)
	for _, r := range s.Runs {
		if checked[r.Workload] = checked[r.Workload] || ledger.Checked(r); r.Outcome == ledger.OutcomeUnknown {
			unknown[r.Workload]++
		}
	}
	return lists.Find(s.Runs, func(r ledger.Run) bool {
		return r.Outcome == ledger.OutcomeUnknown && unknown[r.Workload] > 1 && !checked[r.Workload]
	})
}

// runs says how many runs have finished, and where.
func (s summary) runs() string {
	sizes := lists.Map(lists.Filter(s.Runs, ledger.Checked), func(r ledger.Run) int { return r.Nodes })
	finished := s.Counts.Valid + s.Counts.Invalid + s.Counts.Unknown
	text := fmt.Sprintf("%s in %s", plural.Count(finished, "run"), time.Duration(s.Worked).Round(time.Second))
	if onReal := s.realRuns(); onReal > 0 {
		return fmt.Sprintf("%s: %s on real nodes, and %s simulated.", text, plural.Thousands(onReal), plural.Thousands(finished-onReal))
	}
	if len(sizes) == 0 || slices.Max(sizes) == 0 {
		return text + "."
	}
	simulated := s.IsSearch() || s.Flags["cluster"] == history.Simulated
	nodes := plural.Count(slices.Max(sizes), map[bool]string{false: "real node", true: "simulated node"}[simulated])
	if slices.Min(sizes) < slices.Max(sizes) {
		nodes = "up to " + nodes
	}
	return fmt.Sprintf("%s, on %s.", text, nodes)
}

// realRuns counts the finished runs on real nodes, if the soak also has simulated ones.
func (s summary) realRuns() int {
	if !s.IsGate() && !slices.Contains(s.Required, ledger.RealNodes) {
		return 0
	}
	return lists.Count(s.Runs, func(r ledger.Run) bool { return !r.Simulated && r.Ended() && !ledger.Unfinished(r) })
}

// deployments returns those of the reference node that have a verdict.
func (s summary) deployments() (names []string) {
	for _, r := range s.Runs {
		if r.Deployment != "" && ledger.Checked(r) {
			names = lists.AddOnce(names, r.Deployment)
		}
	}
	return slices.Sorted(slices.Values(names))
}

// progress says how much of the table is finished, and what would finish most of the rest. It
// returns "" if no cell is open.
func (t table) progress() string {
	open := t.where(cell.Open)
	if len(open) == 0 {
		return ""
	}
	remedies := make(map[string]int)
	for _, c := range open {
		remedies[c.Remedy]++
	}
	remedy := slices.MaxFunc(slices.Sorted(maps.Keys(remedies)), func(a, b string) int { return cmp.Compare(remedies[a], remedies[b]) })
	if !t.HasHeld() {
		return "No guarantee is fully tested yet. " + remedy
	}
	return "Some guarantees are not fully tested yet. " + remedy
}

// changed names the functions that have changed since the base build or the last soak.
func (s summary) changed() (all []statement) {
	missed, known := ledger.NeverEntered(s.Soak)
	switch {
	case !known && ledger.Base(s.Soak) != "":
		return []statement{{"Rift cannot tell which functions have changed. That takes a compiled program with function names, in the simulation.", minor}}
	case !known:
		return nil
	case len(s.Changed.Functions) == 0:
		return []statement{{fmt.Sprintf("No function has changed since %s.", s.Changed.Since), useful}}
	}
	entered := lists.Filter(slices.Sorted(maps.Keys(s.Changed.Functions)), func(name string) bool { return !slices.Contains(missed, name) })
	if len(entered) > 0 {
		all = append(all, statement{fmt.Sprintf("Functions that changed since %s, and ran: %s.", s.Changed.Since, prose.FirstFew(entered, maxNamed)), useful})
	}
	if len(missed) > 0 {
		all = append(all, statement{fmt.Sprintf("Functions that changed since %s, but never ran: %s.", s.Changed.Since, prose.FirstFew(missed, maxNamed)), essential})
	}
	return all
}

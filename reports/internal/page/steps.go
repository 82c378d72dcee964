package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/prose"
	"rift/reports/internal/fault"
)

// steps says in words what a run did to the store, up to the time of its violation. A fault that
// recurs is described once.
func steps(run *history.Run, until time.Duration) []string {
	t := run.Test
	all := []string{fmt.Sprintf("Start %s with empty data directories.", plural.Count(t.Nodes, "node")), loadStep(run)}
	groups := recurring(slices.DeleteFunc(fault.List(run), func(f fault.Fault) bool { return !f.Injected() || f.Start > until }))
	for _, g := range groups[:min(len(groups), issueSteps)] {
		all = append(all, faultStep(g))
	}
	if more := len(groups) - issueSteps; more > 0 {
		all = append(all, fmt.Sprintf("Inject %s; ran.txt in the archive lists all.", plural.Count(more, "more fault")))
	}
	if !inFinalPhase(run, until) {
		return append(all, fmt.Sprintf("The violation shows at %s.", prose.Moment(until)))
	}
	return append(all, "End any faults, wait until the store serves again, and read the data.")
}

// loadStep says what the clients did.
func loadStep(run *history.Run) string {
	var functions []string
	count := 0
	for i := range run.History {
		if op := &run.History[i]; op.Type == history.Invoke && !op.Nemesis() && !inFinalPhase(run, op.Time) {
			if count++; !slices.Contains(functions, op.F) {
				functions = append(functions, op.F)
			}
		}
	}
	if count == 0 {
		return "No client operations are needed."
	}
	return fmt.Sprintf("During the following steps, let %s send %s (%s).",
		plural.Count(run.Test.Concurrency, "client"), plural.Count(count, "operation"), strings.Join(functions, ", "))
}

func inFinalPhase(run *history.Run, at time.Duration) bool {
	return slices.ContainsFunc(run.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase && at >= p.Start })
}

// recurring groups the faults that are of one kind and fell on the same crash point, in
// the order in which they began.
func recurring(list []fault.Fault) (groups [][]fault.Fault) {
	point := func(f fault.Fault) history.CrashPoint {
		if f.Awaited() == "" {
			return history.CrashPoint{}
		}
		return f.Event.Point
	}
	slices.SortStableFunc(list, func(a, b fault.Fault) int { return cmp.Compare(a.Start, b.Start) })
	for _, f := range list {
		at := slices.IndexFunc(groups, func(g []fault.Fault) bool { return g[0].Kind == f.Kind && point(g[0]) == point(f) })
		if at < 0 || len(list) <= issueSteps/2 { // a few are easier to follow one by one
			at, groups = len(groups), append(groups, nil)
		}
		groups[at] = append(groups[at], f)
	}
	return groups
}

// faultStep describes the first of a group of faults by what was measured, and counts the others.
func faultStep(group []fault.Fault) string {
	f := group[0]
	step := fmt.Sprintf("At %s: %s.", prose.Moment(f.Start), strings.TrimSuffix(cmp.Or(f.Summary, f.Label), "."))
	if f.Args != "" && f.Kind != "power" {
		step += " Settings: " + f.Args + "."
	}
	switch {
	case f.Kind == "power":
		step += " That is SIGKILL, and the loss of some or all writes that were not synced."
	case f.Has(history.EffectKill):
		step += " The signal is SIGKILL, so writes that were not synced survive."
	}
	switch {
	case !f.Healed || f.Has(history.EffectChange):
	case f.Has(history.EffectExit):
		step += fmt.Sprintf(" Restart at %s.", prose.Moment(f.End))
	case f.Has(history.EffectPause) || f.Has(history.EffectCut) || f.Has(history.EffectSlow) || f.Has(history.EffectDiskError):
		step += fmt.Sprintf(" This lasts until %s.", prose.Moment(f.End))
	}
	if n := len(group) - 1; n > 0 {
		var nodes []string
		for _, other := range group[1:] {
			nodes = append(nodes, other.Nodes...)
		}
		slices.Sort(nodes)
		step += fmt.Sprintf(" Do the same %s (%s), until %s.",
			plural.Count(n, "more time"), strings.Join(slices.Compact(nodes), ", "), prose.Moment(group[n].Start))
	}
	return step
}

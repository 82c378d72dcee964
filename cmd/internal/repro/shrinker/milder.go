package shrinker

import (
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis"
	"rift/reports"
)

// milder returns replacements for a fault that ask less of the store: a kill for a power failure or
// a failed call, a crash during ordinary work for one at a rare point, and the loss of all unsynced
// data for the loss of some. So the runs that show one bug shrink to the same faults.
func (s *Shrinker) milder(f history.PlannedFault) (all []history.PlannedFault) {
	const power, kill, loss, everything = "power", "kill", "loss", "all"
	const downTime = history.Duration(20 * time.Millisecond)
	if f.Kind == power || f.Kind == "disk-error" && f.Trigger.AtCall() { // many stores just exit then
		killed := f
		killed.Kind, killed.Args, killed.For = kill, nil, max(f.For, downTime)
		all = append(all, killed)
	}
	if f.Kind != power && f.Kind != kill {
		return all
	}
	if t := f.Trigger; t.AtCall() && t.Match != "" && !s.ordinary(*t) {
		const someCalls = 30
		anywhere := f
		anywhere.Trigger = &history.Trigger{
			On: history.OnBefore, Call: "any", Node: t.Node, Stage: history.StageServing, Nth: someCalls,
			Within: history.Duration(time.Second), Anyway: true, Optional: t.Optional,
		}
		all = append(all, anywhere)
	}
	if how := f.Args[loss]; how != "" && how != everything {
		f.Args = maps.Clone(f.Args)
		f.Args[loss] = everything
		all = append(all, f)
	}
	return all
}

// ordinary reports whether a trigger waits for a point that the run's nodes passed all the time.
func (s *Shrinker) ordinary(t history.Trigger) bool {
	return slices.ContainsFunc(s.run.Points, func(p history.PointCount) bool {
		return p.When == t.On && p.Call == t.Call && p.Stage == t.Stage && nemesis.Literal(p.Path) == t.Match && reports.OrdinaryPoint(s.run, p.CrashPoint)
	})
}

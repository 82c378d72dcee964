package crashes

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/nemesis"
	"rift/reports/store"
)

// wayTo works out from a run how to reach a point again. It returns false if that takes too many
// faults.
func (s Setup) wayTo(c history.PointCount, run *history.Run) (p crashstate.Point, ok bool) {
	if s.branches() {
		return branchTo(c, run)
	}
	p.CrashPoint = c.CrashPoint
	start, _ := store.MainPhase(run)
	// The latest crash before the point, and the latest at a call on the same file.
	since, crash, sameFile, admin := start, -1, -1, ""
	for _, e := range inOrder(run.Evidence) {
		if e.Step != history.StepInject || e.Skipped || e.Time > c.First {
			continue
		}
		if e.Has(history.EffectAdmin) {
			admin, since = e.Kind, max(since, e.Time-adminEvery/2) // a run repeats it, so that is the mean wait
		} else if e.Time >= since || crash < 0 {
			since = max(since, e.Time)
			crash = slices.IndexFunc(run.Plan.Faults, func(f history.PlannedFault) bool { return f.ID == e.Fault })
			if crash >= 0 && e.Event != nil && within(e.Event.Point.Path, c.Path) && !run.Plan.Faults[crash].Trigger.Anyway {
				sameFile = crash
			}
		}
	}
	switch c.Stage {
	case history.StageStart:
		return p, crash < 0 // after a crash, it is not the first start
	case history.StageShutdown:
		return p, true
	case history.StageServing:
		p.Wait, p.Since, p.Admin = history.Duration(max(0, c.First-since)), history.Duration(max(0, c.First-start)), admin
		if cause, ok := seriesTo(run.Plan.Faults, sameFile); ok { // it may have left the file behind
			p.Cause = cause
		}
		return p, true
	}
	if crash >= 0 && nemesis.BaseOf(run.Plan.Faults[crash].Kind) != restart && time.Duration(run.Plan.Faults[crash].At) >= usualQuiet {
		return p, true // it is the crash of a recording
	}
	if p.Cause, ok = seriesTo(run.Plan.Faults, crash); ok {
		p.Wait, p.Admin = history.Duration(timeOf(p.Cause)), admin
	}
	return p, ok
}

// reroute gives a point that no run has reached again another way, on which a run has passed it.
func reroute(p *crashstate.Point, way crashstate.Point) {
	const maxWays = 3
	same := func(a, b history.PlannedFault) bool { return a.Kind == b.Kind && *a.Trigger == *b.Trigger }
	if len(p.States) == 0 || p.Counts().Tried() > 0 || len(way.Cause) == 0 || slices.EqualFunc(p.Cause, way.Cause, same) {
		return
	}
	if first := &p.States[0]; first.Misses > 0 && first.Misses < maxWays*maxMisses && !way.Cause[len(way.Cause)-1].Trigger.Anyway {
		p.Cause, p.Wait, p.Admin = way.Cause, way.Wait, way.Admin
		first.Outcome, first.Early, first.Run = crashstate.Untried, false, 0
	}
}

// seriesTo returns the fault at an index of a plan, after those that it follows. It returns false
// if there is no such fault, or another run cannot begin a series with them.
func seriesTo(plan []history.PlannedFault, last int) (series []history.PlannedFault, ok bool) {
	const maxLength = 2 // or each crash in a recovery would lead to further points
	if last < 0 || plan[last].Trigger.AtStart() {
		return nil, false
	}
	series = plan[seriesStart(plan, last) : last+1]
	return series, len(series) <= maxLength
}

// seriesStart returns the index of the fault with which the series begins that has the given one.
func seriesStart(plan []history.PlannedFault, at int) int {
	for at > 0 && at < len(plan) && plan[at].Trigger.Follows() {
		at--
	}
	return at
}

// within reports whether a path is the given file or directory, or is in that directory.
func within(path, file string) bool { return path == file || strings.HasPrefix(path, file+"/") }

// inOrder sorts evidence by time. A run records it when a step ends, and a restart ends after the
// crash that has interrupted it.
func inOrder(evidence []history.Evidence) []history.Evidence {
	return slices.SortedStableFunc(slices.Values(evidence), func(a, b history.Evidence) int { return cmp.Compare(a.Time, b.Time) })
}

package replay

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis"
	"rift/reports"
)

// A change may only move the window of a bug past the file call at which a fault waits. So a fix is
// also tried with that fault at the calls around it.

// The limits of those tries.
const (
	maxNearby  = 20
	maxRepeats = 6 // of one call in a row
)

// nearby returns a test with its last fault at a rare crash point moved to each of the points
// around that, the closest first. changed is the test's run on the new build, whose points count.
func nearby(t history.Test, changed *history.Run) (all []history.Test) {
	const few = 4
	faults, err := nemesis.Expand(t.Plan, t.Seed, time.Duration(t.Time))
	if err != nil || len(faults) > few {
		return nil
	}
	for i, f := range slices.Backward(faults) {
		if !f.Trigger.AtCall() || !f.Trigger.Aimed() {
			continue
		}
		origin, hit := pointOf(changed, f)
		if !hit || reports.OrdinaryPoint(changed, origin.CrashPoint) {
			continue
		}
		points := slices.DeleteFunc(slices.Clone(changed.Points), func(p history.PointCount) bool {
			return p.Stage != origin.Stage || p.When != history.OnBefore || reports.OrdinaryPoint(changed, p.CrashPoint)
		})
		slices.SortStableFunc(points, func(a, b history.PointCount) int {
			return cmp.Or(rank(a)-rank(b), cmp.Compare((a.First-origin.First).Abs(), (b.First-origin.First).Abs()))
		})
		for _, p := range points {
			for nth := 1; nth <= min(max(1, p.Burst), maxRepeats) && len(all) < maxNearby; nth++ {
				trigger := *f.Trigger
				trigger.On, trigger.Call, trigger.Match, trigger.Stage, trigger.Nth = p.When, p.Call, nemesis.Literal(p.Path), p.Stage, nth
				faults[i].Trigger = &trigger
				t.Plan = nemesis.Text(faults)
				all = append(all, t)
			}
		}
		break
	}
	return all
}

// rank puts syncs first. Just before one, the most is at stake, and most fixes add or move one.
func rank(p history.PointCount) int {
	if p.Call == "sync" {
		return 0
	}
	return 1
}

// pointOf returns the crash point at which a planned fault hit a run.
func pointOf(run *history.Run, f history.PlannedFault) (history.PointCount, bool) {
	for _, e := range run.Evidence {
		if e.Fault != f.ID || e.Step != history.StepInject || e.Event == nil {
			continue
		}
		if at := slices.IndexFunc(run.Points, func(p history.PointCount) bool { return p.CrashPoint == e.Event.Point }); at >= 0 {
			return run.Points[at], true
		}
	}
	return history.PointCount{}, false
}

package crashes

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/nemesis/lossyfs"
)

// maxPoints limits the points of a setup, and so the size of the record.
const maxPoints = 400

// Limits on reads: the points of a setup, and the last occurrence at one that is tried.
const maxReads, deepRead = 8, 20

// discover adds the points that a run has passed for the first time, in the order of that.
func (p *Planner) discover(s Setup, record *crashstate.Setup, run *history.Run) {
	if s.requests {
		return
	}
	recording, elsewhere := len(record.Points) == 0, make(map[history.CrashPoint]bool)
	replacesFirst := s.branches() && s.options.Workload != p.setups[0].options.Workload && p.recordOf(p.setups[0]).FailsOften()
	for setup, point := range p.record.Points() {
		elsewhere[point.CrashPoint] = elsewhere[point.CrashPoint] || setup != record && (setup.Name != p.setups[0].Name || !replacesFirst)
	}
	passed := slices.Clone(run.Points)
	slices.SortStableFunc(passed, func(a, b history.PointCount) int { return cmp.Compare(a.First, b.First) })
	for _, c := range passed {
		covered := elsewhere[c.CrashPoint] && s.differs == inOptions // it has the same states there
		if s.differs == inPast {
			covered = c.Stage != history.StageServing || steady(c, passed) || !afterPastCrash(c, run)
		}
		if !distinct(c) || covered || c.Stage == history.StageStart && !s.starts {
			continue
		}
		point, ok := s.wayTo(c, run)
		if !ok {
			continue
		}
		if at := slices.IndexFunc(record.Points, func(p crashstate.Point) bool { return p.CrashPoint == c.CrashPoint }); at >= 0 {
			if !s.branches() {
				reroute(&record.Points[at], point)
			}
			continue
		}
		if c.Stage == history.StageShutdown && !recording && serves(p.record, c.CrashPoint) {
			continue // the signal came in the middle of that work
		}
		if len(record.Points) == maxPoints {
			record.Problem = fmt.Sprintf("it has more than %d crash points, and the others are left out", maxPoints)
			return
		}
		point.Repeated = elsewhere[c.CrashPoint]
		point.Steady = steady(c, passed)
		if point.Steady { // it needs nothing to lead there
			point.Wait, point.Admin, point.Cause = interval(c), "", nil
		}
		for i, nth := range s.occurrences(c, point.Steady) {
			if !sameAsNext(c, passed) {
				point.States = append(point.States, crashstate.State{Fault: s.crash(), Nth: nth, Later: i > 0})
			}
		}
		record.Points = append(record.Points, point)
	}
	if len(record.Points) > 0 && slices.Contains(s.kinds, diskError) && s.differs != inPast {
		s.discoverReads(record, run, elsewhere)
	}
}

// discoverReads adds the points of reads that no setup has yet, the busiest first. Their only
// states are failed calls: the first read, and one well into a burst.
func (s Setup) discoverReads(record *crashstate.Setup, run *history.Run, elsewhere map[history.CrashPoint]bool) {
	for _, c := range slices.Backward(run.Reads) {
		reads, known := 0, elsewhere[c.CrashPoint]
		for _, p := range record.Points {
			if known = known || p.CrashPoint == c.CrashPoint; p.IsRead() {
				reads++
			}
		}
		point, ok := s.wayTo(c, run)
		if !ok || known || reads == maxReads || len(record.Points) == maxPoints ||
			c.Stage != history.StageServing && c.Stage != history.StageRecovery {
			continue
		}
		if point.Steady = steady(c, run.Points); point.Steady {
			point.Wait, point.Admin, point.Cause = interval(c), "", nil
		}
		for i, nth := range slices.Compact([]int{1, min(1+c.Burst/2, deepRead)}) {
			point.States = append(point.States, crashstate.State{Fault: failures(c.CrashPoint)[0], Nth: nth, Later: i > 0})
		}
		record.Points = append(record.Points, point)
	}
}

// interval returns the mean time between the calls at a steady point.
func interval(c history.PointCount) history.Duration {
	return history.Duration(time.Duration(c.Seconds) * time.Second / time.Duration(c.Count))
}

// steady reports whether a node passes a point all the time: for some seconds, at least twice in
// each, and in at least half as many as its busiest point.
func steady(c history.PointCount, all history.CrashPoints) bool {
	const minSeconds = 3
	return c.Stage == history.StageServing && c.Seconds >= minSeconds && c.Count >= 2*c.Seconds && !lossyfs.Rare(c.Seconds, all.ServingSeconds())
}

// distinct reports whether a point can have states that no other has. After a write or a sync, the
// disk is as it is before the next call, unless a shutdown ends there. After a new name or length,
// that next call is often a frequent one, whose own states would seldom fall just there.
func distinct(p history.PointCount) bool {
	return p.When == history.OnBefore || p.Call != lossyfs.CallWrite && p.Call != lossyfs.CallSync || endsShutdown(p)
}

// endsShutdown reports whether a point may come after the last call of a shutdown.
func endsShutdown(p history.PointCount) bool {
	return p.Stage == history.StageShutdown && p.When == history.OnAfter && p.Next.Stage != p.Stage
}

// sameAsNext reports whether a point and the next one are only ever passed together. The disk is
// then the same at both, and the store may have acknowledged more at the second.
func sameAsNext(p history.PointCount, all history.CrashPoints) bool {
	return p.Next.When == history.OnBefore && p.Next.Stage == p.Stage &&
		slices.ContainsFunc(all, func(next history.PointCount) bool { return next.CrashPoint == p.Next && next.Count == p.Count })
}

// occurrences returns the calls at a point that get states. A store often makes the same call
// several times for one step, such as a sync of its data and then one of its header.
func (s Setup) occurrences(p history.PointCount, steady bool) []int {
	if steady && s.branches() { // they follow the warm-up
		return []int{1, 2, 3}
	}
	if steady { // a tenth of a second in, so that there is something to lose
		first := max(1, min(p.Count/p.Seconds/10, 20))
		return []int{first, first + 1, first + 2}
	}
	if endsShutdown(p) {
		return []int{max(1, p.Burst)}
	}
	return slices.Compact([]int{1, min(2, max(1, p.Burst)), max(1, p.Burst)})
}

// serves reports whether the store makes the call of a point while it is serving, in any setup.
func serves(all *crashstate.Enumeration, p history.CrashPoint) bool {
	for _, other := range all.Points() {
		if other.Stage == history.StageServing && other.Call == p.Call && other.Path == p.Path {
			return true
		}
	}
	return false
}

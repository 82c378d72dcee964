package nearby

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/injection"
	"rift/nemesis/lossyfs"
)

// A change may only narrow the window of a bug, or move it past the call at which a fault waits. So
// each crash and each disk error of the test is also moved to the new build's crash points.

// occurrences is how many consecutive calls at a crash point get a fault. A store often makes the
// same call several times for one piece of work.
const occurrences = 3

// firstMoves returns a move for each fault and each crash point that may matter to it, the most
// promising first.
func (t *Subject) firstMoves(s survey) []move {
	type ranked struct {
		move
		rank int
	}
	var all []ranked
	points := s.points()
	for _, m := range t.movables() {
		f := m.plan[m.index]
		hit := t.bug.hit(f)
		m.as, m.nth, m.span = atCall(f), 1, s.span
		for _, m.point = range points {
			rank := t.change.rank(stepAt(m.point.CrashPoint), f, hit)
			if rank == unrelated || !distinct(m.point, points) || !crashes(f) && m.point.When != history.OnBefore {
				continue
			}
			all = append(all, ranked{m, rank})
			// The bug may depend on the operations to which the test has been shrunk.
			at := slices.IndexFunc(s.own.Points, func(p history.PointCount) bool { return p.CrashPoint == m.point.CrashPoint })
			if t.pattern.Ops != nil && at >= 0 {
				exact := m
				if exact.exact = true; f.Trigger != nil {
					exact.nth = max(1, min(f.Trigger.Nth, s.own.Points[at].Count))
				}
				all = append(all, ranked{exact, unrelated + rank})
			}
		}
	}
	// Just before a sync, the most is at stake, and most fixes add or move one.
	isSync := func(r ranked) bool { return r.point.Call == lossyfs.CallSync }
	all = append(lists.Filter(all, isSync), slices.DeleteFunc(all, isSync)...)
	slices.SortStableFunc(all, func(a, b ranked) int { return a.rank - b.rank })
	return lists.Map(all, func(r ranked) move { return r.move })
}

// distinct reports whether a crash at a point can leave another state than one before the next
// call.
func distinct(p history.PointCount, all history.CrashPoints) bool {
	if p.When == history.OnBefore {
		return true
	}
	return p.Call != lossyfs.CallWrite && p.Call != lossyfs.CallSync && !slices.ContainsFunc(all, func(next history.PointCount) bool {
		return next.CrashPoint == p.Next && next.Stage == p.Stage && next.Count <= p.Count
	})
}

// How closely a step is related to a fault.
const (
	direct = iota // the fault harmed it, or the change has added it
	nearby        // it is on the same file, or part of the same work
	rare
	frequent
	unrelated
)

// rank returns how closely a step of the new build is related to a fault of the test. Unrelated
// steps are left alone, since a fault there would find other bugs.
func (c change) rank(s Step, f history.PlannedFault, h Hit) int {
	now, _ := c.new.find(s)
	sameFile, sameWork, onlyFrequent := false, false, h.Complete
	for _, harmed := range h.Harmed {
		was, _ := c.old.find(harmed)
		sameFile, sameWork = sameFile || harmed.Path == s.Path, sameWork || slices.Contains(c.counterparts(harmed), s)
		onlyFrequent = onlyFrequent && was.frequent()
	}
	switch {
	case s.Stage != h.At.Stage:
		return unrelated
	case c.added(s) || slices.Contains(h.Harmed, s):
		return direct
	case !crashes(f) && !fails(f, h, s.Call):
		return unrelated
	case sameFile || sameWork:
		return nearby
	case !crashes(f) && h.Complete, onlyFrequent && !now.frequent():
		return unrelated
	case now.frequent():
		return frequent
	}
	return rare
}

// fails reports whether a disk error of the test fails a kind of call.
func fails(f history.PlannedFault, h Hit, call string) bool {
	switch op := f.Args["op"]; {
	case op == "call":
		return call == h.At.Call
	case op == "write" || f.Kind == diskFull:
		return call == lossyfs.CallWrite
	}
	return call == lossyfs.CallSync
}

// movables returns a move, without its point, for each fault that can be moved, the last first. Of
// a long plan, it takes the last fault of each sort, and leaves out the others.
func (t *Subject) movables() (all []move) {
	seen := make(map[[4]string]bool)
	for i, f := range slices.Backward(t.faults) {
		sort := [...]string{f.Kind, f.Args["loss"], f.Args["op"], t.bug.hit(f).At.Stage}
		switch {
		case !movable(f):
		case len(t.faults) <= fewFaults:
			all = append(all, move{plan: t.faults, index: i})
		case !seen[sort] && len(all) < fewFaults:
			seen[sort], all = true, append(all, t.alone(i))
		}
	}
	return all
}

// alone returns a move of a fault in a plan of its own. A fault in a recovery or a shutdown keeps
// the one before it, and a disk error is followed by a crash that shows its effect.
func (t *Subject) alone(index int) (m move) {
	add := func(f history.PlannedFault, trigger *history.Trigger) {
		f.Lane, f.At, f.Trigger = t.faults[index].Lane, 0, trigger
		m.plan = append(m.plan, f)
	}
	afterSomeCalls := func(then bool) *history.Trigger {
		const some = 10
		return &history.Trigger{
			On: history.OnBefore, Call: "any", Stage: history.StageServing, Nth: some,
			Then: then, Optional: true, Within: history.Duration(time.Second), Anyway: true,
		}
	}
	f := t.faults[index]
	stage := t.bug.hit(f).At.Stage
	follows := index > 0 && (stage == history.StageRecovery || stage == history.StageShutdown)
	if follows {
		add(t.faults[index-1], afterSomeCalls(false))
	}
	m.index = len(m.plan)
	add(f, &history.Trigger{Then: follows, Optional: true})
	if next := slices.IndexFunc(t.faults[index:], crashes); next > 0 {
		add(t.faults[index+next], afterSomeCalls(true))
	}
	return m
}

// reached returns the evidence of the moved fault in a run, if it hit its crash point.
func (m move) reached(run *history.Run) (history.Evidence, bool) {
	return lists.Find(injection.Effective(run.Evidence), func(e history.Evidence) bool {
		return e.Kind == m.as.Kind && e.Event != nil && !e.Event.Nearest && e.Event.Point == m.point.CrashPoint
	})
}

// others returns the moves that put other faults at the same call, given the evidence of this one.
func (m move) others(e history.Evidence) (all []move) {
	var faults []history.PlannedFault
	switch m.as.Kind {
	case power:
		faults = otherLosses(m.as, e)
	case diskError:
		faults = otherFailures(m.as, m.point.Call)
	}
	for _, m.as = range faults {
		m.derived = true
		all = append(all, m)
	}
	return all
}

// later returns the move to a later call at the same point: the next, or the last of a burst.
func (m move) later(w Work) (move, bool) {
	step, _ := w.find(stepAt(m.point.CrashPoint))
	last := m.point.Burst
	if step.Stage == history.StageServing {
		if last = max(last, occurrences); step.frequent() {
			last = occurrences
		}
	}
	if m.exact || m.nth >= last {
		return m, false
	}
	if m.nth++; m.nth > occurrences {
		m.nth = last
	}
	return m, true
}

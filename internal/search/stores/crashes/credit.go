package crashes

import (
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/crashstate"
)

// When a state is given up.
const (
	maxMisses = 2 // runs that do not reach it
	maxDoubts = 3 // runs without a verdict; the last has no other state
)

// An attempt is a state that a run was meant to try.
type attempt struct {
	point    *crashstate.Point
	index    int // in the point's states
	reached  bool
	evidence history.Evidence
}

func (a attempt) state() *crashstate.State { return &a.point.States[a.index] }

// attempts returns the states of the run in progress.
func attempts(record *crashstate.Setup, run *history.Run) (all []attempt) {
	injected := make(map[int]history.Evidence)
	for _, e := range run.Evidence {
		if e.Step == history.StepInject {
			injected[e.Fault] = e
		}
	}
	for i := range record.Points {
		p := &record.Points[i]
		for j, state := range p.States {
			if e := injected[state.Planned]; state.Planned > 0 {
				all = append(all, attempt{p, j, hit(e, p.CrashPoint), e})
			}
		}
	}
	return all
}

// hit reports whether a fault has taken effect at a point.
func hit(e history.Evidence, p history.CrashPoint) bool {
	return e.Proven && e.Event != nil && !e.Event.Nearest && (e.Event.Point == p || p.Call == "" && e.Event.Request == p.Path)
}

// credit gives an outcome to the states that a run has reached, and adds those that follow.
func (p *Planner) credit(s Setup, record *crashstate.Setup, r Result) {
	all := attempts(record, r.Run)
	reached := slices.DeleteFunc(slices.Clone(all), func(a attempt) bool { return !a.reached })
	narrow := p.narrows(all, reached, r)
	for _, a := range all {
		state := a.state()
		first := state.Outcome == crashstate.Untried
		state.Retry = false
		switch state.Narrowing = narrow && a.reached; {
		case a.reached:
			if settle(state, r, len(reached) == 1); first && state.Outcome != crashstate.Untried && state.Fault == s.crash() {
				s.expand(a.point, *state, a.evidence, nil)
			}
		// A store that has failed cannot reach the states after that.
		case first && (r.Verdict == checker.Valid || len(reached) == 0):
			if r.Verdict == checker.Valid && a.evidence.Unfired {
				missOthers(record, a, r)
			}
			miss(a.point, state, r.Number)
		}
	}
	if r.Verdict == checker.Invalid && len(reached) == 1 {
		retrySuspects(record)
		p.noteFailedStart(reached[0].point, r.Failure)
	}
	prune(p.record, record)
}

// prune removes the states that were not reached again because they were no step of their own: a
// later occurrence, ordinary work that overlapped a recovery or a shutdown, or the rest of a
// recovery that overlapped ordinary work.
func prune(all *crashstate.Enumeration, record *crashstate.Setup) {
	for i := range record.Points {
		p := &record.Points[i]
		ordinary := p.Stage != history.StageServing && p.Stage != history.StageStart && serves(all, p.CrashPoint)
		hopeless := len(p.States) > 0 && p.States[0].Outcome == crashstate.Unreached
		p.States = slices.DeleteFunc(p.States, func(s crashstate.State) bool {
			if s.Outcome == crashstate.Untried {
				return s.Later && hopeless
			}
			return s.Outcome == crashstate.Unreached && (s.Later || ordinary || triedInRecovery(record, p, s.Fault))
		})
	}
}

// triedInRecovery reports whether a node passes a point just after a crash, and a fault has been
// tried at the same call of a recovery. The first response ends that stage, so it may end before
// the call or after it.
func triedInRecovery(record *crashstate.Setup, p *crashstate.Point, f crashstate.Fault) bool {
	if p.Stage != history.StageServing || p.Wait >= p.Since || time.Duration(p.Wait-record.Outage) > slow {
		return false
	}
	same := p.CrashPoint
	same.Stage = history.StageRecovery
	return slices.ContainsFunc(record.Points, func(other crashstate.Point) bool {
		return other.CrashPoint == same &&
			slices.ContainsFunc(other.States, func(s crashstate.State) bool { return s.Fault == f && s.Outcome == crashstate.Valid })
	})
}

// settle records that a run has reached a state.
func settle(state *crashstate.State, r Result, alone bool) {
	switch {
	case r.Verdict == checker.Valid:
		state.Outcome = crashstate.Valid
	case r.Verdict == checker.Invalid && alone:
		state.Outcome, state.Story = crashstate.Invalid, story(r.Run, state.Planned)
	case r.Verdict == checker.Invalid:
		state.Outcome = crashstate.Suspect
	case state.Outcome == crashstate.Suspect: // a run without a verdict does not clear it
		return
	default:
		if state.Doubts++; state.Doubts < maxDoubts && !alone {
			return
		}
		state.Outcome = crashstate.Unknown
	}
	state.Run = r.Number
}

// miss records that a run has waited for a state in vain. A store passes some points only once, so
// the next run tries it before any other.
func miss(p *crashstate.Point, state *crashstate.State, run int) {
	state.Early = p.Stage == history.StageServing
	if state.Misses++; state.Misses >= maxMisses {
		state.Outcome, state.Run = crashstate.Unreached, run
	}
}

// missOthers records a miss at the points that a run would have passed while it waited in vain for
// an attempt, but has not. Each would otherwise take such a wait of its own.
func missOthers(record *crashstate.Setup, a attempt, r Result) {
	plain := func(p *crashstate.Point) bool { return p.Stage == history.StageServing && len(p.Cause) == 0 }
	if !plain(a.point) || a.state().Nth > 1 {
		return
	}
	for i := range record.Points {
		p := &record.Points[i]
		passed := slices.ContainsFunc(r.Run.Points, func(c history.PointCount) bool { return c.CrashPoint == p.CrashPoint })
		if passed || !plain(p) || p.Admin != a.point.Admin || len(p.States) == 0 {
			continue
		}
		s := &p.States[0]
		// A state that has had other tries, or takes longer to reach, needs a wait of its own.
		alike := s.Outcome == crashstate.Untried && s.Planned == 0 && s.Early == a.state().Early && s.Misses == a.state().Misses
		if alike && costOf(p, s) <= costOf(a.point, a.state())+slow {
			miss(p, s, r.Number)
		}
	}
}

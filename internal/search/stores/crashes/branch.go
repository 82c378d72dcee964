package crashes

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/nemesis"
	"rift/reports/store"
)

// Times in the plan of a branch.
const (
	// lead is how long before its point a branch leaves the recording.
	lead = time.Millisecond
	// Branches leave it only at multiples of grid, or after the warm-up. Saving a snapshot costs
	// more than that much load, so points that are close together share one.
	grid = 50 * time.Millisecond
	// branchTime limits the load after the recording's. A branch ends as soon as it has a verdict.
	branchTime = 2 * time.Minute
	// maxRepeat limits how long a store runs after a crash in rare work, so that it repeats that.
	maxRepeat = 3 * time.Second
)

// maxCause limits the faults that lead to a point.
const maxCause = 3

// branchTo works out from a simulated run how to reach a point again: with the same faults until
// then. It returns false if those are too many.
func branchTo(c history.PointCount, run *history.Run) (p crashstate.Point, ok bool) {
	start, _ := store.MainPhase(run)
	p.CrashPoint, p.Since = c.CrashPoint, history.Duration(max(0, c.First-start))
	p.Wait, p.At = p.Since, max(1, p.Since-history.Duration(lead))
	for _, e := range inOrder(run.Evidence) {
		at := slices.IndexFunc(run.Plan.Faults, func(f history.PlannedFault) bool { return f.ID == e.Fault })
		if e.Step != history.StepInject || e.Time > c.First || at < 0 {
			continue
		}
		switch f := run.Plan.Faults[at]; {
		case f.Lane == startLane:
			return p, false
		case f.Lane == crashLane:
			f.ID, f.Seed, f.Kind = 0, 0, nemesis.BaseOf(f.Kind)
			p.Cause = append(p.Cause, f)
			p.At, p.Wait = p.Cause[0].At, history.Duration(c.First-e.Time)
		}
	}
	return p, len(p.Cause) <= maxCause
}

// hasShortcut reports whether a point is first tried after the warm-up, rather than where it was
// found. The store then has less data to check. A state that misses it there becomes Early.
func hasShortcut(p *crashstate.Point) bool {
	if p.AtRequest() {
		return true
	}
	return p.Stage != history.StageServing && len(p.Cause) > 0 && !slices.ContainsFunc(p.Cause, func(f history.PlannedFault) bool { return !f.Trigger.Anyway })
}

// leavesAt returns the time of the main phase at which the task's branch leaves the recording.
func (t task) leavesAt() history.Duration {
	if t.point.Steady || t.point.At == 0 || hasShortcut(t.point) && !t.state.Early {
		return t.record.WarmUp
	}
	if len(t.point.Cause) > 0 {
		return t.point.At
	}
	at := max(1, history.Duration(time.Duration(t.point.At).Truncate(grid)))
	if t.point.At >= t.record.WarmUp {
		return max(at, t.record.WarmUp)
	}
	return at
}

// branch returns the run for a task.
func (s Setup) branch(t task) Branch {
	at := t.leavesAt()
	plan := slices.DeleteFunc(s.trunk(), func(f history.PlannedFault) bool { return f.At >= at })
	faults, own := s.branchFaults(t)
	if t.atStart() {
		plan = nil
	}
	b := Branch{key: t.key(), fault: len(plan) + own + 1}
	b.Brief.Sampled = !s.risksOldData(t) && s.maySample()
	b.class = stateClass{s.Name, b.Brief.Sampled, own < len(faults)-1}
	if s.options.Nodes == 1 && t.state.Kind == power {
		b.Brief.Lists = t.state.Fault == s.crash()
		for _, f := range slices.Concat(plan, faults[:own+1]) {
			if f.Kind == power {
				b.Brief.PowerFailure++
			}
		}
	}
	for _, f := range faults {
		if !f.Trigger.AtStart() {
			f.At += at
		}
		plan = append(plan, f)
	}
	b.Options = s.with(plan, s.quiet+branchTime)
	// A node may exit after a failed call, and would then not count the next power failure.
	if b.Brief.PowerFailure > 0 && !t.failsCall() {
		b.Brief.Loss, plan[b.fault-1].Args = t.state.Loss, s.planned(s.crash(), nil).Args
	}
	b.Plan = s.text(plan)
	return b
}

// inRareWork reports whether the task is at the first call of some rare work while serving.
func (t task) inRareWork() bool {
	return t.point.Stage == history.StageServing && !t.point.Steady && !t.state.Later
}

// risksOldData reports whether a task's state is likely to harm any key, and not just the newest.
// Those are the states of rare work, such as a compaction, that keep or lose a file as a whole.
func (s Setup) risksOldData(t task) bool {
	return s.requests || t.inRareWork() && t.state.Kind != diskError && !tears(t.state.Fault)
}

// branchFaults returns the faults of a task, with times from its branch, and which is at its point.
func (s Setup) branchFaults(t task) (faults []history.PlannedFault, own int) {
	if s.requests {
		return []history.PlannedFault{s.atRequest(t.point, t.state.Fault)}, 0
	}
	point, state, outage := *t.point, *t.state, s.outage(t.record)
	point.Cause = slices.Clone(point.Cause)
	for i := range point.Cause {
		point.Cause[i].At = max(0, point.Cause[i].At-point.At)
	}
	switch shortcut := hasShortcut(&point) && !state.Early; {
	case shortcut:
		point.Cause = nil
	case point.Stage == history.StageShutdown && len(point.Cause) > 0:
		faults = point.Cause[:len(point.Cause)-1] // faultsFor adds the restart
	}
	state.Early = false
	rest, own := s.faultsFor(task{point: &point, state: &state}, outage)
	if len(point.Cause) == 0 && own > 0 && !t.state.Early { // any crash or restart leads there
		rest[0].Trigger.Nth = s.fewCalls(t.record)
	}
	faults, own = append(slices.Clip(faults), rest...), own+len(faults)
	for i := 1; i < len(faults); i++ {
		faults[i].At = max(faults[i].At, faults[i-1].At)
	}
	if again, ok := s.secondCrash(t, outage); ok {
		again.At += faults[len(faults)-1].At
		faults = append(faults, again)
	}
	return faults, own
}

// secondCrash returns the crash that follows the recovery from a state, if it needs one. It shows
// what that recovery has left unsynced or unrepaired.
func (s Setup) secondCrash(t task, outage time.Duration) (f history.PlannedFault, ok bool) {
	state, whole := t.state, t.state.Fault == s.crash() || t.state.Kind == kill
	switch f = s.anyCrash(outage); {
	case t.atStart(), t.leavesAt() < t.record.WarmUp/2: // the first has had too little to lose for a verdict
		return s.lastCrash(t.record), true
	case state.Kind == diskError: // it has one already
		return f, false
	case !s.HasPeers() && (state.Unlikely || state.Later && tears(state.Fault)): // others like it have one
		return f, false
	case whole && t.inRareWork():
		f.At = min(t.point.Wait, history.Duration(maxRepeat)) // the work may meet its own remains
		return f, true
	}
	// What the first crash leaves at a frequent point, the recording has recovered from twice. A
	// crash in a recovery is a second one already.
	f.Trigger.Nth = s.fewCalls(t.record)
	return f, state.Fault != s.crash()
}

// fewCalls returns how many calls a node makes before a crash of a branch that is aimed at no
// point. For a single node, a few operations are enough to build on what a recovery has left.
func (s Setup) fewCalls(record *crashstate.Setup) int {
	const operations, least = 4, 8
	if s.HasPeers() {
		return someCalls
	}
	return min(max(record.Calls*operations/someOperations, least), someCalls)
}

// trunk returns the faults of a recording before its crashes.
func (s Setup) trunk() (plan []history.PlannedFault) {
	if s.differs == inPast {
		plan = append(plan, history.PlannedFault{
			Lane: pastLane, Kind: s.crash().Kind, Target: nemesis.One, At: history.Duration(pastCrash), For: s.downTime(),
			Args: s.planned(s.crash(), nil).Args,
		})
	}
	for i, op := range s.admin {
		plan = append(plan, operation(op, s.quiet+time.Duration(i)*adminEvery))
	}
	return plan
}

// afterPastCrash reports whether a run has first passed a point after the crash of its trunk.
func afterPastCrash(c history.PointCount, run *history.Run) bool {
	start, _ := store.MainPhase(run)
	return c.First > start+pastCrash
}

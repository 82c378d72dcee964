package replay

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/base/lists"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/reports/store"
)

// ByEvents returns the faults of a run's main phase for repeating it by events: at their recorded
// times and with their seeds, each waiting for the event that it fell on. A fault that was aimed at
// the leader keeps that target, unless it had a part in an event. ByEvents returns nil if no fault
// has an event to wait for.
func ByEvents(run *history.Run) ([]history.PlannedFault, error) {
	faults, err := Injected(run)
	if !slices.ContainsFunc(faults, func(f history.PlannedFault) bool { return f.Trigger != nil }) {
		return nil, err
	}
	return faults, nil
}

// Injected is like [ByEvents], but also returns the faults if none has an event.
func Injected(run *history.Run) ([]history.PlannedFault, error) {
	start, _ := store.MainPhase(run)
	var faults []history.PlannedFault
	earliest := make(map[string]history.Duration)     // by lane
	previous := make(map[string]history.PlannedFault) // by lane
	for _, planned := range runspec.PlannedFaults(run) {
		line := nemesis.Ran([]history.PlannedFault{planned}, run.Evidence, start)
		ran, err := nemesis.Expand(line, run.Test.Seed, runspec.RanLength(run))
		if err != nil {
			return nil, fmt.Errorf("%s: read the recorded faults: %w", run.Dir, err)
		}
		for _, f := range ran { // none, if it was not injected
			f.ID, f.Seed = planned.ID, planned.Seed
			if planned.Lane == history.ChainLane { // each follows the one before it, wherever that leads
				at := f.At
				if f = nemesis.Pinned(planned, run.Evidence); f.Trigger.Follows() && previous[f.Lane].ID > 0 {
					f.At = previous[f.Lane].At
				} else {
					f.At = max(at, earliest[f.Lane])
					earliest[f.Lane] = f.At + f.For
				}
				previous[f.Lane], faults = f, append(faults, f)
				continue
			}
			if !f.Trigger.AtStart() { // keep the lane in order
				f.At = max(f.At, earliest[f.Lane])
				if earliest[f.Lane] = f.At; f.Trigger == nil {
					earliest[f.Lane] += f.For
				}
			}
			// A fault in the recovery from the one before it waits as soon as that is healed. A
			// crash comes even if this recovery is shorter, since the next may wait for another.
			if since, ok := inRecoveryFrom(f.ID, previous[f.Lane].ID, run.Evidence); ok {
				f.At, f.Trigger.Within = previous[f.Lane].At, history.Duration((2*since + time.Second).Truncate(time.Millisecond))
				f.Trigger.Anyway = crashes(f)
			}
			previous[f.Lane] = f
			if strings.Contains(planned.Target, nemesis.Leader) && !nearEvent(planned.ID, run.Evidence) {
				f.Target, f.Args = planned.Target, planned.Args
				if f.Trigger != nil {
					f.Trigger.Node = "" // wherever the leader is
				}
			}
			faults = append(faults, f)
		}
	}
	slices.SortStableFunc(faults, func(a, b history.PlannedFault) int { return cmp.Compare(a.At, b.At) })
	for i := range faults {
		faults[i].ID = i + 1
	}
	return faults, nil
}

// inRecoveryFrom returns how long after a restart a fault's event occurred, if that restart was the
// heal of another fault.
func inRecoveryFrom(id, other int, evidence []history.Evidence) (since time.Duration, ok bool) {
	step := func(id int, step string) (e history.Evidence) {
		if at := slices.IndexFunc(evidence, func(e history.Evidence) bool { return e.Fault == id && e.Step == step }); at >= 0 {
			e = evidence[at]
		}
		return e
	}
	event, heal := step(id, history.StepInject).Event, step(other, history.StepHeal)
	if event == nil || event.Nearest || event.Point.Stage != history.StageRecovery || !slices.Contains(heal.Nodes, event.Node) {
		return 0, false
	}
	const slack = 100 * time.Millisecond
	return event.Lead, event.Time-event.Lead <= heal.Time+heal.Took+slack
}

func crashes(f history.PlannedFault) bool {
	kind, err := nemesis.Find(f.Kind)
	return err == nil && slices.Contains(kind.Effects, history.EffectKill)
}

// How much longer than its run a replay may be. One that looks for diverged replicas can afford
// more, since it usually ends as soon as it has found them.
const (
	maxEncore         = 40 * time.Second
	maxDivergedEncore = 160 * time.Second
)

// inRounds repeats the faults of a run, if one of them was meant for an event. Hitting the event
// again does not always do the same harm.
func inRounds(faults []history.PlannedFault, run *history.Run) shrink.Case {
	length := runspec.RanLength(run)
	c := shrink.Case{Faults: faults, Time: length}
	if !slices.ContainsFunc(faults, func(f history.PlannedFault) bool { return f.Trigger.Aimed() }) {
		return c
	}
	if _, ever := divergedBefore(run, history.Never); ever {
		return c.Repeated(length + min(8*length, maxDivergedEncore))
	}
	return c.Repeated(length + min(2*length, maxEncore))
}

// nearEvent reports whether a fault was active on a node when a trigger fired there. It may have
// caused the event, so it must hit that node again.
func nearEvent(id int, evidence []history.Evidence) bool {
	var nodes []string
	from, to := time.Duration(0), time.Duration(history.Never)
	for _, e := range evidence {
		switch {
		case e.Fault != id:
		case e.Step == history.StepInject:
			nodes, from = e.Nodes, e.Time
		case e.Step == history.StepHeal:
			to = e.Time + e.Took
		}
	}
	return slices.ContainsFunc(evidence, func(e history.Evidence) bool {
		return e.Event != nil && !e.Event.Nearest && slices.Contains(nodes, e.Event.Node) &&
			(e.Fault == id || from <= e.Event.Time && e.Event.Time <= to)
	})
}

// unfired counts the triggers of a run that never fired.
func unfired(run *history.Run) int {
	return lists.Count(run.Evidence, func(e history.Evidence) bool { return e.Unfired })
}

// Diverged returns the time in the main phase at which two nodes first reported different
// states for one revision, or 0 if they did not.
func Diverged(run *history.Run) time.Duration {
	start, end := store.MainPhase(run)
	if at, ok := divergedBefore(run, end); ok {
		return max(0, at-start)
	}
	return 0
}

// divergedBefore returns when two nodes first reported different states for one revision.
func divergedBefore(run *history.Run, end time.Duration) (at time.Duration, ok bool) {
	hashes, revisions := make(map[uint64]string), make(map[uint64]uint64) // by revision, and by log index
	for _, v := range run.Views {
		if v.StateHash == "" || v.Group != "" || v.Time >= end {
			continue
		}
		hash, sameRevision := hashes[v.Revision]
		revision, sameIndex := revisions[v.Applied]
		if sameRevision && hash != v.StateHash || sameIndex && v.Applied > 0 && revision != v.Revision {
			return v.Time, true
		}
		hashes[v.Revision], revisions[v.Applied] = v.StateHash, v.Revision
	}
	return 0, false
}

package crashes

import (
	"fmt"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/crashstate"
	"rift/internal/search/trial/runspec"
	"rift/reports/store"
)

// recording returns the options of the run that looks for crash points. It leaves the store alone,
// runs each admin operation, and then crashes a node. If clean is set, it also shuts one down
// cleanly, and crashes one again.
func (s Setup) recording(clean bool) runspec.Options {
	if s.requests {
		return s.requestRecording()
	}
	plan, at := s.trunk(), s.quiet+time.Duration(len(s.admin))*adminEvery
	faults := []history.PlannedFault{s.anyCrash(0)}
	if clean && !s.seeksRareWork && slices.Contains(s.kinds, restart) {
		const outage = spareTime / 4 // it is not known yet
		faults = append(faults, s.cleanRestart(outage), s.anyCrash(outage))
	}
	length := at + spareTime
	for _, f := range faults {
		f.At, length = history.Duration(at), length+time.Duration(f.Trigger.Within)
		plan = append(plan, f)
	}
	return s.with(plan, length)
}

// noteRecording records the run that looked for a setup's crash points. If it had no verdict, the
// runs for its states would have none either, so it is repeated once and then given up. If it had a
// violation, that would hide all others. It is repeated with kills in place of power failures, and
// if that does not help, the states are left to another setup.
func (p *Planner) noteRecording(setup Setup, record *crashstate.Setup, r Result) {
	if setup.requests {
		setup.noteRequests(record, r)
		return
	}
	repeated := record.Problem != ""
	record.Recorded, record.Problem = true, ""
	setup.notePace(record, r.Run)
	switch {
	case len(r.Run.Points) == 0 && len(r.Run.History) > 0:
		record.Problem = "the store changed no file in its data directory"
	case r.Verdict == checker.Unknown:
		record.Recorded, record.Undecided, record.Problem = repeated, repeated, fmt.Sprintf("run %d had no verdict: %s", r.Number, r.Reason)
	case r.Verdict == checker.Valid || setup.Name == p.setups[len(p.setups)-1].Name:
		p.discover(setup, record, r.Run)
	case setup.crash().Kind == power && slices.Contains(setup.kinds, kill) && setup.differs != inDisk:
		record.Recorded, record.KillsOnly = false, true
	default:
		record.Failed, record.Problem = true, fmt.Sprintf("run %d had a violation after an ordinary crash or restart", r.Number)
	}
	p.dropHopeless()
}

// hasRareWork reports whether a setup has a point that its nodes seldom pass while they serve.
func hasRareWork(record *crashstate.Setup) bool {
	return slices.ContainsFunc(record.Points, func(p crashstate.Point) bool { return p.Stage == history.StageServing && !p.Steady && !p.IsRead() })
}

// dropHopeless gives up the other setups if the first has no crash points. If it has no rare
// work, it gives up the one that repeats such work after a crash.
func (p *Planner) dropHopeless() {
	if len(p.setups) == 0 {
		return
	}
	if first := p.recordOf(p.setups[0]); first.Recorded && !first.Failed && len(first.Points) == 0 {
		p.setups = p.setups[:1]
		p.record.Setups = slices.DeleteFunc(p.record.Setups, func(s crashstate.Setup) bool { return !s.Recorded })
	} else if past, ok := lists.Find(p.setups, func(s Setup) bool { return s.differs == inPast }); ok && len(first.Points) > 0 && !hasRareWork(first) {
		p.recordOf(past).Recorded = true
	}
}

// someOperations is how many it takes for a crash to have something to lose.
const someOperations = 40

// notePace records how much time and how many file calls a run's first operations took, and the
// longest time in its main phase without a successful one.
func (s Setup) notePace(record *crashstate.Setup, run *history.Run) {
	enough, longest := someOperations, usualQuiet/2
	if s.branches() { // they share these, and need 100 for a verdict
		enough, longest = 100, usualQuiet*4/5
	}
	var warmUp, outage history.Duration
	start, end := store.MainPhase(run)
	last, count := start, 0
	for _, op := range run.History {
		if op.Type != history.OK || op.Time < last || op.Time > end {
			continue
		}
		if count++; count <= enough {
			warmUp = history.Duration(min(op.Time-start, longest).Round(10 * time.Millisecond))
		}
		outage, last = max(outage, history.Duration(op.Time-last)), op.Time
	}
	if run.Test.KeepQuorum {
		outage = max(outage, longestWait(run))
	}
	calls := 0
	for _, p := range run.Points {
		if p.Stage == history.StageServing && p.When == history.OnBefore {
			calls += p.Count
		}
	}
	record.WarmUp, record.Outage, record.Calls = warmUp, outage, calls*someOperations/max(1, count*run.Test.Nodes)
}

// longestWait returns the longest time between two crashes of a run. To keep a quorum, each waits
// until the node of the last one has recovered.
func longestWait(run *history.Run) (longest history.Duration) {
	var last time.Duration
	for _, e := range inOrder(run.Evidence) {
		if e.Step != history.StepInject || e.Has(history.EffectAdmin) {
			continue
		}
		if last > 0 {
			longest = max(longest, history.Duration(e.Time-last))
		}
		last = e.Time
	}
	return longest
}

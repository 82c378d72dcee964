package crashes

import (
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/internal/search/ledger/finding"
)

// maxSearches is how often a kind of failure is traced to a state, since one bug may break most.
const maxSearches = 2

// narrows reports whether the states that a run has reached are searched for the cause of its
// violation. After any violation, the states that it has not reached no longer are.
func (p *Planner) narrows(all, reached []attempt, r Result) bool {
	if r.Verdict != checker.Invalid {
		return false
	}
	continues := slices.ContainsFunc(all, func(a attempt) bool { return a.state().Narrowing })
	for _, point := range p.record.Points() {
		for i := range point.States {
			point.States[i].Narrowing = false
		}
	}
	if !continues {
		if p.record.Searches == nil {
			p.record.Searches = make(map[string]int)
		}
		p.record.Searches[r.Failure]++
	}
	return len(reached) > 1 && (continues || p.record.Searches[r.Failure] <= maxSearches)
}

// retrySuspects gives the states that have only shared a failing run another one.
func retrySuspects(record *crashstate.Setup) {
	for _, p := range record.Points {
		for i, s := range p.States {
			p.States[i].Retry = s.Outcome == crashstate.Suspect
		}
	}
}

// noteFailedStart counts a failure at a point, if that is in a first start.
func (p *Planner) noteFailedStart(at *crashstate.Point, failure string) {
	if at.Stage != history.StageStart {
		return
	}
	if p.record.FailedStarts == nil {
		p.record.FailedStarts = make(map[string]int)
	}
	p.record.FailedStarts[failure]++
}

// story says what the fault with an ID did. It includes the faults that led to its point, and the
// later ones.
func story(run *history.Run, id int) (lines []string) {
	first := seriesStart(run.Plan.Faults, id-1) + 1 // IDs count from 1
	for _, e := range inOrder(run.Evidence) {
		if e.Step == history.StepInject && e.Fault >= first && e.Proven && !e.Has(history.EffectAdmin) {
			lines = append(lines, strings.Join(finding.FaultStory(run, e), " "))
		}
	}
	return lines
}

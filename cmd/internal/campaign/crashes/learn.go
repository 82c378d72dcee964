package crashes

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/nemesis/lossyfs"
	"rift/reports/store"
)

const (
	maxMisses = 2 // runs that do not reach a state, before it is given up
	maxDoubts = 3 // runs without a verdict; the last has no other state
	maxPoints = 400
	// A kind of failure is traced to a state only a few times, since one bug may break most states.
	maxSearches = 2
)

// A Result is what became of a run.
type Result struct {
	Number  int
	Run     *history.Run // it has no records if the test could not run
	Verdict checker.Verdict
	Reason  string
	Failure string // the same for runs with the same violations
}

// Running reports whether the record has a run in progress.
func (p *Planner) Running() bool {
	return slices.ContainsFunc(p.record.Setups, func(s crashstate.Setup) bool { return s.Running })
}

// Interrupt records that the run in progress was stopped. Its states remain to be tried.
func (p *Planner) Interrupt() {
	p.record.Runs++
	p.forget()
}

// Learn records the result of the run in progress.
func (p *Planner) Learn(r Result) {
	defer p.Interrupt()
	p.record.Spent += history.Duration(max(time.Second, r.Run.Length()))
	at := slices.IndexFunc(p.setups, func(s Setup) bool { return p.recordOf(s).Running })
	if at < 0 {
		return
	}
	setup, record := p.setups[at], p.recordOf(p.setups[at])
	if !record.Recorded {
		p.noteRecording(setup, record, r)
		return
	}
	p.credit(setup, record, r)
	p.discover(setup, record, r.Run)
}

// noteRecording records the run that looked for a setup's crash points. If it had no verdict, the
// runs for its states would have none either, so it is repeated once and then given up. If it had a
// violation, that would hide all others, so the states are left to another setup.
func (p *Planner) noteRecording(setup Setup, record *crashstate.Setup, r Result) {
	repeated := record.Problem != ""
	record.Recorded, record.Problem = true, ""
	notePace(record, r.Run)
	switch {
	case len(r.Run.Points) == 0 && len(r.Run.History) > 0:
		record.Problem = "the store changed no file in its data directory"
	case r.Verdict == checker.Unknown:
		record.Recorded, record.Problem = repeated, fmt.Sprintf("run %d had no verdict: %s", r.Number, r.Reason)
	case r.Verdict == checker.Invalid && setup.Name != p.setups[len(p.setups)-1].Name:
		record.Failed, record.Problem = true, fmt.Sprintf("run %d had a violation after one ordinary crash", r.Number)
	default:
		p.discover(setup, record, r.Run)
	}
	p.dropHopeless()
}

// dropHopeless gives up the other setups if the first has no crash points.
func (p *Planner) dropHopeless() {
	if len(p.setups) == 0 {
		return
	}
	if first := p.recordOf(p.setups[0]); first.Recorded && !first.Failed && len(first.Points) == 0 {
		p.setups = p.setups[:1]
		p.record.Setups = slices.DeleteFunc(p.record.Setups, func(s crashstate.Setup) bool { return !s.Recorded })
	}
}

// notePace records how much time and how many file calls a run's first operations took, and the
// longest time in its main phase without a successful one.
func notePace(record *crashstate.Setup, run *history.Run) {
	const enough = 40
	var warmUp, outage history.Duration
	start, end := store.MainPhase(run)
	last, count := start, 0
	for _, op := range run.History {
		if op.Type != history.OK || op.Time < last || op.Time > end {
			continue
		}
		if count++; count <= enough {
			warmUp = history.Duration(min(op.Time-start, usualQuiet/2).Round(10 * time.Millisecond))
		}
		outage, last = max(outage, history.Duration(op.Time-last)), op.Time
	}
	calls := 0
	for _, p := range run.Points {
		if p.Stage == history.StageServing && p.When == history.OnBefore {
			calls += p.Count
		}
	}
	record.WarmUp, record.Outage, record.Calls = warmUp, outage, calls*enough/max(1, count*run.Test.Nodes)
}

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
				all = append(all, attempt{p, j, e.Proven && e.Event != nil && !e.Event.Nearest && e.Event.Point == p.CrashPoint, e})
			}
		}
	}
	return all
}

// credit gives an outcome to the states that a run has reached, and adds those that follow.
func (p *Planner) credit(s Setup, record *crashstate.Setup, r Result) {
	all := attempts(record, r.Run)
	reached := slices.DeleteFunc(slices.Clone(all), func(a attempt) bool { return !a.reached })
	narrow := p.narrows(all, reached, r)
	for _, a := range all {
		state := a.state()
		first := state.Outcome == crashstate.Untried
		switch state.Narrowing = narrow && a.reached; {
		case a.reached:
			if settle(state, r, len(reached) == 1); first && state.Outcome != crashstate.Untried && state.Fault == s.crash() {
				s.expand(a.point, *state, a.evidence)
			}
		// A store that has failed cannot reach the states after that.
		case first && (r.Verdict == checker.Valid || len(reached) == 0):
			miss(a.point, state, r.Number)
		}
	}
	prune(record)
}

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

// prune removes the states that were not reached again because they were no step of their own: a
// later occurrence, or ordinary work that began before a recovery was seen to end.
func prune(record *crashstate.Setup) {
	ordinary := make(map[history.CrashPoint]bool)
	for _, p := range record.Points {
		if p.Stage == history.StageServing {
			p.Stage = history.StageRecovery
			ordinary[p.CrashPoint] = true
		}
	}
	for i := range record.Points {
		p := &record.Points[i]
		p.States = slices.DeleteFunc(p.States, func(s crashstate.State) bool {
			return s.Outcome == crashstate.Unreached && (s.Later || ordinary[p.CrashPoint])
		})
	}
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
	case state.Outcome == crashstate.Suspect:
		return
	default:
		if state.Doubts++; state.Doubts < maxDoubts && !alone {
			return
		}
		state.Outcome = crashstate.Unknown
	}
	state.Run = r.Number
}

// story says what the fault with an ID did, and which file calls came before it. It includes the
// faults that led to its point, and the later ones.
func story(run *history.Run, id int) (lines []string) {
	first := id
	for first > 1 && first <= len(run.Plan.Faults) && run.Plan.Faults[first-1].Trigger.Follows() {
		first--
	}
	for _, e := range run.Evidence {
		if e.Step != history.StepInject || e.Fault < first || !e.Proven || e.Has(history.EffectAdmin) {
			continue
		}
		line := fmt.Sprintf("at %.3f s, %s.", e.Time.Seconds(), took.ReplaceAllString(e.Summary, ""))
		if e.Fault == id && e.Event.Calls != "" {
			line += fmt.Sprintf(" The last file calls: %s.", e.Event.Calls)
		}
		lines = append(lines, line)
	}
	return lines
}

// took matches the time that an injection took, in its summary.
var took = regexp.MustCompile(` within [\d.]+ ms`)

// miss records that a run has waited for a state in vain. A store passes some points only once, so
// the next run tries it before any other.
func miss(p *crashstate.Point, state *crashstate.State, run int) {
	state.Early = p.Stage == history.StageServing
	if state.Misses++; state.Misses >= maxMisses {
		state.Outcome, state.Run = crashstate.Unreached, run
	}
}

// expand adds the states that follow from the evidence of the first crash at an occurrence.
func (s Setup) expand(p *crashstate.Point, first crashstate.State, e history.Evidence) {
	for _, f := range s.following(p, first, e.Measures["lost_bytes"], e.Measures["lost_names"]) {
		p.States = append(p.States, crashstate.State{Fault: f, Nth: first.Nth, Later: first.Later, Early: first.Early})
	}
}

// discover adds the points that a run has passed for the first time, in the order of that.
func (p *Planner) discover(s Setup, record *crashstate.Setup, run *history.Run) {
	known := make(map[history.CrashPoint]bool) // true: in this setup
	for setup, point := range p.record.Points() {
		known[point.CrashPoint] = known[point.CrashPoint] || setup == record
	}
	passed, most := slices.Clone(run.Points), 0
	slices.SortStableFunc(passed, func(a, b history.PointCount) int { return int(a.First - b.First) })
	for _, c := range passed {
		most = max(most, c.Seconds)
	}
	for _, c := range passed {
		here, elsewhere := known[c.CrashPoint]
		if here || !distinct(c.CrashPoint) || elsewhere && s.differs == inOptions || c.Stage == history.StageStart && !s.starts {
			continue
		}
		point, ok := wayTo(c, run)
		if !ok {
			continue
		}
		if len(record.Points) == maxPoints {
			record.Problem = fmt.Sprintf("it has more than %d crash points, and the others are left out", maxPoints)
			return
		}
		const minSteady = 3 // seconds
		point.Repeated = elsewhere
		point.Steady = c.Stage == history.StageServing && !lossyfs.Rare(c.Seconds, most) && c.Count >= 2*c.Seconds && c.Seconds >= minSteady
		if point.Steady {
			point.Wait, point.Admin = history.Duration(time.Duration(c.Seconds)*time.Second/time.Duration(c.Count)), ""
		}
		for i, nth := range occurrences(c, point.Steady) {
			point.States = append(point.States, crashstate.State{Fault: s.crash(), Nth: nth, Later: i > 0})
		}
		record.Points = append(record.Points, point)
	}
}

// wayTo works out from a run how to reach a point again. It returns false if that takes too many
// faults.
func wayTo(c history.PointCount, run *history.Run) (p crashstate.Point, ok bool) {
	p.CrashPoint = c.CrashPoint
	start, _ := store.MainPhase(run)
	restart, crash, admin := start, -1, ""
	for _, e := range run.Evidence {
		if e.Step != history.StepInject || e.Skipped || e.Time > c.First {
			continue
		}
		if e.Has(history.EffectAdmin) {
			admin, restart = e.Kind, max(restart, e.Time-adminEvery/2)
		} else if e.Time >= restart || crash < 0 {
			restart = max(restart, e.Time)
			crash = slices.IndexFunc(run.Plan.Faults, func(f history.PlannedFault) bool { return f.ID == e.Fault })
		}
	}
	switch {
	case c.Stage == history.StageStart:
		return p, crash < 0
	case c.Stage == history.StageServing:
		p.Wait, p.Since, p.Admin = history.Duration(max(0, c.First-restart)), history.Duration(max(0, c.First-start)), admin
		return p, true
	case crash < 0 || run.Plan.Faults[crash].Trigger.AtStart():
		return p, false
	case time.Duration(run.Plan.Faults[crash].At) >= usualQuiet: // the crash of a recording
		return p, true
	}
	first := crash
	for first > 0 && run.Plan.Faults[first].Trigger.Follows() {
		first--
	}
	const maxCause = 2
	p.Cause, p.Admin = run.Plan.Faults[first:crash+1], admin
	p.Wait = p.Cause[0].Trigger.Within / 4
	return p, len(p.Cause) <= maxCause
}

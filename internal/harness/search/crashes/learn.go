package crashes

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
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
	at := slices.IndexFunc(p.setups, func(s Setup) bool { return p.recordOf(s).Running })
	if at < 0 {
		return
	}
	setup, record := p.setup(at), p.recordOf(p.setups[at])
	record.Spent += history.Duration(max(time.Second, r.Run.Length()) * time.Duration(setup.options.Nodes))
	if !record.Recorded {
		p.noteRecording(setup, record, r)
		return
	}
	p.credit(setup, record, r)
	p.discover(setup, record, r.Run)
}

// noteRecording records the run that looked for a setup's crash points. If it had no verdict, the
// runs for its states would have none either, so it is repeated once and then given up. If it had a
// violation, that would hide all others. It is repeated with kills in place of power failures, and
// if that does not help, the states are left to another setup.
func (p *Planner) noteRecording(setup Setup, record *crashstate.Setup, r Result) {
	repeated := record.Problem != ""
	record.Recorded, record.Problem = true, ""
	notePace(record, r.Run)
	switch {
	case len(r.Run.Points) == 0 && len(r.Run.History) > 0:
		record.Problem = "the store changed no file in its data directory"
	case r.Verdict == checker.Unknown:
		record.Recorded, record.Problem = repeated, fmt.Sprintf("run %d had no verdict: %s", r.Number, r.Reason)
	case r.Verdict == checker.Valid || setup.Name == p.setups[len(p.setups)-1].Name:
		p.discover(setup, record, r.Run)
	case setup.crash().Kind == power && slices.Contains(setup.kinds, kill) && setup.differs != inDisk:
		record.Recorded, record.KillsOnly = false, true
	default:
		record.Failed, record.Problem = true, fmt.Sprintf("run %d had a violation after an ordinary crash or restart", r.Number)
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
	if run.Test.KeepQuorum {
		outage = max(outage, longestWait(run))
	}
	calls := 0
	for _, p := range run.Points {
		if p.Stage == history.StageServing && p.When == history.OnBefore {
			calls += p.Count
		}
	}
	record.WarmUp, record.Outage, record.Calls = warmUp, outage, calls*enough/max(1, count*run.Test.Nodes)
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
		state.Retry = false
		switch state.Narrowing = narrow && a.reached; {
		case a.reached:
			if settle(state, r, len(reached) == 1); first && state.Outcome != crashstate.Untried && state.Fault == s.crash() {
				s.expand(a.point, *state, a.evidence)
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

// retrySuspects gives the states that have only shared a failing run another one.
func retrySuspects(record *crashstate.Setup) {
	for _, p := range record.Points {
		for i, s := range p.States {
			p.States[i].Retry = s.Outcome == crashstate.Suspect
		}
	}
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

// serves reports whether the store makes the call of a point while it is serving, in any setup.
func serves(all *crashstate.Enumeration, p history.CrashPoint) bool {
	for _, other := range all.Points() {
		if other.Stage == history.StageServing && other.Call == p.Call && other.Path == p.Path {
			return true
		}
	}
	return false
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
	for _, e := range inOrder(run.Evidence) {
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
var took = regexp.MustCompile(`(; exited)? within [\d.]+ ms`)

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
		alike := s.Outcome == crashstate.Untried && s.Planned == 0 && s.Early == a.state().Early && s.Misses == a.state().Misses
		if alike && costOf(p, s) <= costOf(a.point, a.state())+slow {
			miss(p, s, r.Number)
		}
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
	recording, elsewhere := len(record.Points) == 0, make(map[history.CrashPoint]bool)
	for setup, point := range p.record.Points() {
		elsewhere[point.CrashPoint] = elsewhere[point.CrashPoint] || setup != record
	}
	passed, most := slices.Clone(run.Points), run.Points.ServingSeconds()
	slices.SortStableFunc(passed, func(a, b history.PointCount) int { return cmp.Compare(a.First, b.First) })
	for _, c := range passed {
		if !distinct(c) || elsewhere[c.CrashPoint] && s.differs == inOptions || c.Stage == history.StageStart && !s.starts {
			continue
		}
		point, ok := wayTo(c, run)
		if !ok {
			continue
		}
		if at := slices.IndexFunc(record.Points, func(p crashstate.Point) bool { return p.CrashPoint == c.CrashPoint }); at >= 0 {
			reroute(&record.Points[at], point)
			continue
		}
		if c.Stage == history.StageShutdown && !recording && serves(p.record, c.CrashPoint) {
			continue // the signal came in the middle of that work
		}
		if len(record.Points) == maxPoints {
			record.Problem = fmt.Sprintf("it has more than %d crash points, and the others are left out", maxPoints)
			return
		}
		const minSteady = 3 // seconds
		point.Repeated = elsewhere[c.CrashPoint]
		point.Steady = c.Stage == history.StageServing && !lossyfs.Rare(c.Seconds, most) && c.Count >= 2*c.Seconds && c.Seconds >= minSteady
		if point.Steady {
			point.Wait, point.Admin, point.Cause = history.Duration(time.Duration(c.Seconds)*time.Second/time.Duration(c.Count)), "", nil
		}
		for i, nth := range occurrences(c, point.Steady) {
			if !sameAsNext(c, passed) {
				point.States = append(point.States, crashstate.State{Fault: s.crash(), Nth: nth, Later: i > 0})
			}
		}
		record.Points = append(record.Points, point)
	}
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

// wayTo works out from a run how to reach a point again. It returns false if that takes too many
// faults.
func wayTo(c history.PointCount, run *history.Run) (p crashstate.Point, ok bool) {
	p.CrashPoint = c.CrashPoint
	start, _ := store.MainPhase(run)
	// The latest crash before the point, and the latest at a call on the same file.
	since, crash, sameFile, admin := start, -1, -1, ""
	for _, e := range inOrder(run.Evidence) {
		if e.Step != history.StepInject || e.Skipped || e.Time > c.First {
			continue
		}
		if e.Has(history.EffectAdmin) {
			admin, since = e.Kind, max(since, e.Time-adminEvery/2)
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
		return p, crash < 0
	case history.StageShutdown:
		return p, true
	case history.StageServing:
		p.Wait, p.Since, p.Admin = history.Duration(max(0, c.First-since)), history.Duration(max(0, c.First-start)), admin
		if cause, ok := seriesTo(run.Plan.Faults, sameFile); ok { // it may have left the file behind
			p.Cause = cause
		}
		return p, true
	}
	if crash >= 0 && run.Plan.Faults[crash].Kind != restart && time.Duration(run.Plan.Faults[crash].At) >= usualQuiet {
		return p, true // it is the crash of a recording
	}
	if p.Cause, ok = seriesTo(run.Plan.Faults, crash); ok {
		p.Wait, p.Admin = history.Duration(timeOf(p.Cause)), admin
	}
	return p, ok
}

// within reports whether a path is the given file or directory, or is in that directory.
func within(path, file string) bool { return path == file || strings.HasPrefix(path, file+"/") }

// inOrder sorts evidence by time. A run records it when a step ends, and a restart ends after the
// crash that has interrupted it.
func inOrder(evidence []history.Evidence) []history.Evidence {
	return slices.SortedStableFunc(slices.Values(evidence), func(a, b history.Evidence) int { return cmp.Compare(a.Time, b.Time) })
}

// seriesTo returns the fault at an index of a plan, after those that it follows. It returns false
// if there is no such fault, or another run cannot begin a series with them.
func seriesTo(plan []history.PlannedFault, last int) (series []history.PlannedFault, ok bool) {
	const maxLength = 2
	if last < 0 || plan[last].Trigger.AtStart() {
		return nil, false
	}
	first := last
	for first > 0 && plan[first].Trigger.Follows() {
		first--
	}
	return plan[first : last+1], last-first < maxLength
}

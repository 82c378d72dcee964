package crashes

import (
	"cmp"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/lists"
	"rift/internal/history/crashstate"
	"rift/internal/search/trial/runspec"
)

// A Brancher is the [Planner] of a simulation. All runs of a setup have the same seed, so they are
// the same until their first fault, and pass each point when the recording did. Each state gets a
// short run of its own, a branch, which can begin at a snapshot.
//
// Several groups of branches may be in progress at once.
type Brancher struct {
	planner *Planner
	seed    int64
	claimed map[stateKey]bool       // the states and recordings that are in progress
	valid   map[stateClass][]string // see [history.Simulation.CrashState]
}

// A stateKey identifies a state, or the recording of a setup if it has only that.
type stateKey struct {
	setup string
	point history.CrashPoint
	fault crashstate.Fault
	nth   int
}

func (t task) key() stateKey {
	if t.point == nil {
		return stateKey{setup: t.record.Name}
	}
	return stateKey{t.record.Name, t.point.CrashPoint, t.state.Fault, t.state.Nth}
}

// NewBrancher is like [NewPlanner]. The seeds of the setups follow from seed.
func NewBrancher(setups []Setup, record *crashstate.Enumeration, seed int64) *Brancher {
	b := &Brancher{NewPlanner(setups, record), seed, make(map[stateKey]bool), make(map[stateClass][]string)}
	b.planner.forget()
	for _, point := range record.Points() { // as a Planner may have left them
		for i := range point.States {
			point.States[i].Narrowing = false
		}
	}
	return b
}

// A Branch is a run that tries one state, or records a setup.
type Branch struct {
	Options runspec.Options // with its plan and its seed
	Records bool
	// AtRequest means that the points of its setup are requests.
	AtRequest bool
	// Brief is what it may leave out, unless it tries a state and is kept.
	Brief history.Brief

	// Plan is that of Options, or else one for use with Brief.Loss.
	Plan string

	key   stateKey
	fault int // the ID of the state's own
	class stateClass
}

// The branches of a class do the same after their power failures. If two of them leave the same
// disk there, only the first needs to continue.
type stateClass struct {
	setup   string
	sampled bool
	crashes bool // once more
}

// Share tells later branches of the state that a branch has left, since its run was valid.
func (b Branch) Share(run *history.Run, later []Branch) {
	for i := range later {
		if state := run.Simulation.CrashState; later[i].class == b.class && state != "" && !run.Simulation.KnownState {
			later[i].Brief.Known = append(slices.Clip(later[i].Brief.Known), state)
		}
	}
}

// maxBranches limits a group, and clusterBranches one of a cluster.
const maxBranches, clusterBranches = 96, 6

// branchLoad is how much of a recording costs as much as a typical branch.
const branchLoad = 200 * time.Millisecond

// Ready reports whether Next has any branches.
func (b *Brancher) Ready() bool { return len(b.free()) > 0 }

func (b *Brancher) free() []task {
	tasks := slices.DeleteFunc(b.planner.tasks(), func(t task) bool { return b.claimed[t.key()] })
	if early := lists.Filter(tasks, b.losesResponse); len(early) > 0 {
		return early
	}
	return tasks
}

// LosesResponses reports whether some kind of request has yet to lose its response. That comes
// before all other faults, since few applications are safe to retry.
func (b *Brancher) LosesResponses() bool {
	return slices.ContainsFunc(b.planner.setups, Setup.HasRequests) && slices.ContainsFunc(b.free(), b.losesResponse)
}

func (b *Brancher) losesResponse(t task) bool {
	return b.planner.setups[t.setup].requests && (t.point == nil || t.point.When == history.OnResponse && t.state.Kind == lose && !t.state.Early)
}

// Next returns some branches of one setup, in the order in which they leave its recording. Each
// must be passed to Learn or Release.
func (b *Brancher) Next() (group []Branch) {
	tasks := b.free()
	if len(tasks) == 0 {
		return nil
	}
	first := tasks[0]
	setup := b.planner.setup(first.setup)
	setup.options.Seed = b.seedOf(setup)
	if b.claimed[first.key()] = true; first.point == nil {
		// If a later one finds rare work, the branches there read all keys.
		brief := history.Brief{Sampled: first.setup > 0 && !setup.HasPeers() && setup.maySample()}
		return []Branch{{Options: setup.recording(first.record.Problem == ""), Records: true, AtRequest: setup.requests, Brief: brief, key: first.key()}}
	}
	tasks = slices.DeleteFunc(tasks, func(t task) bool { return t.setup != first.setup || t.rank > first.rank })
	if setup.HasPeers() && !setup.requests { // its few branches would all be at its frequent calls
		tasks = lists.Filter(tasks, func(t task) bool { return t.point != nil })
		tasks = lists.InTurns(tasks, func(t task) string { return t.point.Call })[:min(len(tasks), clusterBranches)]
	}
	tasks = tasks[:min(len(tasks), maxBranches)]
	slices.SortStableFunc(tasks, func(a, b task) int { return cmp.Compare(a.leavesAt(), b.leavesAt()) })
	for _, t := range tasks {
		b.claimed[t.key()] = true
		branch := setup.branch(t)
		branch.Brief.Known, branch.AtRequest = b.valid[branch.class], setup.requests
		group = append(group, branch)
	}
	return shareFailures(group)
}

// shareFailures lets the branches that differ only in their loss begin at their power failure, if
// they are enough to pay for a snapshot. It moves those next to each other.
func shareFailures(group []Branch) (ordered []Branch) {
	const enough = 3
	for len(group) > 0 {
		first := group[0]
		alike := func(b Branch) bool { return b.Plan == first.Plan && b.class == first.class }
		same := lists.Filter(group, alike)
		for _, b := range same {
			if len(same) < enough {
				b.Plan, b.Brief.Loss = b.Options.Plan, ""
			}
			ordered = append(ordered, b)
		}
		group = slices.DeleteFunc(group, alike)
	}
	return ordered
}

// seedOf returns the seed of a setup. It is a calm one, since all of its branches would pay for a
// bad disk or for many threads. The soak's other runs have those.
func (b *Brancher) seedOf(s Setup) int64 {
	for r := history.Rand(b.seed, "soak/states/"+s.Name); ; {
		if seed := int64(r.Uint32()); native.Calm(seed, s.options.Nodes+s.options.Spares) {
			return seed
		}
	}
}

// Release gives back a branch that has not run.
func (b *Brancher) Release(branch Branch) { delete(b.claimed, branch.key) }

// Learn records the result of a branch. A violation counts only if it has been confirmed from boot.
// Otherwise the state is a suspect, and r.Number is that of an earlier run with the same failure.
func (b *Brancher) Learn(branch Branch, r Result, confirmed bool) {
	b.Release(branch)
	p := b.planner
	at := slices.IndexFunc(p.setups, func(s Setup) bool { return s.Name == branch.key.setup })
	if at < 0 {
		return
	}
	setup, record := p.setup(at), p.recordOf(p.setups[at])
	if branch.Records {
		record.Spent += history.Duration(max(time.Second, r.Run.Length()) * time.Duration(setup.options.Nodes))
		p.noteRecording(setup, record, r)
		return
	}
	record.Spent += history.Duration(branchLoad * time.Duration(setup.options.Nodes))
	if loss := r.Run.Test.Brief.Loss; loss != "" { // the way to a new point needs the real one
		r.Run.Plan.Faults[branch.fault-1].Args = map[string]string{"loss": loss}
	}
	if a, ok := branch.attempt(record, r.Run); ok {
		limitUnlikely(r.Run.Simulation.Losses, record)
		setup.creditBranch(a, branch, r, confirmed)
	}
	if left := r.Run.Simulation; r.Verdict == checker.Valid && left.CrashState != "" && !left.KnownState {
		b.valid[branch.class] = append(slices.Clip(b.valid[branch.class]), left.CrashState)
	}
	prune(p.record, record)
	if r.Verdict != checker.Invalid { // a store that has failed may pass points that no other run can
		p.discover(setup, record, r.Run)
	}
}

// maxUnlikely limits the unlikely states of a setup, so that its enumeration ends.
const maxUnlikely = 256

// limitUnlikely leaves a list of losses half of the room that a setup still has. It may be nil.
func limitUnlikely(listed *history.Losses, record *crashstate.Setup) {
	room := maxUnlikely
	for _, p := range record.Points {
		room -= lists.Count(p.States, func(s crashstate.State) bool { return s.Unlikely })
	}
	if share := max(0, room/2); listed != nil && len(listed.Others) > share {
		listed.Others, listed.Partial = listed.Others[:share], true
	}
}

// attempt returns the branch's state, unless that has been pruned.
func (b Branch) attempt(record *crashstate.Setup, run *history.Run) (a attempt, ok bool) {
	at := slices.IndexFunc(record.Points, func(p crashstate.Point) bool { return p.CrashPoint == b.key.point })
	a.point = &record.Points[at]
	a.index = slices.IndexFunc(a.point.States, func(s crashstate.State) bool { return s.Fault == b.key.fault && s.Nth == b.key.nth })
	for _, e := range run.Evidence {
		if e.Step == history.StepInject && e.Fault == b.fault {
			a.reached, a.evidence = hit(e, a.point.CrashPoint), e
		}
	}
	return a, a.index >= 0
}

// creditBranch gives an outcome to the state of a branch, and adds those that follow.
func (s Setup) creditBranch(a attempt, b Branch, r Result, confirmed bool) {
	state := a.state()
	first := state.Outcome == crashstate.Untried
	switch state.Retry, state.Run = false, r.Number; {
	case !a.reached && !state.Early && hasShortcut(a.point):
		state.Early = true
		return
	case !a.reached:
		state.Outcome = crashstate.Unreached
		return
	case r.Verdict == checker.Valid:
		state.Outcome = crashstate.Valid
	case r.Verdict == checker.Unknown:
		state.Outcome, state.Story = crashstate.Unknown, []string{r.Reason}
	case confirmed:
		state.Outcome, state.Story = crashstate.Invalid, story(r.Run, b.fault)
	default:
		state.Outcome = crashstate.Suspect
	}
	if first && state.Fault == s.crash() && !s.requests {
		s.expand(a.point, *state, a.evidence, r.Run.Simulation.Losses)
	}
}

package stores

import (
	"cmp"
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/internal/search/ledger"
	"rift/internal/search/soak/part"
	"rift/internal/search/stores/crashes"
)

// An Enumeration generates the runs of a soak that try each crash state once, or each fault at each
// request of an application.
type Enumeration struct {
	series    Series
	part      part.Part
	record    *crashstate.Enumeration
	ofCluster bool // its crash states include those of a node with peers

	planner  *crashes.Planner  // on real nodes
	brancher *crashes.Brancher // in the simulation
	groups   map[int]*group    // of its runs in progress, by their numbers
}

// Setups returns the ways in which the soak runs its store to enumerate crash states. It returns
// none if it does not do that, as when the length of its runs is fixed.
func (s Series) Setups() ([]crashes.Setup, error) {
	if s.OnWasm() || s.Cluster == history.Kubernetes || s.Options.Fixed.Time {
		return nil, nil
	}
	o := s.picker().Options
	setups, err := crashes.Setups(o, s.Workloads, s.Cluster, s.OnlyStates)
	if err != nil || s.OnlyStates || !s.IsApplication() && !slices.Contains(s.Workloads, history.OwnWorkload) {
		return setups, err
	}
	requests, err := crashes.RequestSetups(o, s.Workloads)
	return append(setups, requests...), err
}

// Enumeration returns the enumeration that continues a record. The parts of a soak take turns at
// its setups.
func (s Series) Enumeration(states *crashstate.Enumeration, p part.Part) (*Enumeration, error) {
	setups, err := s.Setups()
	e := &Enumeration{series: s, part: p, record: states, groups: make(map[int]*group)}
	e.ofCluster = !slices.ContainsFunc(setups, crashes.Setup.HasRequests) && slices.ContainsFunc(setups, crashes.Setup.HasPeers)
	number := 0
	setups = slices.DeleteFunc(setups, func(crashes.Setup) bool { number++; return !p.Has(number) })
	if s.Cluster == history.Simulated {
		e.brancher = crashes.NewBrancher(setups, states, s.Options.Seed)
	} else {
		e.planner = crashes.NewPlanner(setups, states)
	}
	return e, err
}

// available reports whether the enumeration can start a run now. On real nodes it has one at a
// time, since its result decides what the next one tries.
func (e *Enumeration) available() bool {
	if e != nil && e.brancher != nil {
		return e.brancher.Ready()
	}
	return e != nil && !e.planner.Running() && !e.planner.Finished()
}

// busy reports whether the enumeration has a run in progress.
func (e *Enumeration) busy() bool {
	return e != nil && (len(e.groups) > 0 || e.planner != nil && e.planner.Running())
}

// next returns the next run, which has a number in a soak.
func (e *Enumeration) next(number int, r *ledger.Soak) (Run, error) {
	var next crashes.Run
	if e.record.Latest = number; e.brancher != nil {
		g := &group{branches: e.brancher.Next(), confirmed: confirmedFailures(r)}
		e.groups[number], next.Options = g, g.branches[0].Options
	} else {
		next, _ = e.planner.Next()
		next.Options.Seed = int64(history.Rand(e.series.Options.Seed, fmt.Sprintf("soak/states/%d", e.part.Number(e.record.Runs))).Uint32())
	}
	run, err := e.series.describe(next.Options, "")
	if err != nil {
		return Run{}, fmt.Errorf("plan a run for crash states: %w", err)
	}
	if g := e.groups[number]; g != nil {
		run.Do = g.run
	}
	run.States = next.States
	return run, nil
}

// groupOf returns the branches of a run in progress, or nil if it has none.
func (e *Enumeration) groupOf(number int) *group {
	if e == nil {
		return nil
	}
	return e.groups[number]
}

// learn records the outcome of a run, if it belongs to the enumeration. loaded is its directory.
func (s *Subject) learn(run *ledger.Run, loaded *history.Run) {
	e, g := s.enumeration, s.enumeration.groupOf(run.Number)
	if g == nil && (e == nil || e.planner == nil || !e.planner.Running() || cmp.Or(e.record.Latest, run.Number) != run.Number) {
		return
	}
	e.record.Took += run.Took
	result := crashes.Result{Number: run.Number, Run: loaded, Reason: run.Reason, Failure: run.Alike}
	switch run.Outcome {
	case ledger.OutcomeValid:
		result.Verdict = checker.Valid
	case ledger.OutcomeInvalid:
		result.Verdict = checker.Invalid
	}
	tried := e.record.Counts().Tried()
	switch {
	case g != nil:
		delete(e.groups, run.Number)
		e.record.Runs++
		s.learnGroup(g, run, result)
	case run.Outcome == ledger.OutcomeInterrupted:
		e.planner.Interrupt()
	default:
		e.planner.Learn(result)
		run.Evidence.Credit(run.Number, max(0, e.record.Counts().Tried()-tried))
	}
	run.Discovered += max(0, e.record.Counts().Tried()-tried)
}

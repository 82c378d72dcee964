package soak

import (
	"cmp"
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/harness/search/crashes"
	"rift/internal/harness/search/part"
	"rift/internal/harness/search/record"
	"rift/internal/history/crashstate"
)

// An Enumeration generates the runs of a soak that try each crash state once.
type Enumeration struct {
	series  Series
	part    part.Part
	record  *crashstate.Enumeration
	planner *crashes.Planner
	weight  int // among the sources
}

// Setups returns the ways in which the soak runs its store to enumerate crash states. It returns
// none if it does not do that, as when the length of its runs is fixed.
func (s Series) Setups() ([]crashes.Setup, error) {
	if s.OnWasm() || s.Cluster == history.Kubernetes || s.Options.Fixed.Time {
		return nil, nil
	}
	o := s.Options
	if s.Cluster == history.Simulated {
		if err := o.FillForSimulation(); err != nil {
			return nil, err
		}
	}
	return crashes.Setups(o, s.Workloads, s.Cluster, s.OnlyStates)
}

// Enumeration returns the enumeration that continues a record. The parts of a soak take turns at
// its setups.
func (s Series) Enumeration(states *crashstate.Enumeration, p part.Part) (*Enumeration, error) {
	setups, err := s.Setups()
	weight, number := aloneStatesWeight, 0
	if slices.ContainsFunc(setups, crashes.Setup.HasPeers) {
		weight = clusterStatesWeight
	}
	setups = slices.DeleteFunc(setups, func(crashes.Setup) bool { number++; return !p.Has(number) })
	return &Enumeration{series: s, part: p, record: states, planner: crashes.NewPlanner(setups, states), weight: weight}, err
}

// available reports whether the enumeration can start a run now.
func (e *Enumeration) available() bool { return e != nil && !e.running() && !e.planner.Finished() }

// only reports whether the soak has no other runs.
func (e *Enumeration) only() bool { return e != nil && e.series.OnlyStates }

// running reports whether a run of the enumeration is in progress. There is at most one, since its
// result decides what the next one tries.
func (e *Enumeration) running() bool { return e != nil && e.planner.Running() }

// narrowing reports whether the enumeration is looking for the state behind a violation.
func (e *Enumeration) narrowing() bool { return e != nil && e.planner.Narrowing() }

// blocks reports whether a soak that only enumerates must wait for its run in progress.
func (e *Enumeration) blocks() bool { return e.running() && e.series.OnlyStates }

// exhausted reports whether a soak that only enumerates has nothing left to do.
func (e *Enumeration) exhausted() bool {
	return e != nil && e.series.OnlyStates && e.planner.Finished()
}

// next returns the next run, which has a number in the soak.
func (e *Enumeration) next(number int) (Run, error) {
	next, _ := e.planner.Next()
	e.record.Latest = number
	o := next.Options
	o.Seed = int64(history.Rand(e.series.Options.Seed, fmt.Sprintf("soak/states/%d", e.part.Number(e.record.Runs))).Uint32())
	run, err := e.series.describe(o)
	if err != nil {
		return Run{}, fmt.Errorf("plan a run for crash states: %w", err)
	}
	run.States = next.States
	return run, nil
}

// learn records the outcome of a run, if it belongs to the enumeration. loaded is its directory.
func (e *Enumeration) learn(run *record.Run, loaded *history.Run) {
	if !e.running() || cmp.Or(e.record.Latest, run.Number) != run.Number {
		return
	}
	e.record.Took += run.Took
	result := crashes.Result{Number: run.Number, Run: loaded, Reason: run.Reason, Failure: run.Alike}
	switch run.Outcome {
	case record.OutcomeInterrupted:
		e.planner.Interrupt()
		return
	case record.OutcomeValid:
		result.Verdict = checker.Valid
	case record.OutcomeInvalid:
		result.Verdict = checker.Invalid
	}
	tried := e.record.Counts().Tried()
	e.planner.Learn(result)
	run.Discovered += max(0, e.record.Counts().Tried()-tried)
}

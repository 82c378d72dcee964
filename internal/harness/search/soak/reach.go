package soak

import (
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/harness/search/record"
	"rift/internal/history/behaviour"
	"rift/nemesis"
)

// load reads as much of a run directory as it can.
func load(dir string) *history.Run {
	if run, err := history.Load(dir); err == nil {
		return run
	}
	return history.LoadRecords(dir)
}

// addReach adds what a run has reached to the record: crash points, behaviours, rare
// situations and faults.
func (s *Soak) addReach(entry *record.Run, run *history.Run) {
	s.Record.Points = s.Record.Points.Merge(run.Points)
	for i := range s.Record.Points {
		s.Record.Points[i].First = 0 // it means nothing across runs
	}
	s.Record.Functions = s.Record.Functions.Merge(run.Simulation.Coverage)
	s.Record.Gaps = s.Record.Gaps.Merge(run.Simulation.Gaps)
	if !s.Record.IsSearch() && s.command == nil { // a search's length is given
		known := len(s.Record.Behaviours)
		for _, b := range behaviour.Of(run) {
			s.Record.AddBehaviour(b, entry.Number)
		}
		entry.Discovered = len(s.Record.Behaviours) - known
	}
	if trace, err := checker.ReadTrace(run.Logs); err == nil && len(trace) > 0 { // only reference nodes have one
		met := checker.Met(run, trace)
		for _, name := range checker.Situations() {
			s.Record.AddSituation(name, min(met[name], 1))
		}
	}
	s.Record.AddRequests(nemesis.SweepExtent(run.Test.Nemesis, run.Requests))
	for _, offered := range run.Test.Nemesis {
		if kind, _, _ := strings.Cut(offered, ":"); !nemesis.Composite(kind) {
			s.Record.AddFault(kind, false)
		}
	}
	s.addFaults(run)
}

// addFaults adds the kinds of fault that have taken effect in a run to the record.
func (s *Soak) addFaults(run *history.Run) {
	for _, e := range run.Evidence {
		if e.Step == history.StepInject && e.Proven {
			s.Record.AddFault(e.Kind, true)
		}
	}
}

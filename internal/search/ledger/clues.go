package ledger

import (
	"cmp"
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
)

// maxClues limits the log lines and the changed functions in the entry of an invalid run.
const maxClues = 20

// KeepClues adds to the entry of a run what may explain a failure, given the kinds of line that the
// run has logged. It leaves out what the soak already knows.
func KeepClues(s *Soak, r *Run, run *history.Run, lines []finding.Line) {
	r.Unsupported = lists.Filter(run.Storage.Unsupported, func(request string) bool { return !slices.Contains(s.Unsupported, request) })
	if Checked(*r) && len(s.Routine) < MaxBehaviours {
		r.Logged = slices.DeleteFunc(lines, s.isRoutine)
	}
	if r.Outcome != OutcomeInvalid {
		return
	}
	if r.Logged = r.Logged[:min(len(r.Logged), maxClues)]; s.Changed != nil {
		program := lists.First(run.Simulation.Coverage, func(p history.ProgramCoverage) bool { return p.Sum == s.Changed.Sum })
		entered := s.Changed.where(program, true)
		r.Entered = entered[:min(len(entered), maxClues)]
	}
}

// addClues adds to a soak what [KeepClues] has kept of a run.
func (s *Soak) addClues(r Run) {
	if s.Unsupported = union(s.Unsupported, r.Unsupported); r.Outcome == OutcomeValid {
		s.Routine = union(s.Routine, lists.Map(r.Logged, func(l finding.Line) string { return l.Kind }))
	}
}

func (s *Soak) isRoutine(l finding.Line) bool {
	_, found := slices.BinarySearch(s.Routine, l.Kind)
	return found
}

// logsOf returns the lines of some failing runs that no passing run has.
func (s *Soak) logsOf(runs []int) (logs finding.Logs) {
	if len(s.Routine) >= MaxBehaviours { // passing runs may have any line
		return finding.Logs{Failing: make([][]finding.Line, len(runs))}
	}
	for _, number := range runs {
		logs.Failing = append(logs.Failing, slices.DeleteFunc(slices.Clone(RunOf(s, number).Logged), s.isRoutine))
	}
	for i := range s.Runs {
		if r := &s.Runs[i]; r.Outcome == OutcomeValid && r.Logged != nil {
			logs.Passing++
		}
	}
	return logs
}

// setTelltales sets those of the result of [Soak.AllFailures].
func (s *Soak) setTelltales(failures []finding.Failure, places []Place) {
	runs := slices.Compact(lists.Map(places, func(p Place) int { return p.Run }))
	telltales := s.logsOf(runs).Telltales()
	for i, p := range places {
		at, _ := slices.BinarySearch(runs, p.Run)
		failures[i].Telltale = telltales[at]
	}
}

// cluesOf returns the Clues of a finding.
func (s *Soak) cluesOf(g Group) []string {
	f := g.Example
	logged, source := f.Exit, f.Source
	if f.Detail == "" { // or its title has the line
		logged = cmp.Or(f.Exit, s.logsOf(lists.AddOnce([]int{g.example}, g.Runs...)).Clue())
	}
	if source != "" && f.Inherited {
		source += " Those lines are from an earlier build."
	}
	if source = cmp.Or(source, f.Cause.String()); f.IsTest() && f.Minimal { // that says what a flaky test needs
		logged, source = source, g.Basis
	}
	return lists.Filter([]string{logged, source}, func(clue string) bool { return clue != "" })
}

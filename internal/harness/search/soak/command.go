package soak

import (
	"fmt"

	"rift/harness/history"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/commands"
	"rift/internal/harness/search/part"
	"rift/internal/harness/search/record"
)

// This file has what differs for the soak of a command.

// faultsSource is the only source of a command that has a check.
const faultsSource = "faults"

// NewOfCommand is like [New] for the plan of a command. If the record is that of a search, the plan
// must have one program.
func NewOfCommand(plan commands.Plan, dir string, r *record.Soak, p part.Part) (*Soak, error) {
	s := &Soak{Dir: dir, Record: r, Part: p, command: &plan}
	for _, program := range plan.Programs {
		s.Sources = append(s.Sources, Source{Name: program.Name, Weight: 1, Opening: 1, Run: func(n int) (Run, error) {
			return runOfProgram(program, n, r.Seed), nil
		}})
	}
	if r.IsSearch() {
		seeds, err := ParseSeeds(r.Seeds)
		s.Sources[0].Run = func(n int) (Run, error) {
			t := *plan.Programs[0].Test
			t.Seed = seeds.First + int64(n-1)
			return Run{Test: t}, nil
		}
		return s, err
	}
	if states := plan.States; states != nil {
		s.Sources, states.Part = []Source{{Name: faultsSource, Weight: 1}}, p
		for i := range r.Runs {
			s.learnState(&r.Runs[i])
		}
		states.Resume(nextTurn(r.Runs, faultsSource))
	}
	s.dropFinished()
	return s, nil
}

// runOfProgram returns run number n of a program. Its first runs show the tests that always fail.
func runOfProgram(p commands.Program, n int, seed int64) Run {
	if n <= len(p.Broken) || p.Test == nil {
		return Run{Test: p.Broken[(n-1)%len(p.Broken)]}
	}
	t := *p.Test
	t.Seed = int64(history.Rand(seed, fmt.Sprintf("soak/%s/%d", p.Name, n)).Uint32())
	return Run{Test: t}
}

// dropFinished removes the sources of programs that have nothing left to show.
func (s *Soak) dropFinished() {
	var left []Source
	for _, from := range s.Sources {
		finished := false
		for _, p := range s.command.Programs {
			finished = finished || p.Name == from.Name && p.Test == nil && s.Part.Number(nextTurn(s.Record.Runs, p.Name)) > len(p.Broken)
		}
		if !finished {
			left = append(left, from)
		}
	}
	s.Sources = left
}

// commandHasMore reports whether a further run of the command can start now.
func (s *Soak) commandHasMore() bool {
	if states := s.command.States; states != nil {
		_, ok := states.Next(nextTurn(s.Record.Runs, faultsSource))
		return ok
	}
	s.dropFinished()
	return len(s.Sources) > 0
}

// drawOfCommand is like draw for a command. It skips no run that has a seed of its own.
func (s *Soak) drawOfCommand(from Source) (Run, error) {
	turn, states := nextTurn(s.Record.Runs, from.Name), s.command.States
	if states == nil {
		run, err := from.Run(s.Part.Number(turn))
		run.Turn = turn
		return run, err
	}
	turn, _ = states.Next(turn) // the soak has wanted a run
	run := Run{Test: states.Test(turn), Turn: turn, Style: states.Describe(turn)}
	spec, err := runspec.FromTest(run.Test, "")
	run.Faults = runspec.FaultKinds(spec.Faults())
	return run, err
}

// learnState passes the outcome of a run on to the command's states, if it has any.
func (s *Soak) learnState(run *record.Run) {
	if s.command != nil && s.command.States != nil && run.Ended() {
		s.command.States.Learn(run.Turn, history.LoadRecords(s.folder(run)), run.Outcome == record.OutcomeInvalid)
	}
}

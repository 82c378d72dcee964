package soak

import (
	"context"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/cli/interrupt"
	"rift/reports"
)

// maxUnmade is the number of consecutive runs that may fail to run before a soak gives up.
const maxUnmade = 5

// An exit is the end of a run's process.
type exit struct {
	index  int // of the run, in the record
	slot   int
	stderr string
	err    error
}

// Work runs tests until a limit is reached, the context is cancelled, or tests keep failing to run.
// If the soak was killed during some runs, Work first checks those.
func (s *Soak) Work(ctx context.Context, w Watcher) error {
	if err := s.recover(ctx, w); err != nil {
		return err
	}
	if err := s.runAll(ctx, w); err != nil {
		return err
	}
	switch r := s.Record; {
	case s.hopeless():
		r.State = reports.SoakFailed
	case s.Wanted():
		r.State = reports.SoakStopped
	default:
		r.State = reports.SoakDone
	}
	return s.Save()
}

// runAll keeps a run going in each slot for as long as further runs are wanted. It returns when all
// have exited. Only the processes run in parallel, so the record needs no lock.
func (s *Soak) runAll(ctx context.Context, w Watcher) error {
	busy, exits := make([]bool, s.jobs()), make(chan exit)
	running, stop := context.WithCancel(ctx)
	defer func() {
		for stop(); slices.Contains(busy, true); { // after an error
			busy[(<-exits).slot] = false
		}
	}()
	before, began := time.Duration(s.Record.Worked), time.Now()
	for {
		if slot := slices.Index(busy, false); slot >= 0 && ctx.Err() == nil && s.Wanted() && !s.Enumeration.blocks() {
			index, args, err := s.begin()
			if err != nil {
				return err
			}
			w.Began(&s.Record.Runs[index])
			busy[slot] = true
			go func() {
				stderr, err := makeRun(running, args, s.Limits.Time, coreOf(slot, len(busy)))
				exits <- exit{index, slot, stderr, err}
			}()
			continue
		}
		if !slices.Contains(busy, true) {
			return nil
		}
		e := <-exits
		busy[e.slot] = false
		if ctx.Err() != nil {
			defer interrupt.Allow(ctx, interrupt.SaveTime)() // this is one of the last runs
		}
		run := &s.Record.Runs[e.index]
		s.note(ctx, run, e.stderr, e.err)
		s.Record.Worked = history.Duration(before + time.Since(began))
		if err := s.ended(run, w); err != nil {
			return err
		}
	}
}

func (s *Soak) jobs() int { return max(1, s.Limits.Jobs) }

// hopeless reports whether the last few tests that have ended all failed to run.
func (s *Soak) hopeless() bool {
	unmade := 0
	for _, r := range slices.Backward(s.Record.Runs) {
		if r.Outcome == reports.OutcomeUnmade {
			unmade++
		} else if r.Ended() {
			break
		}
	}
	return unmade >= maxUnmade
}

// begin generates the next run, and records it before it starts.
func (s *Soak) begin() (index int, args []string, err error) {
	index = len(s.Record.Runs)
	number := s.Part.Number(index)
	drawn, err := s.next(number)
	if err != nil {
		return 0, nil, err
	}
	s.Record.Runs = append(s.Record.Runs, reports.SoakRun{
		Number: number, Workload: drawn.Workload, Seed: drawn.Seed, Faults: drawn.Faults,
		Command: drawn.Command, States: drawn.States, Started: time.Now(),
	})
	return index, drawn.Args, s.Save()
}

// next returns the next run, which gets a number.
func (s *Soak) next(number int) (Run, error) {
	if s.Enumeration.due(s.Record, s.jobs()) {
		return s.Enumeration.next(number)
	}
	others := len(s.Record.Runs) - s.Record.Enumeration.Runs
	if s.Enumeration.running() {
		others--
	}
	return s.draw(others)
}

// ended makes room on the disk after a run, saves the record, and reports the run.
func (s *Soak) ended(run *reports.SoakRun, w Watcher) error {
	run.Size = s.size(run)
	s.limitSize()
	if err := s.Save(); err != nil {
		return err
	}
	w.Ended(run)
	return nil
}

// recover checks the histories of the runs that were killed along with the soak.
func (s *Soak) recover(ctx context.Context, w Watcher) error {
	before := s.Record.Worked
	for i := range s.Record.Runs {
		run := &s.Record.Runs[i]
		if run.Ended() {
			continue
		}
		s.note(ctx, run, "", errKilled)
		s.Record.Worked = max(s.Record.Worked, before+run.Took) // they ran at the same time
		if err := s.ended(run, w); err != nil {
			return err
		}
	}
	return nil
}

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

// Work runs tests until a limit is reached, the context is cancelled, or tests keep failing to run.
// If the soak was killed during a run, Work first checks that run.
func (s *Soak) Work(ctx context.Context, w Watcher) error {
	r := s.Record
	if n := len(r.Runs); n > 0 && !r.Runs[n-1].Ended() {
		if err := s.recover(ctx, &r.Runs[n-1]); err != nil {
			return err
		}
		w.Ended(&r.Runs[n-1])
	}
	before, began := time.Duration(r.Worked), time.Now()
	for s.Wanted() && ctx.Err() == nil {
		run, args, err := s.begin()
		if err != nil {
			return err
		}
		w.Began(run)
		stderr, err := makeRun(ctx, args, s.Limits.Time)
		if ctx.Err() != nil {
			defer interrupt.Allow(ctx, interrupt.SaveTime)() // this is the last run
		}
		s.note(ctx, run, stderr, err)
		r.Worked = history.Duration(before + time.Since(began))
		if err := s.ended(); err != nil {
			return err
		}
		w.Ended(run)
	}
	switch {
	case s.hopeless():
		r.State = reports.SoakFailed
	case s.Wanted():
		r.State = reports.SoakStopped
	default:
		r.State = reports.SoakDone
	}
	return s.Save()
}

// hopeless reports whether the last few tests all failed to run.
func (s *Soak) hopeless() bool {
	n := len(s.Record.Runs)
	return n >= maxUnmade && !slices.ContainsFunc(s.Record.Runs[n-maxUnmade:], func(r reports.SoakRun) bool {
		return r.Outcome != reports.OutcomeUnmade
	})
}

// begin generates the next run, and records it before it starts.
func (s *Soak) begin() (run *reports.SoakRun, args []string, err error) {
	number := s.Part.Number(len(s.Record.Runs))
	drawn, err := s.next(number)
	if err != nil {
		return nil, nil, err
	}
	s.Record.Runs = append(s.Record.Runs, reports.SoakRun{
		Number: number, Workload: drawn.Workload, Seed: drawn.Seed, Faults: drawn.Faults,
		Command: drawn.Command, States: drawn.States, Started: time.Now(),
	})
	return &s.Record.Runs[len(s.Record.Runs)-1], drawn.Args, s.Save()
}

// next returns the next run, which gets a number.
func (s *Soak) next(number int) (Run, error) {
	if s.Enumeration.due(s.Record) {
		return s.Enumeration.next(number)
	}
	return s.Draw(s.Part.Number(len(s.Record.Runs) - s.Record.Enumeration.Runs))
}

// ended makes room on the disk after a run, and saves the record.
func (s *Soak) ended() error {
	s.limitSize()
	return s.Save()
}

// recover checks the history of a run that was killed along with the soak.
func (s *Soak) recover(ctx context.Context, run *reports.SoakRun) error {
	s.note(ctx, run, "", errKilled)
	s.Record.Worked += run.Took
	return s.ended()
}

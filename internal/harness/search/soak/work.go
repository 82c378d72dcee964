package soak

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/cli/interrupt"
	"rift/internal/harness/finding"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/record"
	"rift/internal/harness/trial"
)

// maxErrors is the number of consecutive runs that may fail to run before a soak gives up.
const maxErrors = 5

// Work runs tests until a limit is reached, the context is cancelled, or tests keep failing to run.
// If the soak was killed during some runs, Work first checks those.
func (s *Soak) Work(ctx context.Context) error {
	if err := s.recover(ctx); err != nil {
		return err
	}
	if err := s.runAll(ctx); err != nil {
		return err
	}
	switch r := s.Record; {
	case s.givesUp():
		r.State = record.Failed
	case s.Wanted():
		r.State = record.Stopped
	default:
		r.State = record.Done
	}
	return s.Save()
}

// An exit is the end of a run, or of shrinking one of its failures.
type exit struct {
	number  int
	shrinks bool
	made    trial.Outcome
	err     error // why the run may lack a verdict
	stopped error // why its context has ended, if it has
}

// runAll keeps each job busy for as long as there are failures to shrink, or further runs are
// wanted. It returns when all have ended. Only this goroutine uses the record, so that needs no
// lock.
func (s *Soak) runAll(ctx context.Context) error {
	running, stop := context.WithCancel(ctx)
	limited, cancel := s.untilTimeUp(running)
	defer cancel()
	exits := make(chan exit, s.Pool.Jobs)
	var jobs sync.WaitGroup
	defer jobs.Wait()
	defer stop() // after an error, some runs are still in progress
	start := func(mustFinish bool, job func(context.Context) exit) {
		ctx := limited
		if mustFinish {
			ctx = running
		}
		jobs.Go(func() {
			e := job(ctx)
			e.stopped = context.Cause(ctx)
			exits <- e
		})
	}
	before, began := time.Duration(s.Record.Worked), time.Now()
	for busy := 0; ; {
		s.showProgress()
		free := busy < s.Pool.Jobs && ctx.Err() == nil
		if next, ok := s.nextShrink(free); ok {
			next.pool = s.Pool.Share()
			s.shrinking, busy = append(s.shrinking, next), busy+1
			dir, o := s.folder(s.run(next.Run)), s.shrinkOptions(next)
			start(next.decides, func(ctx context.Context) exit { return exit{number: next.Run, shrinks: true, err: shrink(ctx, dir, o)} })
			continue
		}
		if free && s.Wanted() && !s.Enumeration.blocks() {
			number, t, err := s.begin()
			if err != nil {
				return err
			}
			run := s.Pool.Run
			if g := s.Enumeration.groupOf(number); g != nil {
				run = func(ctx context.Context, t trial.Trial) (trial.Outcome, error) { return g.run(ctx, s.Pool, t) }
			}
			busy++
			start(s.mustFinish(s.run(number)), func(ctx context.Context) exit {
				made, err := run(ctx, t)
				return exit{number: number, made: made, err: err}
			})
			continue
		}
		if busy == 0 {
			return nil
		}
		e := <-exits
		if busy--; ctx.Err() != nil {
			defer interrupt.Allow(ctx, interrupt.SaveTime)() // this is one of the last runs
		}
		note, finish := s.note, s.ended
		if e.shrinks {
			note, finish = s.noteShrink, s.shrunk
		}
		run := s.run(e.number)
		note(ctx, run, e)
		s.Record.Worked = history.Duration(before + time.Since(began))
		if !e.shrinks && errors.Is(e.stopped, errTimeUp) && s.expendable(run) {
			finish = s.discard
		}
		if err := finish(run); err != nil {
			return err
		}
	}
}

// place returns where the run with a number is in the record, or belongs.
func (s *Soak) place(number int) (index int, found bool) {
	return slices.BinarySearchFunc(s.Record.Runs, number, func(r record.Run, n int) int { return r.Number - n })
}

// run returns the record of a run that has begun.
func (s *Soak) run(number int) *record.Run {
	index, _ := s.place(number)
	return &s.Record.Runs[index]
}

// givesUp reports whether the last few tests all failed to run. Those before a resume do not count.
func (s *Soak) givesUp() bool { return s.errors >= maxErrors }

// repeatEvery says which seeds of a search run twice even if they are valid, to check that
// unmodified programs repeat.
const repeatEvery = 20

// begin generates the first run that the record lacks, and records it before it starts.
func (s *Soak) begin() (number int, t trial.Trial, err error) {
	number, index := s.firstMissing()
	run, err := s.next(number)
	if err != nil {
		return 0, t, err
	}
	inputs, search, known := s.inputs(number), s.Record.IsSearch(), s.Record.Points
	if run.Test.Cluster != history.Simulated {
		t.Known = known
	} else if run.PicksPoints && !search {
		run.Test.KnownPoints = known
	}
	if run.hasInputs() {
		if err := errors.Join(os.MkdirAll(inputs, 0o755), runspec.WriteInputs(inputs, run.Test)); err != nil {
			return 0, t, fmt.Errorf("save the inputs of run %d: %w", number, err)
		}
	}
	t.Test, t.Build.Program, t.Store, t.EndEarly = run.Test, run.Program, filepath.Dir(s.Dir), search
	t.HasSiblings = run.HasSiblings
	t.Repeat = trial.Repeat{Always: search && run.Test.Seed%repeatEvery == 1, IfNew: true, Seen: s.symptoms()}
	begun := run.record(number)
	begun.Command, begun.Started = run.Command(inputs), time.Now()
	s.Record.Runs = slices.Insert(s.Record.Runs, index, begun)
	return number, t, s.saveOften()
}

// symptoms returns one of each symptom that the soak's runs have had.
func (s *Soak) symptoms() (all []finding.Symptom) {
	for _, r := range s.Record.Runs {
		for _, f := range r.Failures {
			if !slices.Contains(all, f.Symptom) {
				all = append(all, f.Symptom)
			}
		}
	}
	return all
}

// firstMissing returns the number of the first run that the record lacks, and its place there.
func (s *Soak) firstMissing() (number, index int) {
	for ; ; s.passed++ {
		if index, found := s.place(s.Part.Number(s.passed)); !found {
			return s.Part.Number(s.passed), index
		}
	}
}

// inputs returns the directory with the files that a run's command names, until the run has its own
// copies.
func (s *Soak) inputs(number int) string {
	name := fmt.Sprint(".inputs-", number)
	if !s.Record.Kept() { // other searches may share its directory
		name += fmt.Sprint("-", s.Record.Started.UnixNano())
	}
	return filepath.Join(s.Dir, name)
}

// ended makes room on the disk after a run, saves the record, and reports the run.
func (s *Soak) ended(run *record.Run) error {
	if s.errors++; run.Outcome != record.OutcomeUnmade {
		s.errors = 0
	}
	if err := s.keepOrDrop(run); err != nil {
		return err
	}
	s.limitSize()
	save := s.saveOften
	if run.Outcome == record.OutcomeInvalid {
		save = s.Save
	}
	if err := save(); err != nil {
		return err
	}
	s.printRun(run)
	return nil
}

// saveOften saves a short record. Saving takes longer with every run, so it saves a long one only
// each time that has grown by a thousandth. If the soak is killed, the runs since then run again.
func (s *Soak) saveOften() error {
	if runs := len(s.Record.Runs); runs%(1+runs/1000) != 0 {
		return nil
	}
	return s.Save()
}

// recover checks the histories of the runs that were killed along with the soak.
func (s *Soak) recover(ctx context.Context) error {
	before := s.Record.Worked
	for i := range s.Record.Runs {
		run := &s.Record.Runs[i]
		if run.Ended() {
			continue
		}
		s.note(ctx, run, exit{err: errKilled})
		s.Record.Worked = max(s.Record.Worked, before+run.Took) // they ran at the same time
		if err := s.ended(run); err != nil {
			return err
		}
	}
	return nil
}

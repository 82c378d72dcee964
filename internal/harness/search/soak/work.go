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
	"rift/internal/harness/runspec"
	"rift/reports"
)

// maxErrors is the number of consecutive runs that may fail to run before a soak gives up.
const maxErrors = 5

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
	case s.givesUp():
		r.State = reports.SoakFailed
	case s.Wanted():
		r.State = reports.SoakStopped
	default:
		r.State = reports.SoakDone
	}
	return s.Save()
}

// runAll keeps each slot busy for as long as there are failures to shrink, or further runs are
// wanted. It returns when all have exited. Only the processes run in parallel, so the record needs
// no lock.
func (s *Soak) runAll(ctx context.Context, w Watcher) error {
	running, stop := context.WithCancel(ctx)
	todo, exits := make(chan job), make(chan exit, s.jobs())
	var slots sync.WaitGroup
	for i := range s.jobs() {
		slots.Go(func() { serveSlot(running, coreOf(i, s.jobs()), todo, exits) })
	}
	defer slots.Wait()
	defer stop() // after an error, some runs are still in progress
	defer close(todo)
	before, began := time.Duration(s.Record.Worked), time.Now()
	for busy := 0; ; {
		free := busy < s.jobs() && ctx.Err() == nil
		if next, ok := s.nextShrink(free); ok {
			s.shrinking = append(s.shrinking, next)
			w.Shrinking(s.run(next.Run))
			busy++
			todo <- s.shrinkJob(next)
			continue
		}
		if free && s.Wanted() && !s.Enumeration.blocks() {
			j, err := s.begin()
			if err != nil {
				return err
			}
			w.Began(s.run(j.number))
			busy++
			todo <- j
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
		if err := finish(run, w); err != nil {
			return err
		}
	}
}

// place returns where the run with a number is in the record, or belongs.
func (s *Soak) place(number int) (index int, found bool) {
	return slices.BinarySearchFunc(s.Record.Runs, number, func(r reports.SoakRun, n int) int { return r.Number - n })
}

// run returns the record of a run that has begun.
func (s *Soak) run(number int) *reports.SoakRun {
	index, _ := s.place(number)
	return &s.Record.Runs[index]
}

func (s *Soak) jobs() int { return max(1, s.Limits.Jobs) }

// givesUp reports whether the last few tests all failed to run. Those before a resume do not count.
func (s *Soak) givesUp() bool { return s.errors >= maxErrors }

// repeatEvery says which seeds of a search run twice even if they are valid, to check that
// unmodified programs repeat.
const repeatEvery = 20

// begin generates the first run that the record lacks, and records it before it starts.
func (s *Soak) begin() (job, error) {
	number, index := s.firstMissing()
	run, err := s.next(number)
	if err != nil {
		return job{}, err
	}
	inputs, search := s.inputs(number), s.Record.IsSearch()
	j := job{number: number, maxTime: s.Limits.Time, simulated: run.Test.Cluster == history.Simulated}
	if j.simulated && run.PicksPoints && !search {
		run.Test.KnownPoints = s.Record.Points
	}
	if run.hasInputs() {
		if err := errors.Join(os.MkdirAll(inputs, 0o755), runspec.WriteInputs(inputs, run.Test)); err != nil {
			return job{}, fmt.Errorf("save the inputs of run %d: %w", number, err)
		}
	}
	j.Args, j.EndEarly, j.Repeat = append(run.Args(inputs), "--store", filepath.Dir(s.Dir)), search, search && run.Test.Seed%repeatEvery == 1
	if !j.simulated {
		j.Args = append(j.Args, "--"+RecordFlag, s.Dir)
	}
	for _, r := range s.Record.Runs {
		if r.Alike != "" && !slices.Contains(j.Failures, r.Alike) {
			j.Failures = append(j.Failures, r.Alike)
		}
	}
	begun := run.record(number)
	begun.Command, begun.Started = run.Command(inputs), time.Now()
	s.Record.Runs = slices.Insert(s.Record.Runs, index, begun)
	return j, s.saveOften()
}

// firstMissing returns the number of the first run that the record lacks, and its place there.
func (s *Soak) firstMissing() (number, index int) {
	for ; ; s.passed++ {
		if index, found := s.place(s.Part.Number(s.passed)); !found {
			return s.Part.Number(s.passed), index
		}
	}
}

const inputsPrefix = ".inputs-"

// inputs returns the directory with the files that a run's command names, until the run has its own
// copies.
func (s *Soak) inputs(number int) string {
	name := fmt.Sprint(inputsPrefix, number)
	if !s.Record.Kept() { // other searches may share its directory
		name += fmt.Sprint("-", s.Record.Started.UnixNano())
	}
	return filepath.Join(s.Dir, name)
}

// next returns the run with a number.
func (s *Soak) next(number int) (Run, error) {
	switch {
	case s.Record.IsSearch():
		return s.Draw(number)
	case s.overtime():
		return s.Basics(number, s.Record.Untried())
	case s.Enumeration.due(s.Record, s.jobs()):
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
	if s.errors++; run.Outcome != reports.OutcomeUnmade {
		s.errors = 0
	}
	if err := s.keepOrDrop(run); err != nil {
		return err
	}
	s.limitSize()
	save := s.saveOften
	if run.Outcome == reports.OutcomeInvalid {
		save = s.Save
	}
	if err := save(); err != nil {
		return err
	}
	w.Ended(run)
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
func (s *Soak) recover(ctx context.Context, w Watcher) error {
	before := s.Record.Worked
	for i := range s.Record.Runs {
		run := &s.Record.Runs[i]
		if run.Ended() {
			continue
		}
		s.note(ctx, run, exit{err: errKilled})
		s.Record.Worked = max(s.Record.Worked, before+run.Took) // they ran at the same time
		if err := s.ended(run, w); err != nil {
			return err
		}
	}
	return nil
}

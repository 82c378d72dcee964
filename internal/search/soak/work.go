package soak

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/interrupt"
	"rift/internal/search/ledger"
	"rift/internal/search/trial"
)

// maxErrors is the number of consecutive runs that may fail to run before a soak gives up.
const maxErrors = 5

// The summaries are written every few seconds, but so seldom that this takes a small share of the
// time.
const saveEvery, saveShare = 3 * time.Second, 100

// Work runs tests until a limit is reached, the context is cancelled, or tests keep failing to run.
// It first repeats the runs that did not finish before the soak was resumed.
func (s *Soak) Work(ctx context.Context) (err error) {
	r := s.Record
	if s.ledger, err = ledger.Open(s.Dir, r); err != nil {
		return err
	}
	defer s.ledger.Close()
	defer func() {
		if _, missing := os.Stat(filepath.Join(s.Dir, ledger.EntriesFile)); err != nil && r.Kept() && errors.Is(missing, fs.ErrNotExist) {
			err = fmt.Errorf("cannot continue, because %s was removed during the soak: %w", s.Dir, err)
		}
	}()
	if err := s.open(ctx); err != nil {
		return err
	}
	if err := errors.Join(s.runAll(ctx), s.checkBuild()); err != nil {
		return err
	}
	switch {
	case s.errors >= maxErrors:
		r.State = ledger.Failed
	case ctx.Err() != nil, r.Build.Mixed != "", r.Counts.Unmade > 0 && !r.IsSearch():
		r.State = ledger.Stopped
	default:
		r.State = ledger.Done
	}
	return s.save()
}

// open brings the record up to date, and prepares the subject.
func (s *Soak) open(ctx context.Context) (err error) {
	r, before := s.Record, s.Record.Worked
	for _, run := range slices.Clone(r.Runs) {
		if !run.Ended() { // its history may have a violation
			s.note(ctx, &run, trial.Outcome{}, errKilled)
			r.Worked = max(r.Worked, before+run.Took) // they ran at the same time
			err = errors.Join(err, s.ledger.Append(ledger.Entry{Run: &run}))
			s.printRun(&run)
		}
		s.addSymptoms(run)
	}
	if err == nil && !r.IsSearch() {
		err = s.identifyBuild(ctx)
	}
	if err == nil {
		s.plan, err = s.Subject.Begin(s)
	}
	if err != nil {
		return err
	}
	if s.openRechecks(); !r.IsSearch() {
		err = s.describeBuild(ctx)
	}
	for _, t := range s.plan.Trials {
		t.Build = r.Build.Digest
		err = errors.Join(err, s.ledger.Append(ledger.Entry{Trial: &t}))
	}
	s.again = slices.DeleteFunc(slices.Clone(r.Runs), func(run ledger.Run) bool { return !ledger.Unfinished(run) })
	err = errors.Join(err, s.ledger.Append(ledger.Entry{Required: s.plan.Required, Sighted: s.plan.Sighted}))
	if err == nil && s.Preceding != "" {
		err = s.addPreceding(ctx)
	}
	return errors.Join(err, s.review(), s.save())
}

// A job is a run, its repetition, or the shrinking of one of its failures.
type job struct {
	purpose string // of the trials in its pool
	of      ledger.Run
	ends    end
	// do has a goroutine of its own, and must not use the record. The function that it returns
	// does.
	do func(context.Context, *trial.Pool) func() error
}

// runAll keeps each worker busy for as long as there are failures to shrink, or further runs are
// wanted. Only this goroutine uses the record, so that needs no lock. All that reads run
// directories is left to the jobs.
func (s *Soak) runAll(ctx context.Context) (err error) {
	running, stop := context.WithCancel(ctx)
	defer stop()
	before, began, busy := time.Duration(s.Record.Worked), time.Now(), 0
	limited, cancel := s.untilTimeUp(running, began, 0)
	defer cancel()
	s.grace, cancel = s.untilTimeUp(running, began, max(minGrace, time.Duration(s.Record.Time)))
	defer cancel()
	contexts := [...]context.Context{atTime: limited, afterGrace: s.grace, whenDone: running}
	events, timer := make(chan func() error, s.Pool.Jobs), time.NewTimer(saveEvery)
	s.events = events
	for {
		for err == nil && busy < s.Pool.Jobs && ctx.Err() == nil {
			j, failed := s.nextJob()
			if errors.Is(failed, ErrNoRun) {
				break
			} else if err = failed; err == nil {
				workers := 1
				if s.onRealNodes(j.of) { // no other job begins until it has ended
					workers = s.Pool.Jobs
				}
				busy += workers
				go func() {
					pool := s.Pool.Share()
					pool.Observe = func(t trial.Trial, made trial.Outcome, err error) {
						events <- func() error { return s.noteTrial(j, t, made, err) }
					}
					done := j.do(contexts[j.ends], pool)
					events <- func() error { busy -= workers; return done() }
				}()
			}
		}
		if busy == 0 {
			return cmp.Or(err, s.review())
		} else if err != nil {
			stop()
		}
		s.showProgress(began.Add(time.Duration(s.Record.Time) - before))
		select {
		case event := <-events:
			if s.Record.Worked = history.Duration(before + time.Since(began)); ctx.Err() != nil {
				defer interrupt.Allow(ctx, interrupt.SaveTime)() // this is one of the last runs
			}
			err = cmp.Or(err, event())
		case <-timer.C:
			start := time.Now()
			err = cmp.Or(err, s.save())
			timer.Reset(max(saveEvery, saveShare*time.Since(start)))
		}
	}
}

// onRealNodes reports whether a run uses real nodes.
func (s *Soak) onRealNodes(run ledger.Run) bool {
	return s.Pool.Cluster != history.Simulated && !run.Simulated
}

// nextJob returns the job for a free worker, or [ErrNoRun].
func (s *Soak) nextJob() (job, error) {
	// A review looks at all runs of the record, so a soak with many workers has fewer of them.
	if s.unreviewed > max(s.Pool.Jobs/2-1, len(s.Record.Runs)/(2*ledger.RecentRuns)) || s.unreviewed > 0 && !s.wanted() {
		if err := s.review(); err != nil {
			return job{}, err
		}
	}
	if j, ok := s.nextComparison(); ok {
		return j, nil
	}
	if j, ok := s.nextRecheck(); ok {
		return j, nil
	}
	if s.unreviewed == 0 {
		if j, ok := s.nextFeatureCheck(); ok {
			return j, nil
		}
		if j, ok := s.nextMeasurement(); ok {
			return j, nil
		}
		one, shrinks := s.nextShrink()
		if next, ok := s.nextRepeat(one.Run); ok {
			return s.repeatJob(next), nil
		}
		if shrinks {
			return s.shrinkJob(one), nil
		}
	}
	return s.nextRun()
}

// review makes room on the disk and in the record, and sums up the runs.
func (s *Soak) review() (err error) {
	if s.latest != "" {
		err = history.PointLatest(filepath.Dir(s.Dir), s.latest)
	}
	s.limitSize()
	s.limitRecord()
	s.Record.Sum()
	s.unreviewed, s.latest = 0, ""
	return err
}

// run returns the record of a run that has begun.
func (s *Soak) run(number int) *ledger.Run {
	index, _ := ledger.IndexOf(s.Record, number)
	return &s.Record.Runs[index]
}

// Package soak runs the tests that a [Subject] proposes, and shrinks their failures. It is the
// engine of soaks, and of searches, which are soaks with a given seed for each run.
//
// A soak has a directory for its runs and its ledger. Each run is in the ledger before it starts,
// so a soak can be resumed no matter when it was killed:
//
//	s := &soak.Soak{Subject: subject, Dir: dir, Record: record, Pool: pool, ...}
//	err := s.Lock()
//	defer s.Unlock()
//	err = s.Work(ctx)
package soak

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/cli/usage"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/soak/part"
	"rift/internal/search/trial"
	"rift/reports"
)

// Generation is recorded in soaks, so that no earlier release resumes one that it does not
// understand.
const Generation = 20

// Soak is a directory of runs, and what is needed to add more.
type Soak struct {
	Subject Subject
	Dir     string
	Record  *ledger.Soak
	Part    part.Part   // the runs that this machine is responsible for
	Pool    *trial.Pool // runs the tests, and gets a line for each
	Limits  Limits
	Log     *slog.Logger
	// Preceding is the directory of a finished run that becomes the first of a gate, or "".
	Preceding string

	lock       *os.File
	ledger     *ledger.Ledger
	files      contents            // of the build; nil if the record is not kept
	plan       Plan                // its First has only the runs that are yet to begin
	last       []Run               // of rechecks, which wait until the soak has no other run
	again      []ledger.Run        // unfinished runs from before the soak was resumed
	symptoms   []finding.Symptom   // one of each that the runs have had, apart from those in repeats
	repeats    []repeat            // that have yet to begin
	shrinking  []shrinking         // the failures that are being shrunk, of different runs
	measured   []string            // the directories of the findings that have had a measurement
	running    int                 // runs in progress
	passed     int                 // how many of the part's first runs are known to have begun
	deciding   []string            // what the rechecks and measurements in progress are doing
	events     chan<- func() error // runs a function of a job where it may use the record
	grace      context.Context     // ends with the jobs that end afterGrace
	errors     int                 // how many runs in a row could not run, since this process began
	unreviewed int                 // results since the last review
	reviewed   int                 // how many runs the record listed after it last omitted some
	latest     string              // the directory of the run that has ended last, until the next review

	checkingFeature bool // a job is trying a feature that has never worked
}

// Limits bound how many runs a soak has and keeps.
type Limits struct {
	Keep int   // how many of the newest runs without a violation to keep in full
	Size int64 // max bytes of all runs together
	// DropValid removes the directories of valid runs at once.
	DropValid bool
	// KeepValid gives a directory even to the runs that need none; see [Run.Screen].
	KeepValid bool
	// UntilFailure starts no run after an invalid one, nor in a gate after one that could not run.
	UntilFailure bool
}

// Lock keeps other processes out of the soak's directory, until Unlock is called or this process
// exits. It fails if another process holds the lock.
func (s *Soak) Lock() error {
	f, err := os.Open(s.Dir)
	if err != nil {
		return fmt.Errorf("lock the soak's directory: %w", err)
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		f.Close()
		return fmt.Errorf("%s is in use by another rift process: %w", s.Dir, err)
	}
	s.lock = f
	return nil
}

// Unlock releases the lock on the soak's directory.
func (s *Soak) Unlock() { s.lock.Close() }

// save writes the record and its summaries, unless the record is not kept.
func (s *Soak) save() error {
	err := s.checkBuild()
	s.Record.Updated = time.Now()
	if s.Record.Sum(); err != nil || !s.Record.Kept() {
		return err
	}
	if s.plan.Builds != nil && s.plan.Builds.Base == nil {
		addReproducers(s.Dir, s.Record)
	}
	if err := s.ledger.Sync(); err != nil {
		return err
	}
	return reports.WriteSoak(s.Dir, s.Record)
}

// wanted reports whether the soak's limits allow a further run, and its subject has one.
func (s *Soak) wanted() bool {
	return !s.overtime() && s.hasRunsLeft() && !s.halted() && (len(s.again) > 0 || len(s.Subject.Sources()) > 0)
}

// hasRunsLeft reports whether --runs allows another. Interrupted runs and rechecks do not count.
func (s *Soak) hasRunsLeft() bool {
	r := s.Record
	return r.Wanted == 0 || r.Counts.Ended()+s.running-r.Counts.Interrupted-r.Build.Inherited-r.Turns[ledger.RecheckSource] < r.Wanted
}

// halted reports whether the soak starts no run at all.
func (s *Soak) halted() bool {
	failed := s.Record.Counts.Invalid > 0 || s.Record.IsGate() && s.Record.Counts.Unmade > 0
	return s.Limits.UntilFailure && failed || s.blamed() || s.errors >= maxErrors || s.Record.Build.Mixed != ""
}

// folder is the directory of a run.
func (s *Soak) folder(r *ledger.Run) string { return filepath.Join(s.Dir, r.Dir) }

// Find returns the directory and the record of the named soak, or a nil record if it does not
// exist. If name is empty, it returns the newest unfinished soak in the results directory.
func Find(store, name string) (dir string, found *ledger.Soak, err error) {
	if name != "" {
		dir = filepath.Join(store, name)
		found, err = ledger.Read(dir)
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil, nil
		}
		return dir, found, err
	}
	paths, err := filepath.Glob(filepath.Join(escapeGlob(store), "*", ledger.File))
	if err != nil {
		return "", nil, fmt.Errorf("look for soaks: %w", err)
	}
	for _, path := range paths {
		r, err := ledger.Read(filepath.Dir(path))
		if err == nil && !r.IsSearch() && !r.IsGate() && r.State != ledger.Done && (found == nil || r.Started.After(found.Started)) {
			dir, found = filepath.Dir(path), r
		}
	}
	if found == nil {
		return "", nil, usage.Errorf("--resume: no soak to resume in %s; start one with `rift soak --time 8h`", store)
	}
	return dir, found, nil
}

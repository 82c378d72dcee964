// Package soak runs many tests, and keeps a record of them. It is the engine of soaks, and of
// searches, which are soaks with a given seed for each run.
//
// A soak has a directory for its runs and its record. The record is saved before and after each
// run, so that a soak can be resumed no matter when it was killed:
//
//	err := series.Prepare()
//	s, err := soak.New(series, dir, record, part)
//	s.Pool, s.Limits, s.Log = pool, limits, log
//	err = s.Lock()
//	defer s.Unlock()
//	err = s.Work(ctx)
package soak

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/checker"
	"rift/internal/cli/usage"
	"rift/internal/harness/search/commands"
	"rift/internal/harness/search/part"
	"rift/internal/harness/search/record"
	"rift/internal/harness/trial"
	"rift/reports"
)

// Soak is a directory of runs, and what is needed to add more.
type Soak struct {
	Dir    string
	Record *record.Soak
	Part   part.Part   // the runs that this machine is responsible for
	Pool   *trial.Pool // runs the tests, and gets a line for each
	Limits Limits
	Log    *slog.Logger
	// Sources generate the runs. A search has one.
	Sources []Source
	// Basics returns run number n with only some kinds of fault. It may be nil.
	Basics func(n int, kinds []string) (Run, error)
	// Enumeration adds runs between those of the sources. It may be nil.
	Enumeration *Enumeration

	command      *commands.Plan // nil unless it tests a command
	lock         *os.File
	siblings     []Run       // that are yet to begin
	siblingsEach int         // see siblingsAfter
	shrinking    []shrinking // the failures that are being shrunk, of different runs
	passed       int         // how many of the part's first runs are known to be in the found
	errors       int         // how many runs in a row could not run, since this process began
}

// Limits bound how many runs a soak has and keeps.
type Limits struct {
	Keep int   // how many of the newest runs without a violation to keep in full
	Size int64 // max bytes of all runs together
	// DropValid removes the directories of valid runs at once.
	DropValid bool
	// UntilFailure starts no run after an invalid one.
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

// Save sums up the record. It writes that and its summaries, unless the record is not kept.
func (s *Soak) Save() error {
	if s.Record.Updated = time.Now(); s.command != nil {
		s.command.Describe(s.Record.Command)
	}
	if s.Record.Sum(); !s.Record.Kept() {
		return nil
	}
	return reports.WriteSoak(s.Dir, s.Record)
}

// Wanted reports whether the soak's limits allow a further run.
func (s *Soak) Wanted() bool {
	r := s.Record
	return (r.Wanted == 0 || len(r.Runs) < r.Wanted) && (!s.overtime() || s.owesBasics()) &&
		!(s.Limits.UntilFailure && r.Counts.Invalid > 0) && !s.givesUp() && !s.Enumeration.exhausted() &&
		(s.command == nil || s.commandHasMore())
}

// basicStyle is the style of the run that [Soak.Basics] returns.
const basicStyle = "basic faults"

// owesBasics reports whether a soak whose time is up needs one more run for a valid verdict, with
// the basic kinds of fault that it has not tried.
func (s *Soak) owesBasics() bool {
	r := s.Record
	return s.Basics != nil && len(r.Untried()) > 0 && r.Gate() == checker.Unknown && r.Counts.Valid+r.Counts.Invalid > 0 &&
		!slices.ContainsFunc(r.Runs, func(run record.Run) bool { return run.Style == basicStyle || !run.Ended() })
}

// folder is the directory of a run.
func (s *Soak) folder(r *record.Run) string { return filepath.Join(s.Dir, r.Dir) }

// Find returns the directory and the record of the named soak, or a nil record if it does not
// exist. If name is empty, it returns the newest unfinished soak in the results directory.
func Find(store, name string) (dir string, found *record.Soak, err error) {
	if name != "" {
		dir = filepath.Join(store, name)
		found, err = record.Read(dir)
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil, nil
		}
		return dir, found, err
	}
	paths, err := filepath.Glob(filepath.Join(escapeGlob(store), "*", record.File))
	if err != nil {
		return "", nil, fmt.Errorf("look for soaks: %w", err)
	}
	for _, path := range paths {
		r, err := record.Read(filepath.Dir(path))
		if err == nil && !r.IsSearch() && r.State != record.Done && (found == nil || r.Started.After(found.Started)) {
			dir, found = filepath.Dir(path), r
		}
	}
	if found == nil {
		return "", nil, usage.Errorf("--resume: no soak to resume in %s; start one with `rift soak --time 8h`", store)
	}
	return dir, found, nil
}

// Package store lists the runs in a results directory, with a summary of each. It also pins and
// deletes runs.
//
// Each checked run has a small file, summary.json, so thousands of runs can be listed quickly, and
// a run still counts in trends after its history was removed to save space. There is no index: a
// run directory may be copied, moved or removed at any time. A damaged or unrelated directory does
// not affect the others.
//
//	s := store.Open("store")
//	runs, err := s.Runs()                        // newest first
//	err = store.WriteSummary(run, report)        // after checking it
//	release, err := store.Hold(dir)              // until release, the run's state is Running
//	err = s.Pin(runs[0].Dir, true)               // protects it from deletion and thinning
package store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"rift/harness/history"
)

// State says whether a run is in progress or has been checked.
type State string

// The states of a run.
const (
	Running  State = "running"  // it is running or being checked
	Judged   State = "judged"   // it has a verdict
	Unjudged State = "unjudged" // rift exited before checking it; `rift check` can
)

// Run is a run in a store.
type Run struct {
	Dir    string // relative to the store, with slashes: register/20261125T005235.667-2
	State  State
	Pinned bool // protected from deletion and thinning
	Summary
}

// Store is a results directory. It is safe for concurrent use, even by several processes.
type Store struct {
	Dir string

	mu   sync.Mutex
	seen map[string]cached // by Run.Dir
}

// cached is a summary as it was last read, with the state of its files.
type cached struct {
	results, summary stamp
	read             Summary
}

// stamp changes when a file's content does. The zero value means that there is no file.
type stamp struct {
	modified time.Time
	size     int64
}

// Open returns the store in dir, which need not exist yet.
func Open(dir string) *Store { return &Store{Dir: dir, seen: make(map[string]cached)} }

// Runs returns all runs, newest first. It skips directories that are not runs. A store that does
// not exist yet has no runs.
func (s *Store) Runs() ([]Run, error) {
	dirs, err := s.folders()
	if err != nil {
		return nil, err
	}
	runs := make([]Run, len(dirs))
	var readers errgroup.Group // read never fails
	readers.SetLimit(2 * runtime.GOMAXPROCS(0))
	for i, dir := range dirs {
		readers.Go(func() error {
			if run, ok := s.read(dir); ok {
				runs[i] = run
			}
			return nil
		})
	}
	_ = readers.Wait()
	listed := slices.DeleteFunc(runs, func(r Run) bool { return r.Dir == "" })
	s.forget(listed)
	slices.SortFunc(listed, func(a, b Run) int { return cmp.Or(b.Started.Compare(a.Started), cmp.Compare(b.Dir, a.Dir)) })
	return listed, nil
}

// Run returns a run by its Dir.
func (s *Store) Run(dir string) (Run, error) {
	if err := s.check(dir); err != nil {
		return Run{}, err
	}
	run, ok := s.read(dir)
	if !ok {
		return Run{}, fmt.Errorf("%s: %w", dir, ErrNoRun)
	}
	return run, nil
}

// Path returns the path of a run directory.
func (s *Store) Path(dir string) string { return filepath.Join(s.Dir, filepath.FromSlash(dir)) }

// ErrNoRun means that a directory is not a run in the store.
var ErrNoRun = errors.New("no such run in the results directory")

// check returns an error unless dir is <name>/<run> and is a directory in the store. Links are
// refused.
func (s *Store) check(dir string) error {
	name, run, _ := strings.Cut(dir, "/")
	if !fs.ValidPath(dir) || run == "" || strings.Contains(run, "/") || hidden(name) || hidden(run) {
		return fmt.Errorf("%q: %w", dir, ErrNoRun)
	}
	for _, path := range []string{name, dir} {
		if info, err := os.Lstat(s.Path(path)); err != nil || !info.IsDir() {
			return fmt.Errorf("%q: %w", dir, ErrNoRun)
		}
	}
	return nil
}

// hidden reports whether no run can have this name. Runs that are being deleted have hidden names.
func hidden(name string) bool { return name == "" || name[0] == '.' }

// folders returns all directories that may have a run. It does not follow links, such as latest.
func (s *Store) folders() ([]string, error) {
	names, err := os.ReadDir(s.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the results directory: %w", err)
	}
	var dirs []string
	for _, name := range names {
		if !name.IsDir() || hidden(name.Name()) {
			continue
		}
		entries, err := os.ReadDir(filepath.Join(s.Dir, name.Name()))
		if err != nil {
			continue // it was just removed, or is not a run
		}
		for _, e := range entries {
			if e.IsDir() && !hidden(e.Name()) {
				dirs = append(dirs, name.Name()+"/"+e.Name())
			}
		}
	}
	return dirs, nil
}

// read returns the run in a directory; ok is false if there is none.
func (s *Store) read(dir string) (run Run, ok bool) {
	path := s.Path(dir)
	results := stamped(filepath.Join(path, history.ResultsFile))
	summary := stamped(filepath.Join(path, history.SummaryFile))
	run = Run{Dir: dir, State: Judged, Pinned: stamped(filepath.Join(path, history.PinFile)) != stamp{}}
	s.mu.Lock()
	last, seen := s.seen[dir]
	s.mu.Unlock()
	switch {
	case results == stamp{} && summary == stamp{}:
		run.State = Unjudged
		if held(path) {
			run.State = Running
		}
		run.Summary, ok = unjudged(path)
		return run, ok
	case seen && last.results == results && last.summary == summary:
		run.Summary = last.read
	default:
		if run.Summary, ok = summaryOf(path, results, summary); !ok {
			return run, false
		}
		s.mu.Lock()
		s.seen[dir] = cached{results, stamped(filepath.Join(path, history.SummaryFile)), run.Summary}
		s.mu.Unlock()
	}
	return run, true
}

// forget removes runs that no longer exist from the cache.
func (s *Store) forget(listed []Run) {
	there := make(map[string]bool, len(listed))
	for _, run := range listed {
		there[run.Dir] = true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.seen, func(dir string, _ cached) bool { return !there[dir] })
}

func stamped(path string) stamp {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return stamp{}
	}
	return stamp{info.ModTime(), info.Size()}
}

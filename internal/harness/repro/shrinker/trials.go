package shrinker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/harness/judge"
	"rift/internal/harness/trial"
)

// trials holds the runs on real nodes that reproduced the violation. They stay in a hidden
// directory within the results directory, until one is kept.
type trials struct {
	store  string
	dir    string
	lock   *os.File
	showed []shown
}

// shown is a case with the run that showed the violation.
type shown struct {
	of   shrink.Case
	made trial.Outcome
}

// hidden is the name prefix of trial directories.
const hidden = ".trials-"

// newTrials creates a directory for trials, and removes those left behind by killed searches.
func newTrials(store string) (*trials, error) {
	if err := os.MkdirAll(store, 0o755); err != nil {
		return nil, fmt.Errorf("cannot write to the results directory %q: %w; choose another with --store", store, err)
	}
	entries, err := os.ReadDir(store)
	if err != nil {
		return nil, fmt.Errorf("read the results directory: %w", err)
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), hidden) {
			continue
		}
		left := filepath.Join(store, e.Name())
		if lock, err := lockDir(left); err == nil {
			err = errors.Join(os.RemoveAll(left), lock.Close())
			if err != nil {
				return nil, err
			}
		}
	}
	dir, err := os.MkdirTemp(store, hidden)
	if err != nil {
		return nil, fmt.Errorf("create a directory for trials: %w", err)
	}
	lock, err := lockDir(dir)
	return &trials{store: store, dir: dir, lock: lock}, err
}

// lockDir locks a directory until the file is closed or this process exits. It fails if another
// process holds the lock.
func lockDir(dir string) (*os.File, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// end removes the trials that were not kept.
func (t *trials) end() error { return errors.Join(os.RemoveAll(t.dir), t.lock.Close()) }

// keep moves the run of a case into the results directory, and checks it there. It becomes the
// latest run, unless keepLatest is set.
func (t *trials) keep(ctx context.Context, c shrink.Case, keepLatest bool) (trial.Outcome, error) {
	for _, one := range t.showed {
		if !reflect.DeepEqual(one.of, c) {
			continue
		}
		from := one.made.Dir
		to := filepath.Join(t.store, filepath.Base(filepath.Dir(from)), filepath.Base(from))
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return trial.Outcome{}, fmt.Errorf("keep the smallest run: %w", err)
		}
		if err := os.Rename(from, to); err != nil {
			return trial.Outcome{}, fmt.Errorf("keep the smallest run: %w", err)
		}
		test := one.made.Run.Test
		for _, path := range []*string{&test.Command, &test.Replay, &test.SystemFile} {
			*path = strings.ReplaceAll(*path, from, to)
		}
		if err := history.WriteJSON(filepath.Join(to, history.TestFile), test); err != nil {
			return trial.Outcome{}, err
		}
		if !keepLatest {
			if err := history.PointLatest(t.store, to); err != nil {
				return trial.Outcome{}, err
			}
		}
		return judge.Folder(ctx, to, false)
	}
	return trial.Outcome{}, errors.New("the smallest run is missing") // unreachable: it was recorded when accepted
}

package tags

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sort"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/sched"
)

// Alive reports whether the run with this tag is still running. A tag without a file is dead.
func Alive(tag string) bool {
	f, err := os.Open(filepath.Join(claimsDir(), tag))
	if err != nil {
		return false
	}
	defer f.Close()
	return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil
}

// Dead lists the tags whose runs have died without releasing them, sorted.
func Dead() ([]string, error) {
	entries, err := os.ReadDir(claimsDir())
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("look for earlier runs: %w", err)
	}
	var dead []string
	for _, e := range entries {
		if Of(e.Name()) == e.Name() && !Alive(e.Name()) {
			dead = append(dead, e.Name())
		}
	}
	sort.Strings(dead)
	return dead, nil
}

// Forget removes a dead run's tag. Call it once the run's resources are gone.
func Forget(tag string) error { return forget(filepath.Join(claimsDir(), tag)) }

// ForgetUnlocked removes the files of programs that died before they had locked their tag. A
// program that is about to lock one at this moment tries another tag.
func ForgetUnlocked() error {
	paths, err := filepath.Glob(filepath.Join(claimsDir(), Prefix+"*"+unlocked))
	if err != nil {
		return err
	}
	var errs []error
	for _, path := range paths {
		errs = append(errs, forget(path))
	}
	return errors.Join(errs...)
}

// forget removes a tag's file, unless somebody has locked it: its owner, or another sweep that
// looks at it.
func forget(path string) error {
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		err = os.Remove(path)
	}
	if errors.Is(err, unix.EWOULDBLOCK) || errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// sweepTime limits how long a sweep waits for another one.
const sweepTime = time.Minute

// LockSweep waits for any other sweep by this user to finish, since concurrent sweeps would
// interfere. The lock is released by unlock, or when this process dies.
func LockSweep(ctx context.Context) (unlock func(), err error) {
	const interval = 20 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, sweepTime)
	defer cancel()
	if err := makeOwn(claimsDir()); err != nil {
		return nil, fmt.Errorf("clean up: %w", err)
	}
	dir, err := os.Open(claimsDir())
	if err != nil {
		return nil, fmt.Errorf("clean up: %w", err)
	}
	for {
		err := unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			return func() { dir.Close() }, nil
		}
		if !errors.Is(err, unix.EWOULDBLOCK) || !sched.Sleep(ctx, interval) {
			dir.Close()
			return nil, fmt.Errorf("wait for another cleanup to finish: %w", errors.Join(err, ctx.Err()))
		}
	}
}

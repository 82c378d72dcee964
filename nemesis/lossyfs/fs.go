//go:build linux

package lossyfs

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// FS is a lossy file system. It is mounted from Mount until Close, except between PowerFail and
// Remount. Its methods are safe for concurrent use.
type FS struct {
	options      Options
	faults       injector
	points       points
	syncs        syncCounter
	stopWatchdog func()
	beforeLoss   func(Loss) Loss // see BeforeLoss; may be nil

	life sync.Mutex // guards the fields below
	// the directory of removed files, locked so that no other FS uses the same backing directory;
	// nil after Close
	aside  *os.File
	volume *volume // nil while not mounted

	listeners []*os.File // see FilterCalls
	listening sync.WaitGroup
}

// Mount mounts a lossy file system. The files that Backing already has are durable.
func Mount(o Options) (*FS, error) {
	o, err := o.resolved()
	if err != nil {
		return nil, fmt.Errorf("mount a lossy file system: %w", err)
	}
	f := newFS(o)
	if f.aside, err = lockAside(o.Backing); err != nil {
		return nil, fmt.Errorf("mount a lossy file system: %w", err)
	}
	if stop, err := startWatchdog(o.Mountpoint); err != nil {
		o.Log.Warn("start the watchdog of a lossy file system", "mountpoint", o.Mountpoint, "error", err)
	} else {
		f.stopWatchdog = stop
	}
	if err := f.Remount(); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func newFS(o Options) *FS {
	f := &FS{options: o, stopWatchdog: func() {}}
	f.points.options = &f.options
	return f
}

// Remount mounts the file system again after PowerFail. Its faults stay armed.
func (f *FS) Remount() error {
	f.life.Lock()
	defer f.life.Unlock()
	switch {
	case f.aside == nil:
		return fmt.Errorf("remount %s: it is closed", f.options.Mountpoint)
	case f.volume != nil:
		return fmt.Errorf("remount %s: it is mounted", f.options.Mountpoint)
	}
	v, err := newVolume(&f.options, &f.faults, f.aside)
	if err != nil {
		return fmt.Errorf("mount %s: %w", f.options.Mountpoint, err)
	}
	if v.syncs = &f.syncs; f.Intercepted() {
		v.intercept(&f.points)
	} else if err := v.mount(&f.points); err != nil {
		return errors.Join(fmt.Errorf("mount %s: %w", f.options.Mountpoint, err), v.close())
	}
	f.volume = v
	return nil
}

// Mountpoint returns the absolute path of the mount point.
func (f *FS) Mountpoint() string { return f.options.Mountpoint }

// Mounted reports whether the file system is mounted. It is not between PowerFail and Remount, and
// after Close.
func (f *FS) Mounted() bool {
	f.life.Lock()
	defer f.life.Unlock()
	return f.volume != nil
}

// Close ends all faults, writes back mapped pages, and unmounts, even if programs still use the
// file system. The live files stay in the backing directory. A second Close does nothing.
func (f *FS) Close() error {
	f.faults.clear()
	f.points.clear()
	defer f.stopFiltering()
	defer f.syncs.replace(nil)
	f.life.Lock()
	defer f.life.Unlock()
	if f.aside == nil {
		return nil
	}
	var err error
	if f.volume != nil {
		err = errors.Join(f.writeBackMapped(), f.volume.abort(), f.volume.close())
		f.volume = nil
	}
	f.stopWatchdog()
	err = errors.Join(err, os.RemoveAll(f.aside.Name()), f.aside.Close())
	f.aside = nil
	if err != nil {
		return fmt.Errorf("close %s: %w", f.options.Mountpoint, err)
	}
	return nil
}

// writeBackMapped writes changed pages of mapped files to the backing directory. The kernel also
// reports earlier write-backs that failed, which is no error if a fault made them fail.
func (f *FS) writeBackMapped() error {
	if f.Intercepted() {
		return nil
	}
	err := syncfs(f.options.Mountpoint)
	counts := f.Counts()
	if counts.WriteErrors+counts.NoSpace > 0 && (errors.Is(err, unix.EIO) || errors.Is(err, unix.ENOSPC)) {
		return nil
	}
	return err
}

// resolved returns the options with defaults and absolute paths, or an error if they are invalid.
func (o Options) resolved() (Options, error) {
	o.Tag = cmp.Or(o.Tag, "lossyfs")
	o.Model = cmp.Or(o.Model, Ext4)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if !slices.Contains(Models, o.Model) {
		return o, invalid("Model", o.Model, fmt.Sprintf("one of %v", Models))
	}
	if o.DurableAfter < 0 {
		return o, invalid("DurableAfter", o.DurableAfter, "at least 0")
	}
	var err error
	if o.Backing, err = resolveDir("Backing", o.Backing); err != nil {
		return o, err
	}
	if o.Mountpoint, err = resolveDir("Mountpoint", o.Mountpoint); err != nil {
		return o, err
	}
	if o.virtual == nil && (within(o.Backing, o.Mountpoint) || within(o.Mountpoint, o.Backing)) {
		return o, invalid("Mountpoint", o.Mountpoint, "separate from Backing, "+o.Backing)
	}
	var in, around unix.Stat_t
	if err := errors.Join(unix.Stat(o.Backing, &in), unix.Stat(filepath.Dir(o.Backing), &around)); err != nil {
		return o, fmt.Errorf("stat Backing: %w", err)
	}
	if in.Dev != around.Dev {
		return o, invalid("Backing", o.Backing, "a directory that is not a mount point")
	}
	return o, nil
}

// resolveDir returns the absolute path of an existing directory, without symbolic links.
func resolveDir(field, path string) (string, error) {
	// The kernel may have a dead mount's directory in its cache, but not the free space.
	if err := unix.Statfs(path, new(unix.Statfs_t)); errors.Is(err, unix.ENOTCONN) {
		return "", fmt.Errorf("%s: there is a dead FUSE mount on %s; Sweep detaches it: %w", field, path, err)
	}
	st, err := os.Stat(path)
	switch {
	case err != nil:
		return "", fmt.Errorf("%s: %w", field, err)
	case !st.IsDir():
		return "", invalid(field, path, "a directory")
	}
	if path, err = filepath.Abs(path); err != nil {
		return "", fmt.Errorf("%s: %w", field, err)
	}
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return "", fmt.Errorf("%s: %w", field, err)
	}
	return path, nil
}

// within reports whether path is dir, or inside it. Both are absolute.
func within(dir, path string) bool {
	return path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
}

// lockAside opens and locks the directory beside backing that keeps removed files until their
// removal is durable. The next volume removes files that a killed process left there.
func lockAside(backing string) (*os.File, error) {
	path := filepath.Join(filepath.Dir(backing), "."+filepath.Base(backing)+".lossyfs")
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("create the directory of removed files: %w", err)
	}
	dir, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open the directory of removed files: %w", err)
	}
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return nil, errors.Join(fmt.Errorf("another lossy file system has %s as its Backing: %w", backing, err), dir.Close())
	}
	return dir, nil
}

// emptyAside removes everything in the directory of removed files.
func emptyAside(dir *os.File) error {
	entries, err := os.ReadDir(dir.Name())
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir.Name(), e.Name())))
	}
	return err
}

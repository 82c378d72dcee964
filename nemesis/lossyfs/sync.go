//go:build linux

package lossyfs

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// Sync makes the current content of the file system durable, as a clean unmount does. It syncs each
// file and directory through the mount, so that changes of mapped files are included. Programs may
// use the file system meanwhile.
func (f *FS) Sync() error {
	if f.Intercepted() {
		defer f.faults.usage.writes.Store(0)
		return Caller{FS: f}.SyncAll()
	}
	var files, dirs []string
	err := filepath.WalkDir(f.options.Mountpoint, func(path string, e fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil // a program has removed it
		case err != nil:
			return err
		case e.IsDir():
			dirs = append(dirs, path)
		case e.Type().IsRegular():
			files = append(files, path)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("sync %s: %w", f.options.Mountpoint, err)
	}
	for _, path := range append(files, dirs...) {
		if err := syncPath(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("sync %s: %w", f.options.Mountpoint, err)
		}
	}
	f.faults.usage.writes.Store(0)
	return nil
}

func syncPath(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

// syncAll makes all changes that have reached the volume durable, except for dropped pages.
func (v *volume) syncAll() error {
	err := v.noteMapped()
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(v.byID)) {
		if n := v.byID[id]; n != nil { // a sync may release others
			v.disk.Sync(n.inode(), false)
			n.renamed = ""
		}
	}
	return err
}

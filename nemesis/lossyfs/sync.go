//go:build linux

package lossyfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Sync makes the current content of the file system durable, as a clean unmount does. It syncs each
// file and directory through the mount, so that changes of mapped files are included. Programs may
// use the file system meanwhile.
func (f *FS) Sync() error {
	if f.Intercepted() {
		return f.syncIntercepted()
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

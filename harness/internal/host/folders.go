package host

import (
	"errors"
	"os"
	"path/filepath"
)

// EmptyFolder removes everything in a folder, for good, and leaves the folder itself: a container
// or a process may hold it by its inode. It syncs the folder, so that a power failure of a lossy
// disk does not bring back what was in it.
func EmptyFolder(dir string) error {
	entries, err := os.ReadDir(dir)
	errs := []error{err}
	for _, e := range entries {
		errs = append(errs, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return errors.Join(append(errs, SyncFolder(dir))...)
}

// SyncFolder makes the names in a directory durable.
func SyncFolder(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

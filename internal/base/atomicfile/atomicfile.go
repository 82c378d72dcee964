// Package atomicfile replaces files atomically, and makes changes to directories durable.
//
// The two guarantees are separate, since they differ greatly in cost:
//
//   - [WriteFile] and [Create] are atomic. They write a temporary file and rename it, so a reader
//     sees either the old or the new contents, even if the writer is killed. They do not call
//     fsync: after a power failure, the file may be stale, empty or incomplete.
//   - [WriteFileSync], [Rename], [MkdirAll] and [SyncDir] are also durable. Once they return nil,
//     the change survives a power failure.
//
// The temporary file is the path plus ".next". The fixed name lets the next write replace whatever
// a killed writer left behind, but it also means that a path may have only one writer at a time.
package atomicfile

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

const tempSuffix = ".next"

// WriteFile is like [os.WriteFile], but replaces the file atomically. It is not durable.
func WriteFile(path string, data []byte, perm fs.FileMode) error {
	return writeFile(path, data, perm, false)
}

// WriteFileSync is like [WriteFile], but also syncs the file and its directory. After a power
// failure, the file has the old or the new contents; once WriteFileSync returns nil, the new ones.
func WriteFileSync(path string, data []byte, perm fs.FileMode) error {
	if err := writeFile(path, data, perm, true); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

func writeFile(path string, data []byte, perm fs.FileMode, sync bool) error {
	temp, err := createTemp(path, perm)
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	_, err = temp.Write(data)
	if err == nil && sync {
		err = temp.Sync()
	}
	if err := errors.Join(err, temp.Close()); err != nil {
		return errors.Join(fmt.Errorf("write %s: %w", path, err), os.Remove(temp.Name()))
	}
	return commit(temp.Name(), path)
}

// createTemp creates the temporary file for path. It removes a leftover instead of truncating it,
// which would keep the leftover's permissions.
func createTemp(path string, perm fs.FileMode) (*os.File, error) {
	const flags = os.O_WRONLY | os.O_CREATE | os.O_EXCL
	temp, err := os.OpenFile(path+tempSuffix, flags, perm)
	if errors.Is(err, fs.ErrExist) && os.Remove(path+tempSuffix) == nil {
		return os.OpenFile(path+tempSuffix, flags, perm)
	}
	return temp, err
}

// commit renames temp to path, and removes temp if that fails.
func commit(temp, path string) error {
	err := os.Rename(temp, path)
	if err != nil {
		_ = os.Remove(temp) // the rename's error is the one to report
	}
	return err
}

// A File is a buffered writer whose contents replace a file when it is closed.
type File struct {
	*bufio.Writer
	temp *os.File
	path string
}

// Create starts a replacement for the file at path, with mode 0o666 before umask. The old file, if
// any, stays in place until [File.Close]. Like [WriteFile], it is not durable.
func Create(path string) (*File, error) {
	temp, err := createTemp(path, 0o666)
	if err != nil {
		return nil, err
	}
	return &File{bufio.NewWriterSize(temp, 1<<16), temp, path}, nil
}

// Close replaces the file with what was written. The caller passes its own error, if any, as
// failed; Close then discards what was written, keeps the old file and returns that error.
func (f *File) Close(failed error) error {
	if err := errors.Join(f.Flush(), f.temp.Close()); failed == nil && err != nil {
		failed = fmt.Errorf("write %s: %w", f.path, err)
	}
	if failed != nil {
		return errors.Join(failed, os.Remove(f.temp.Name()))
	}
	return commit(f.temp.Name(), f.path)
}

// Rename renames a file or directory within its parent directory, and makes the new name durable.
// The caller must have synced the contents.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(to))
}

// MkdirAll creates a directory and its missing parents, and makes their names durable. If the
// directory exists, MkdirAll still syncs its parent, since the process that created it may have
// been killed before doing so.
func MkdirAll(dir string, mode fs.FileMode) error {
	parent := filepath.Dir(dir)
	if info, err := os.Stat(dir); err == nil && info.IsDir() {
		err := SyncDir(parent)
		if errors.Is(err, fs.ErrPermission) {
			return nil // the parent belongs to another user, who is responsible for its entries
		}
		return err
	}
	if err := MkdirAll(parent, mode); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, mode); err != nil { // unlike Mkdir, it lets another process be first
		return err
	}
	return SyncDir(parent)
}

// SyncDir makes the entries of a directory durable.
func SyncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

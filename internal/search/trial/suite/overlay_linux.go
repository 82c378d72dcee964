package suite

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// maxCopied is the size of the largest file that stays writable if it cannot be under an overlay.
const maxCopied = 1 << 20

// overlay makes a directory writable, and keeps the changes in a new one.
func overlay(dir, changes string) error {
	original := filepath.Join(changes, "original") // the directory's own path may have commas
	if err := os.MkdirAll(original, 0o755); err != nil {
		return err
	}
	err := unix.Mount(dir, original, "", unix.MS_BIND, "")
	if errors.Is(err, unix.EINVAL) { // something is mounted below it
		return overlayEntries(dir, original, changes)
	}
	upper, work := filepath.Join(changes, "upper"), filepath.Join(changes, "work")
	if err := errors.Join(err, os.Mkdir(upper, 0o755), os.Mkdir(work, 0o755)); err != nil {
		return err
	}
	return unix.Mount("rift", dir, "overlay", 0, fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s,userxattr", original, upper, work))
}

// overlayEntries replaces a directory with one in memory that has the same entries. A user
// namespace cannot mount an overlay on a directory with mounts below it, since that would reveal
// what they cover.
func overlayEntries(dir, original, changes string) error {
	if err := unix.Mount(dir, original, "", unix.MS_BIND|unix.MS_REC, ""); err != nil {
		return err
	}
	entries, err := os.ReadDir(original)
	if err != nil {
		return err
	}
	if err := unix.Mount("rift", dir, "tmpfs", unix.MS_NOSUID, ""); err != nil {
		return err
	}
	for i, entry := range entries {
		from, to := filepath.Join(original, entry.Name()), filepath.Join(dir, entry.Name())
		err := copyEntry(from, to)
		switch {
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission), errors.Is(err, unix.ENOTCONN):
			// It has just been removed, or is a FUSE mount that the command could not use either.
		case err != nil:
			return err
		case entry.IsDir():
			_ = overlay(to, filepath.Join(changes, fmt.Sprint(i))) // otherwise it stays read-only
		}
	}
	return nil
}

// copyEntry copies a symbolic link or a small file, and mounts anything else at the new path.
func copyEntry(from, to string) error {
	info, err := os.Lstat(from)
	if err != nil {
		return err
	}
	switch {
	case info.Mode().Type() == fs.ModeSymlink:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	case info.Mode().IsRegular() && info.Size() <= maxCopied:
		if data, err := os.ReadFile(from); err == nil {
			return errors.Join(os.WriteFile(to, data, info.Mode()), os.Chtimes(to, info.ModTime(), info.ModTime()))
		}
	}
	if info.IsDir() {
		err = os.Mkdir(to, 0o755)
	} else {
		err = os.WriteFile(to, nil, 0o644)
	}
	if err != nil {
		return err
	}
	return unix.Mount(from, to, "", unix.MS_BIND|unix.MS_REC, "")
}

//go:build linux

package rootfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
)

// The machine of a command can change this machine's files, as far as it sees. All directories but
// the system's are then on its disk. They are filled like any others, except that a file is copied
// into its placeholder, instead of being mounted over it.

// system lists the directories that stay off the disk, unless they have the working directory.
var system = []string{
	"/bin", "/boot", "/dev", "/etc", "/gnu", "/lib", "/lib32", "/lib64", "/libx32", "/nix", "/proc", "/rift", "/run", "/sbin", "/snap",
	"/sys", "/usr", private,
}

// UseDisk moves directories of the machine into an empty real one, under their own paths, and makes
// them writable. Those include work. Programs must not have run yet.
func (r *Root) UseDisk(disk, work string) (err error) {
	var volumes []string
	for _, name := range r.source.List("/").Dirs {
		if !slices.Contains(system, "/"+name) {
			volumes = append(volumes, "/"+name)
		}
	}
	for _, dir := range []string{"/tmp", "/var", work} {
		if dir != "/" && !slices.ContainsFunc(volumes, func(v string) bool { return within(v, dir) }) {
			volumes = append(volumes, dir)
		}
	}
	for _, dir := range volumes {
		if _, err := r.Make(dir, true); err != nil {
			return err
		}
		if err := errors.Join(os.MkdirAll(disk+dir, 0o755), os.Chmod(disk+dir, r.source.Find(dir).Mode.Perm()|0o700)); err != nil {
			return err
		}
		maps.DeleteFunc(r.asked, func(path string, _ bool) bool { return within(dir, path) })
	}
	r.disk, r.volumes = disk, volumes
	if err = r.Remount(); err == nil {
		_, err = r.Make(work, true)
	}
	return err
}

// Remount mounts the disk anew, after its directories have been replaced by copies.
func (r *Root) Remount() error {
	for _, dir := range r.volumes {
		r.Unbind(dir)
		if err := errors.Join(r.Bind(r.disk+dir, dir, false), r.note(dir, &entry{path: dir, writable: true})); err != nil {
			return err
		}
	}
	for _, e := range slices.Collect(maps.Values(r.entries)) {
		if info, err := os.Lstat(r.Path + e.path); err == nil && info.IsDir() && e.writable && r.onDisk(e.path) {
			_ = r.note(e.path, e) // it exists
		}
	}
	return nil
}

func (r *Root) onDisk(path string) bool {
	return slices.ContainsFunc(r.volumes, func(dir string) bool { return within(dir, path) })
}

// VisitNames visits the names in a directory of the disk, and those further down if deep is set.
// That must be done before the directory is removed or moved. path comes from [Root.Visit].
func (r *Root) VisitNames(path string, deep bool) error {
	if r.mirror != nil && r.disk != "" && path != "" && !r.onDisk(path) {
		// A mounted file cannot be removed. That must not depend on who has opened it before.
		_, err := r.Visit(path, true)
		return err
	}
	var st unix.Stat_t
	if r.mirror == nil || !r.onDisk(path) || inode.Lstat(r.Path+path, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFDIR {
		return nil
	}
	for _, u := range r.Unvisited(st.Dev, st.Ino) {
		if _, err := r.find(path, u.Name, new(unix.Stat_t)); err != nil {
			return err
		}
	}
	entries, _ := os.ReadDir(r.Path + path) // the call itself reports an error
	for _, e := range entries {
		if deep && e.IsDir() {
			if err := r.VisitNames(path+"/"+e.Name(), deep); err != nil {
				return err
			}
		}
	}
	return nil
}

// copyInto fills a placeholder on the disk with the content of a real file.
func (r *Root) copyInto(placeholder, real string, e *entry) error {
	in, err := os.Open(real)
	if errors.Is(err, fs.ErrPermission) {
		return os.Chmod(placeholder, 0) // so that the program cannot read it either
	}
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(placeholder, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	e.copied = true
	size, err := io.Copy(out, in)
	if errors.Is(err, unix.ENOSPC) {
		err = fmt.Errorf("a command can open and write at most %d GiB of files", Capacity>>30)
	}
	if err = errors.Join(err, out.Truncate(size), out.Close()); err != nil {
		return fmt.Errorf("copy %s: %w", e.path, err)
	}
	defer r.watcher.addCopy(placeholder, e)
	if e.modified = r.source.Find(e.path).Modified; e.modified == 0 {
		return nil
	}
	return os.Chtimes(placeholder, time.Time{}, time.Unix(0, e.modified))
}

// RemovePlaceholders removes the files from the disk that no program has opened.
func (r *Root) RemovePlaceholders() error {
	return filepath.WalkDir(r.disk, func(path string, d fs.DirEntry, err error) error {
		var st unix.Stat_t
		if err != nil || !d.Type().IsRegular() || inode.Lstat(path, &st) != nil {
			return err
		}
		if e := r.entry(st.Dev, st.Ino); e != nil && !e.copied {
			return os.Remove(path)
		}
		return nil
	})
}

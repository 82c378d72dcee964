//go:build linux

package rootfs

import (
	"errors"
	"maps"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
)

// Reset makes the root of a command look as it did before any program ran, and reports whether it
// could. It removes everything from the disk but this machine's directories, and the copies of its
// files that are known to be intact. The others are provided again when they are visited.
func (r *Root) Reset(work string) bool {
	if r.Tainted() {
		return false
	}
	var err error
	kept := make(map[fileID]*entry)
	for _, dir := range r.volumes {
		err = errors.Join(err, r.sweep(dir, kept))
	}
	for same, l := range r.linked {
		err = errors.Join(err, os.RemoveAll(l.dir))
		delete(r.linked, same)
	}
	maps.DeleteFunc(r.entries, func(_ fileID, e *entry) bool { return r.onDisk(e.path) })
	maps.DeleteFunc(r.asked, func(path string, _ bool) bool { return r.onDisk(path) })
	for id, e := range kept {
		if r.entries[id] = e; !slices.Contains(r.volumes, e.path) {
			r.asked[e.path] = true
		}
	}
	_, missing := r.Make(work, true)
	return err == nil && missing == nil
}

// sweep removes what is at a path of the disk, or adds it to kept.
func (r *Root) sweep(at string, kept map[fileID]*entry) error {
	var st unix.Stat_t
	real := r.disk + at
	if err := inode.Lstat(real, &st); err != nil {
		return err
	}
	e, isDir := r.entry(st.Dev, st.Ino), st.Mode&unix.S_IFMT == unix.S_IFDIR
	if e == nil || e.path != at || !isDir && (!e.intact || st.Nlink > 1) {
		return os.RemoveAll(real)
	}
	if kept[fileID{st.Dev, st.Ino}] = e; !isDir {
		return nil
	}
	names, err := Names(real)
	if mode := r.Origin(&st).Mode; mode != st.Mode&^unix.S_IFMT {
		err = errors.Join(err, unix.Chmod(real, mode))
	}
	for _, name := range names {
		err = errors.Join(err, r.sweep(at+"/"+name, kept))
	}
	return err
}

// Names returns the names in a real directory.
func Names(dir string) (names []string, err error) {
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	var buffer [8 << 10]byte
	for {
		n, err := unix.Getdents(fd, buffer[:])
		if n <= 0 {
			return names, err
		}
		_, _, names = unix.ParseDirent(buffer[:n], -1, names)
	}
}

// Remove unmounts the root with the directory of its [Spec].
func (r *Root) Remove() error {
	if inode.Forget(); r.watcher != nil {
		unix.Close(r.watcher.fd)
	}
	return unix.Unmount(r.dir, unix.MNT_DETACH)
}

//go:build linux

package rootfs

import (
	"cmp"
	"maps"
	"os"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
)

// With the methods in this file, one root's disk can be given the files that another's has had.

// Volumes returns the directories that are on the disk.
func (r *Root) Volumes() []string { return r.volumes }

// An Origin is the file of this machine that a file on the disk has begun as.
type Origin struct {
	Path   string // empty if a program has created it
	Mode   uint32 // the permissions that it has begun with
	Copied bool   // it is no mere placeholder
	Linked bool   // it has several names on this machine
}

// Origin returns that of a file on the disk.
func (r *Root) Origin(st *unix.Stat_t) Origin {
	e := r.entry(st.Dev, st.Ino)
	if e == nil {
		return Origin{}
	}
	f := r.source.Find(e.path)
	o := Origin{e.path, uint32(f.Mode.Perm()), e.copied, f.Same != ""}
	switch st.Mode & unix.S_IFMT {
	case unix.S_IFDIR:
		o.Mode |= 0o700
	case unix.S_IFLNK:
		o.Mode = 0o777
	}
	return o
}

// Provide creates the directory, link or placeholder for an origin at a free path of the disk. If
// the origin has been copied, the caller must write the content.
func (r *Root) Provide(at string, o Origin) error {
	var st unix.Stat_t
	f := r.source.Find(o.Path)
	err := cmp.Or(r.create(at, o.Path, f, &entry{writable: true}), inode.Lstat(r.disk+at, &st))
	if e := r.entry(st.Dev, st.Ino); err == nil && o.Copied {
		e.copied, e.modified = true, f.Modified
	}
	return err
}

// Clear removes what is at a path of a disk that has been reset, as if nobody had visited it.
func (r *Root) Clear(at string) error {
	if !r.asked[at] {
		return nil
	}
	maps.DeleteFunc(r.asked, func(path string, _ bool) bool { return within(at, path) })
	return os.RemoveAll(r.disk + at)
}

// Withhold keeps later visits from providing a path of this machine.
func (r *Root) Withhold(path string) { r.asked[path] = true }

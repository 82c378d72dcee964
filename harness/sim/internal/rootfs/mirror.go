//go:build linux

package rootfs

import (
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/hostfiles"
	"rift/internal/base/inode"
)

// The root of a machine without an image begins empty. A directory or a link of this machine is
// copied when a program first names it. A file gets a placeholder without content, and the real one
// is mounted over that when a program opens it.

// A mirror is the state of such a root.
type mirror struct {
	source   *hostfiles.Source
	back     string   // has the root's files without its mounts, so that all can be written
	writable []string // the machine may write in the directories above these paths
	entries  map[fileID]*entry
	asked    map[string]bool        // the paths that have been looked up in the source
	disk     string                 // see UseDisk; may be empty
	volumes  []string               // the directories that are on it
	linked   map[string]*linkedFile // by hostfiles.File.Same
}

type fileID struct{ device, inode uint64 }

// An entry is a directory, link or file that has come from the source.
type entry struct {
	path     string
	writable bool         // of a directory
	dated    bool         // it is a file with a time of its own
	look     *unix.Stat_t // of a file that has been mounted: its placeholder
	copied   bool         // it is a file on the disk that has its content
	intact   bool         // that content is watched, and has not changed
	modified int64        // of such a file, if it is dated
}

// own lists the directories that each machine has its own of.
var own = []string{"/proc", "/sys", "/dev", "/tmp", "/var/tmp", "/run", "/rift", private}

// NewSource returns the source of the files of all machines that have no image. Call [Enter] first.
func NewSource(binds []hostfiles.Bind, earlier hostfiles.Earlier) (*hostfiles.Source, error) {
	const copies = Base + "/.copies"
	if err := errors.Join(os.RemoveAll(copies), os.Mkdir(copies, 0o755)); err != nil {
		return nil, err
	}
	return hostfiles.New(hostfiles.Config{Binds: binds, Own: own, Hidden: hiddenSettings, Earlier: earlier, Scratch: copies})
}

func within(dir, path string) bool {
	rest, ok := strings.CutPrefix(path, strings.TrimSuffix(dir, "/"))
	return ok && (rest == "" || rest[0] == '/')
}

func (r *Root) mountMirror(s Spec) error {
	r.mirror = &mirror{
		source: s.Source, back: filepath.Join(r.dir, "files"), writable: slices.Concat(s.Needs, own, []string{"/etc"}),
		entries: make(map[fileID]*entry), asked: make(map[string]bool), linked: make(map[string]*linkedFile),
	}
	if err := errors.Join(os.Mkdir(r.back, 0o755), os.Mkdir(r.Path, 0o755), unix.Mount(r.back, r.Path, "", unix.MS_BIND, "")); err != nil {
		return err
	}
	return r.note("", &entry{path: "/", writable: true})
}

// note remembers the entry at a path of the machine.
func (r *Root) note(at string, e *entry) error {
	var st unix.Stat_t
	err := inode.Lstat(r.Path+at, &st)
	r.entries[fileID{st.Dev, st.Ino}] = e
	return err
}

// Mirrors reports whether the machine sees this machine's files.
func (r *Root) Mirrors() bool { return r.mirror != nil }

// Visit provides what this machine has along a path, before the path is used. If open is set, that
// includes the content. It returns the path without symbolic links, or "" if there is no such file
// or the root is that of an image. No program may be running.
func (r *Root) Visit(path string, open bool) (string, error) {
	const maxLinks = 40
	if r.mirror == nil {
		return "", nil
	}
	var st unix.Stat_t
	at, links := "", 0
	for rest := strings.Split(path, "/"); len(rest) > 0; {
		name := rest[0]
		if rest = rest[1:]; name == "" || name == "." {
			continue
		}
		if name == ".." {
			at = at[:max(0, strings.LastIndexByte(at, '/'))]
			continue
		}
		next := at + "/" + name
		if found, err := r.find(at, name, &st); !found || next == RealProc {
			return "", err
		}
		if st.Mode&unix.S_IFMT != unix.S_IFLNK {
			at = next
			continue
		}
		target, err := os.Readlink(r.Path + next)
		if links++; err != nil || links > maxLinks {
			return "", nil
		}
		if rest = append(strings.Split(target, "/"), rest...); filepath.IsAbs(target) {
			at = ""
		}
	}
	if !open || inode.Lstat(r.Path+at, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG {
		return at, nil
	}
	if e := r.entries[fileID{st.Dev, st.Ino}]; e != nil && e.look == nil && !e.copied {
		return at, r.mountContent(at, e)
	}
	return at, nil
}

// find describes a name in a directory of the machine, and takes it from the source if necessary.
func (r *Root) find(dir, name string, st *unix.Stat_t) (found bool, err error) {
	at := dir + "/" + name
	if err := inode.Lstat(r.Path+at, st); err != unix.ENOENT {
		return err == nil, nil
	}
	if inode.Lstat(r.Path+dir, st) != nil {
		return false, nil
	}
	parent := r.entries[fileID{st.Dev, st.Ino}]
	if parent == nil {
		return false, nil
	}
	path := filepath.Join(parent.path, name)
	if r.asked[path] { // the machine has removed it
		return false, nil
	}
	f := r.source.Find(path)
	if f.Missing {
		return false, nil
	}
	r.asked[path] = true
	if err := r.create(at, path, f, parent); err != nil {
		return false, fmt.Errorf("provide %s: %w", path, err)
	}
	return inode.Lstat(r.Path+at, st) == nil, nil
}

// create creates the entry for a path of the source.
func (r *Root) create(at, path string, f *hostfiles.File, parent *entry) (err error) {
	defer r.OwnChanges()()
	e, real := &entry{path: path, dated: f.Modified != 0}, r.behind(at)
	switch f.Mode.Type() {
	case fs.ModeSymlink:
		err = os.Symlink(f.Target, real)
	case fs.ModeDir:
		e.writable = f.Writable || r.onDisk(at) || slices.ContainsFunc(r.writable, func(needed string) bool { return within(path, needed) })
		err = errors.Join(os.Mkdir(real, 0o700), os.Chmod(real, f.Mode.Perm()|0o700))
		if err == nil && e.writable != parent.writable {
			err = mount(real, r.Path+at, attributes(!e.writable))
		}
		if e.writable && !r.onDisk(at) {
			r.watcher.addDir(real)
		}
	default:
		linked := f.Same != "" && r.onDisk(at)
		if l := r.linked[f.Same]; linked && l != nil && l.unvisited > 0 {
			return l.name(real) // it shares the entry of its first name
		}
		if err = errors.Join(unix.Mknod(real, unix.S_IFREG|0o600, 0), describe(real, f)); err == nil && linked {
			err = r.reserveLinks(real, f)
		}
	}
	if err != nil {
		return err
	}
	return r.note(at, e)
}

// behind returns the real path at which a file of the machine can be written.
func (r *Root) behind(at string) string {
	if r.onDisk(at) {
		return r.disk + at
	}
	return r.back + at
}

// describe makes a placeholder look like a file.
func describe(placeholder string, f *hostfiles.File) error {
	err := errors.Join(os.Truncate(placeholder, f.Size), os.Chmod(placeholder, f.Mode.Perm()))
	if f.Modified != 0 {
		err = errors.Join(err, os.Chtimes(placeholder, time.Time{}, time.Unix(0, f.Modified)))
	}
	return err
}

// mountContent mounts a file over its placeholder. It removes the placeholder if there is no file.
func (r *Root) mountContent(at string, e *entry) error {
	defer r.OwnChanges()()
	placeholder := r.behind(at)
	real, err := r.source.Open(e.path)
	var content fs.FileInfo
	if err == nil {
		content, err = os.Stat(real)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return os.Remove(placeholder)
	}
	if err != nil {
		return err
	}
	if r.onDisk(at) {
		return r.copyInto(placeholder, real, e)
	}
	f := *r.source.Find(e.path)
	f.Size, e.dated, e.look = content.Size(), f.Modified != 0, new(unix.Stat_t)
	if err := errors.Join(describe(placeholder, &f), inode.Lstat(placeholder, e.look), mount(real, r.Path+at, attributes(true))); err != nil {
		return fmt.Errorf("provide %s: %w", e.path, err)
	}
	return r.note(at, e)
}

// disown makes a placeholder a file of the machine's own.
func (r *Root) disown(real string) {
	var st unix.Stat_t
	if r.mirror != nil && inode.Lstat(real, &st) == nil {
		if id := (fileID{st.Dev, st.Ino}); r.entries[id] != nil && r.entries[id].look == nil {
			delete(r.entries, id)
		}
	}
}

func (r *Root) entry(device, inode uint64) *entry {
	if r.mirror == nil {
		return nil
	}
	return r.entries[fileID{device, inode}]
}

// Disguise replaces the description of one of this machine's files with that of its placeholder. It
// reports whether the time in it is that file's, whatever the real time is now.
func (r *Root) Disguise(st *unix.Stat_t) (dated bool) {
	e := r.entry(st.Dev, st.Ino)
	if e != nil && e.look != nil {
		*st = *e.look
	} else if e != nil && e.modified != 0 {
		st.Mtim = unix.NsecToTimespec(e.modified)
	}
	return e != nil && e.dated
}

// Inode returns a large inode number that depends only on the path, if a file has come from this
// machine.
func (r *Root) Inode(device, inode uint64) (uint64, bool) {
	if e := r.entry(device, inode); e != nil {
		return inodeOf(e.path), true
	}
	return 0, false
}

func inodeOf(path string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(path))
	return 1<<47 | h.Sum64()&(1<<47-1)
}

// An Unvisited is a name that a directory will have once it is visited.
type Unvisited struct {
	Name  string
	Type  fs.FileMode
	Inode uint64
}

// Unvisited returns the names that this machine adds to a directory.
func (r *Root) Unvisited(device, inode uint64) (all []Unvisited) {
	e := r.entry(device, inode)
	if e == nil {
		return nil
	}
	for name, kind := range r.source.List(e.path).All {
		if path := filepath.Join(e.path, name); !r.asked[path] {
			all = append(all, Unvisited{name, kind, inodeOf(path)})
		}
	}
	return all
}

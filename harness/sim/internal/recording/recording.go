//go:build linux && amd64

// Package recording records a command's disk before each of its file calls. Any crash state can
// then be put on another machine, where only the check has to run.
//
// A recording reads the real files, so it does not depend on how a program has changed them.
package recording

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/kernel"
	"rift/harness/sim/internal/rootfs"
	"rift/internal/base/inode"
	"rift/internal/base/lists"
	"rift/internal/diskmodel"
	"rift/nemesis/lossyfs"
)

// A Machine is the machine of a command.
type Machine struct {
	*kernel.Machine
	Root *rootfs.Root
	Disk *lossyfs.FS
}

// A Recorder captures the moments of one run. Only its Machine must be set.
type Recorder struct {
	Machine

	pages diskmodel.PageSet
	work  int              // files and unsynced pages, over all moments
	last  map[uint64]*file // the latest record of each file
}

// The limits of a recording. They keep it within some seconds, and about 500 MiB.
const (
	maxWork      = 1 << 20
	maxPages     = 1 << 16 // different ones
	readsPerWork = 4
)

// A Moment is the state of a machine, as far as it outlasts its processes.
type Moment struct {
	Pending *diskmodel.Pending

	remains kernel.Remains
	volumes map[string]uint64
	// linked has the paths of unchanged files with several names. The first that is visited decides
	// the inode number.
	linked []string
	// files has the files by their inode numbers. It lacks those that are as this machine has them.
	files map[uint64]*file
}

// A file is a file of any type at some moment. It is never modified, so that moments can share it.
type file struct {
	mode     uint32
	origin   rootfs.Origin
	metadata kernel.Metadata
	target   string // of a symbolic link

	content *diskmodel.Image // nil unless it is a regular file, and more than a placeholder
	sum     uint64           // of that
	version version

	names    map[string]uint64 // of a directory
	provided []string          // those that have come from its origin, even if they are gone
}

// A version differs whenever the content of a file does.
type version struct {
	changes  uint64
	size     int64
	modified unix.Timespec
}

var errUnsupported = errors.New("the disk cannot be recorded")

// Capture returns the present moment. It returns nil if the recording has reached its limits, or if
// the command has left something behind that it cannot hold, such as a file in /dev/shm.
func (r *Recorder) Capture() *Moment {
	remains, ok := r.Remains()
	unsynced := r.Disk.Unsynced().Pages
	if r.last == nil {
		r.last = make(map[uint64]*file)
	}
	m := &Moment{remains: remains, volumes: make(map[string]uint64), files: make(map[uint64]*file)}
	if r.work += unsynced; !ok || r.Root.Tainted() || !r.hasRoom(unsynced) || r.fill(m) != nil {
		r.work = maxWork // later moments would not know all that has been provided
		return nil
	}
	return m
}

func (r *Recorder) hasRoom(pages int) bool {
	return r.work+r.pages.Reads/readsPerWork < maxWork && r.pages.Len()+pages < maxPages
}

func (r *Recorder) fill(m *Moment) (err error) {
	if m.Pending, err = r.Disk.Pending(&r.pages); err != nil {
		return err
	}
	for _, dir := range r.Root.Volumes() {
		if m.volumes[dir], _, err = r.visit(m, r.Disk.Mountpoint()+dir, dir); err != nil {
			return err
		}
	}
	for _, n := range m.Pending.Names {
		if n.Durable != 0 && m.files[n.Durable] == nil {
			err = errors.Join(err, r.addRemoved(m, r.Disk.Descriptor(n.Durable)))
		}
	}
	return err
}

// visit adds what is at a real path, and reports whether that has a certain origin.
func (r *Recorder) visit(m *Moment, real, origin string) (id uint64, inPlace bool, err error) {
	var st unix.Stat_t
	if err := inode.Lstat(real, &st); err != nil {
		return 0, false, err
	}
	f := r.describe(&st)
	inPlace = origin != "" && f.origin.Path == origin
	switch kind := st.Mode & unix.S_IFMT; {
	case kind == unix.S_IFDIR:
		err = r.list(m, f, real)
	case inPlace && r.last[st.Ino] == nil && f.isOriginal() && !f.metadata.Touched() && r.Disk.Changes(st.Ino) == 0 && (st.Nlink == 1 || f.origin.Linked):
		if f.origin.Linked {
			m.linked = append(m.linked, strings.TrimPrefix(real, r.Disk.Mountpoint()))
		}
		return st.Ino, true, nil
	case kind == unix.S_IFLNK:
		f.target, err = os.Readlink(real)
	case kind == unix.S_IFREG:
		err = r.read(f, real, &st)
	}
	r.add(m, st.Ino, f)
	return st.Ino, inPlace, err
}

// addRemoved adds a file that has lost its name, given its descriptor.
func (r *Recorder) addRemoved(m *Moment, fd int) error {
	var st unix.Stat_t
	err := inode.Fstat(fd, &st)
	f := r.describe(&st)
	switch f.names = nil; st.Mode & unix.S_IFMT {
	case unix.S_IFLNK:
		target, n := make([]byte, unix.PathMax), 0
		n, err = unix.Readlinkat(fd, "", target)
		f.target = string(target[:max(n, 0)])
	case unix.S_IFREG:
		err = r.read(f, fmt.Sprint("/proc/self/fd/", fd), &st)
	}
	r.add(m, st.Ino, f)
	return err
}

// describe returns a file with its present attributes, and the content that it last had.
func (r *Recorder) describe(st *unix.Stat_t) *file {
	f := new(file)
	if r.work++; r.last[st.Ino] != nil {
		*f = *r.last[st.Ino]
	}
	f.mode, f.origin, f.metadata = st.Mode, r.Root.Origin(st), r.Metadata(st)
	return f
}

// isOriginal reports whether a file has the attributes of its origin.
func (f *file) isOriginal() bool {
	return f.origin.Path != "" && f.mode&^unix.S_IFMT == f.origin.Mode && f.metadata.Explicit() == ""
}

func (r *Recorder) add(m *Moment, id uint64, f *file) {
	if last := r.last[id]; last != nil && last.version == f.version && reflect.DeepEqual(last, f) {
		f = last
	}
	m.files[id], r.last[id] = f, f
}

// list reads a directory, and visits its files.
func (r *Recorder) list(m *Moment, dir *file, real string) error {
	names, err := rootfs.Names(real)
	known := dir.names
	dir.names = make(map[string]uint64, len(names))
	for _, name := range names {
		id, inPlace, err := r.visit(m, real+"/"+name, dir.originOf(name))
		if err != nil {
			return err
		}
		if dir.names[name] = id; inPlace && known[name] != id {
			dir.provided = lists.AddOnce(dir.provided, name)
		}
	}
	return err
}

// originOf returns the path of this machine that a name in a directory has at first, or "".
func (f *file) originOf(name string) string {
	if f.origin.Path == "" {
		return ""
	}
	return f.origin.Path + "/" + name
}

// read reads a regular file, unless its content is known.
func (r *Recorder) read(f *file, real string, st *unix.Stat_t) (err error) {
	switch now := (version{r.Disk.Changes(st.Ino), st.Size, st.Mtim}); {
	case f.origin.Linked: // its other names may not have been visited
		return errUnsupported
	case f.origin.Path != "" && !f.origin.Copied && now.changes == 0, f.content != nil && f.version == now:
	case !r.hasRoom(int(st.Blocks * diskmodel.SectorSize / diskmodel.PageSize)):
		return errUnsupported
	default:
		if f.content, err = lossyfs.ReadImage(real, st.Size, &r.pages); err == nil {
			f.sum, f.version = f.content.Sum(), now
		}
	}
	return err
}

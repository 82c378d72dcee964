//go:build linux && amd64

package recording

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
	"rift/internal/diskmodel"
)

// A State is what a crash leaves of a moment.
type State struct {
	*Moment
	changed map[uint64]*file // in place of the moment's
}

// After returns the state after a power failure. The zero outcome stands for a kill.
func (m *Moment) After(o diskmodel.Outcome) State {
	s := State{m, make(map[uint64]*file)}
	for _, n := range o.Names {
		dir := s.changed[n.Dir]
		if live := m.files[n.Dir]; live == nil { // it is gone either way
			continue
		} else if dir == nil {
			dir = new(*live)
			dir.names, s.changed[n.Dir] = maps.Collect(maps.All(live.names)), dir
		}
		if dir.names[n.Name] = n.Durable; n.Durable == 0 {
			delete(dir.names, n.Name)
		}
	}
	for _, damaged := range o.Files {
		if live := m.files[damaged.ID]; live != nil && damaged.Lost > 0 {
			f := new(*live)
			f.content = live.content.With(damaged.Changes)
			f.sum, s.changed[damaged.ID] = f.content.Sum(), f
		}
	}
	return s
}

// file returns a file, or nil if it is as this machine has it.
func (s State) file(id uint64) *file { return cmp.Or(s.changed[id], s.files[id]) }

// Sum returns a hash of the disk. Of the times of a file, it covers only those that a program has
// set, and whether the file has been written.
func (s State) Sum() (sum uint64) {
	for dir, id := range s.volumes {
		sum += s.sumOf(id, dir, dir)
	}
	return sum
}

// sumOf returns a hash of a file with a name. That is 0 if it is an unchanged copy of some origin,
// so that it does not matter which files have been visited.
func (s State) sumOf(id uint64, name, origin string) uint64 {
	f := s.file(id)
	if f == nil {
		return 0
	}
	content, isDir := f.sum, f.mode&unix.S_IFMT == unix.S_IFDIR
	for name, child := range f.names {
		content += s.sumOf(child, name, f.originOf(name))
	}
	for _, name := range f.provided {
		if f.names[name] == 0 {
			content += diskmodel.Sum(name)
		}
	}
	if content == 0 && f.origin.Path == origin && f.isOriginal() {
		return 0
	}
	return diskmodel.Sum(struct {
		id, content    uint64
		mode           uint32
		name, explicit string
		touched        bool
	}{id, content, f.mode, name, f.metadata.Explicit(), f.metadata.Touched() && !isDir})
}

// Install puts the state on a machine that has run nothing.
func (s State) Install(on Machine) (err error) {
	in := installer{State: s, on: on, placed: make(map[uint64]string)}
	for dir, id := range s.volumes {
		err = errors.Join(err, in.install(id, dir, true))
	}
	for _, path := range in.withheld {
		on.Root.Withhold(path)
	}
	for _, path := range s.linked {
		_, failed := on.Root.Visit(path, false)
		err = errors.Join(err, failed)
	}
	on.SetRemains(s.remains)
	return err
}

// An installer installs a state once.
type installer struct {
	State
	on       Machine
	placed   map[uint64]string // the first real path of each file
	withheld []string          // the paths of this machine that have been replaced, moved or removed
}

// install puts a file at a path. inPlace means that the directories above it are this machine's.
func (in *installer) install(id uint64, at string, inPlace bool) (err error) {
	f, real := in.file(id), in.on.Disk.Mountpoint()+at
	switch inPlace = inPlace && f.isDirAt(at); {
	case inPlace:
		_, err = in.on.Root.Visit(at, false)
	case in.placed[id] != "":
		return unix.Link(in.placed[id], real)
	default:
		err, in.placed[id] = in.create(f, at, real), real
	}
	var st unix.Stat_t
	if err = cmp.Or(err, inode.Lstat(real, &st)); err == nil && st.Mode != f.mode {
		err = unix.Chmod(real, f.mode&^unix.S_IFMT)
	}
	if err != nil {
		return fmt.Errorf("restore %s: %w", at, err)
	}
	in.on.SetMetadata(&st, f.metadata)
	for _, name := range f.provided {
		child := in.file(f.names[name])
		if f.names[name] != 0 && (child == nil || inPlace && child.isDirAt(at+"/"+name)) {
			continue
		}
		if in.withheld = append(in.withheld, f.originOf(name)); inPlace {
			err = errors.Join(err, in.on.Root.Clear(at+"/"+name))
		}
	}
	for name, child := range f.names {
		if err == nil && in.file(child) != nil {
			err = in.install(child, at+"/"+name, inPlace)
		}
	}
	return err
}

// isDirAt reports whether a file is the directory that this machine has at a path.
func (f *file) isDirAt(path string) bool {
	return f.mode&unix.S_IFMT == unix.S_IFDIR && f.origin.Path == path
}

// create creates a file with its content, or an empty directory.
func (in *installer) create(f *file, at, real string) (err error) {
	switch kind := f.mode & unix.S_IFMT; {
	case f.origin.Path != "":
		err = in.on.Root.Provide(at, f.origin)
	case kind == unix.S_IFDIR:
		err = os.MkdirAll(real, 0o700) // the working directory always exists
	case kind == unix.S_IFLNK:
		err = unix.Symlink(f.target, real)
	default:
		err = unix.Mknod(real, f.mode, 0)
	}
	if err != nil || f.content == nil {
		return err
	}
	to, err := os.OpenFile(real, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.content.Save(to), to.Close())
}

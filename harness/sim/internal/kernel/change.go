//go:build linux && amd64

package kernel

import (
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
	"rift/internal/base/lists"
)

// This file turns the calls that change files into inotify events. It does nothing on a machine
// that watches no file.

// watching is the state of a machine's inotify events.
type watching struct {
	watchers []*inotifyFile // the instances that have had a watch
	writers  []openWriter
	cookie   uint32 // of the last rename
}

// An openWriter is a file that is open for writing.
type openWriter struct {
	*file
	path string
}

// addWatcher makes an instance get the machine's events.
func (m *Machine) addWatcher(f *inotifyFile) {
	if len(m.watchers) == 0 {
		m.writers = nil
		for _, p := range m.processes {
			for _, fd := range p.descriptors() {
				p.threads[0].noteWriter(fd)
			}
		}
	}
	m.watchers = lists.AddOnce(m.watchers, f)
}

// noteWriter remembers the file of a descriptor for reportCloses, if it is open for writing.
func (t *thread) noteWriter(fd int) {
	m, d := t.machine, t.process.fds[fd]
	known := slices.ContainsFunc(m.writers, func(w openWriter) bool { return w.file == d.file })
	if !known && writesFile(d.objectOrNil()) {
		m.writers = append(m.writers, openWriter{d.file, t.descriptorPath(fd)})
	}
}

// writesFile reports whether an object is a file that is open for writing.
func writesFile(o object) bool {
	f, onDisk := o.(*diskFile)
	return onDisk && f.writable() || is[*plainFile](o)
}

// reportCloses reports the files that have lost their last descriptor.
func (m *Machine) reportCloses() {
	m.writers = slices.DeleteFunc(m.writers, func(w openWriter) bool {
		if w.refs == 0 {
			m.nameAt(w.path).report(unix.IN_CLOSE_WRITE, unix.IN_CLOSE_WRITE)
		}
		return w.refs == 0
	})
}

// closing marks calls that close descriptors.
func (c call) closing() call {
	handle := c.handle
	c.handle = func(t *thread) int64 {
		defer t.machine.reportCloses()
		return handle(t)
	}
	return c
}

// reporting marks calls that change files. prepare is called before each, and returns a function
// that reports its success, or nil.
func (c call) reporting(prepare func(*thread) func(result int64)) call {
	handle := c.handle
	c.handle = func(t *thread) int64 {
		if len(t.machine.watchers) == 0 {
			return handle(t)
		}
		report, result := prepare(t), handle(t)
		if report != nil && result == pass && !t.dead {
			result = t.execute()
		}
		if report != nil && result >= 0 && !t.dead {
			report(result)
		}
		return result
	}
	return c
}

// A fileName is what a path has named at some time.
type fileName struct {
	machine   *Machine
	path      string
	file, dir fileID // zero if there is no such file
	isDir     uint32 // IN_ISDIR, or 0
	last      bool   // the file has no other name
}

// nameAt describes a path from locate.
func (m *Machine) nameAt(at string) fileName {
	n := fileName{machine: m, path: at}
	var st unix.Stat_t
	if at == "" || inode.Lstat(m.root+at, &st) != nil {
		return n
	}
	if m.disk != nil {
		m.disk.Correct(&st)
	}
	if st.Mode&unix.S_IFMT == unix.S_IFDIR {
		n.isDir = unix.IN_ISDIR
	}
	n.file, n.last = fileID{st.Dev, st.Ino}, st.Nlink == 1 || n.isDir != 0
	n.dir, _ = m.identify(path.Dir(at))
	return n
}

// pathArgument returns one of the paths of the current call, as locate does.
func (t *thread) pathArgument(i int, follow bool) string {
	c := pathCalls[t.nr]
	dir := unix.AT_FDCWD
	if c.at {
		dir = t.int(c.places[i] - 1)
	}
	return t.locate(dir, t.withoutProc(t.LoadString(t.args[c.places[i]])), follow)
}

func (m *Machine) report(id fileID, e event) {
	for _, f := range m.watchers {
		f.report(id, e)
	}
}

// report reports an event to the watchers of the directory, and one to those of the file itself.
func (n fileName) report(ofDir, ofFile uint32) {
	e := event{mask: ofDir | n.isDir, name: path.Base(n.path)}
	if ofDir&unix.IN_MOVE != 0 {
		e.cookie = n.machine.cookie
	}
	n.machine.report(n.dir, e)
	if ofFile&(unix.IN_MOVE_SELF|unix.IN_DELETE_SELF) == 0 {
		ofFile |= n.isDir
	}
	n.machine.report(n.file, event{mask: ofFile})
}

// unlinked reports that the file has lost this name.
func (n fileName) unlinked() {
	if n.isDir == 0 {
		n.report(0, unix.IN_ATTRIB)
	}
	if n.last {
		n.report(0, unix.IN_DELETE_SELF)
	}
}

// The rest of this file has the arguments of [call.reporting].

// changing reports an event of the current call's operand.
func (t *thread) changing(mask uint32) func(int64) {
	n := t.machine.nameAt(t.pathOf(t.operand()))
	return func(int64) { n.report(mask, mask) }
}

func describing(t *thread) func(int64) { return t.changing(unix.IN_ATTRIB) }

func writing(t *thread) func(int64) {
	resizes := t.nr == unix.SYS_TRUNCATE || t.nr == unix.SYS_FTRUNCATE || t.nr == unix.SYS_FALLOCATE
	if !resizes && (!writesFile(t.object(0)) || t.transfer().size == 0) {
		return nil
	}
	return t.changing(unix.IN_MODIFY)
}

func dating(t *thread) func(int64) {
	if t.nr == unix.SYS_UTIMENSAT {
		switch times := load[[2]unix.Timespec](t, t.args[2]); {
		case times[1].Nsec == unix.UTIME_OMIT:
			return nil
		case times[0].Nsec == unix.UTIME_OMIT:
			return t.changing(unix.IN_MODIFY)
		}
	}
	return describing(t)
}

func creating(t *thread) func(int64) {
	flags := t.asAt(t.nr == unix.SYS_OPENAT, 0)[2]
	if t.nr == unix.SYS_CREAT {
		flags = unix.O_CREAT | unix.O_TRUNC
	}
	if flags&(unix.O_ACCMODE|unix.O_CREAT|unix.O_TRUNC) == unix.O_RDONLY {
		return nil
	}
	at := t.pathArgument(0, true)
	_, existed := t.machine.identify(at)
	return func(fd int64) {
		if t.noteWriter(int(fd)); !existed {
			t.machine.nameAt(at).report(unix.IN_CREATE, 0)
		} else if flags&unix.O_TRUNC != 0 && writesFile(t.process.fds[int(fd)].objectOrNil()) {
			t.machine.nameAt(at).report(unix.IN_MODIFY, unix.IN_MODIFY)
		}
	}
}

func adding(t *thread) func(int64) {
	at := t.pathArgument(0, false)
	return func(int64) { t.machine.nameAt(at).report(unix.IN_CREATE, 0) }
}

func linking(t *thread) func(int64) {
	at := t.pathArgument(1, false)
	return func(int64) {
		n := t.machine.nameAt(at)
		n.report(0, unix.IN_ATTRIB)
		n.report(unix.IN_CREATE, 0)
	}
}

func removing(t *thread) func(int64) {
	n := t.machine.nameAt(t.pathArgument(0, false))
	return func(int64) {
		n.unlinked()
		n.report(unix.IN_DELETE, 0)
	}
}

func moving(t *thread) func(int64) {
	m := t.machine
	from, to := m.nameAt(t.pathArgument(0, false)), m.nameAt(t.pathArgument(1, false))
	if from.file == to.file {
		return nil
	}
	moved := func(n fileName, to string) {
		m.cookie++
		n.report(unix.IN_MOVED_FROM, 0)
		m.nameAt(to).report(unix.IN_MOVED_TO, unix.IN_MOVE_SELF)
	}
	return func(int64) {
		exchanged := t.nr == unix.SYS_RENAMEAT2 && t.args[4]&unix.RENAME_EXCHANGE != 0
		if moved(from, to.path); exchanged {
			moved(to, from.path)
		} else {
			to.unlinked()
		}
		for i, w := range m.writers {
			if rest, ok := strings.CutPrefix(w.path+"/", from.path+"/"); ok {
				m.writers[i].path = path.Join(to.path, rest)
			} else if rest, ok := strings.CutPrefix(w.path+"/", to.path+"/"); ok && exchanged {
				m.writers[i].path = path.Join(from.path, rest)
			} else if ok {
				m.writers[i].path = ""
			}
		}
	}
}

//go:build linux && amd64

package kernel

import (
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
	"rift/nemesis/lossyfs"
)

// This file records the calls with which the nodes change files, and the code that makes them.

// maxTraced limits the file calls that are recorded, since each needs the stack of its thread.
const maxTraced = 20_000

// fileLog is the part of an activityLog for file calls.
type fileLog struct {
	traced    int
	unsynced  map[*Machine][]unsyncedWrite
	unwinders map[*Process]*unwinder
	files     map[string]*code.File // of the unwinders
}

// An unsyncedWrite stands for the writes from one place to a file since its last sync.
type unsyncedWrite struct {
	file fileID
	history.Activity
}

func newFileLog() fileLog {
	return fileLog{unsynced: make(map[*Machine][]unsyncedWrite), unwinders: make(map[*Process]*unwinder), files: make(map[string]*code.File)}
}

// noteFileCall handles the thread's call, and records it if it changes a file.
func (t *thread) noteFileCall(handle func(*thread) int64) int64 {
	l, m := t.world.activities, t.machine
	if l == nil || m.Harness || t.process.visitor {
		return handle(t)
	}
	if t.nr == unix.SYS_SYNC || t.nr == unix.SYS_SYNCFS || l.traced == maxTraced {
		delete(l.unsynced, m)
		return handle(t)
	}
	verb, name := t.fileChange()
	if name == "" {
		return handle(t)
	}
	l.traced++
	a := history.Activity{Kind: history.CalledFile, What: verb + " " + m.generalPath(name), Frames: l.callers(t)}
	id, _ := m.identify(name)
	f, onDisk := t.object(0).(*diskFile)
	result := handle(t)
	switch {
	case t.dead:
	case verb == "delete" && result == failure(unix.ENOENT): // programs do that just in case
		return result
	case result < 0 && result != pass && result != finished:
		a.Outcome = unix.ErrnoName(unix.Errno(-result))
	case verb == "write" && onDisk && f.flags&unix.O_DSYNC == 0:
		if !slices.ContainsFunc(l.unsynced[m], func(w unsyncedWrite) bool { return w.file == id && slices.Equal(w.Frames, a.Frames) }) {
			l.unsynced[m] = append(l.unsynced[m], unsyncedWrite{id, a})
		}
	case verb == "sync", verb == "delete":
		l.unsynced[m] = slices.DeleteFunc(l.unsynced[m], func(w unsyncedWrite) bool { return w.file == id })
	}
	l.noteCall(m, a)
	return result
}

func (l *activityLog) noteCall(m *Machine, a history.Activity) {
	if l.isNew(a.What, a.Outcome, a.Frames) {
		l.note(m, a)
	}
}

// noteUnsynced records the writes that a power failure finds unsynced.
func (m *Machine) noteUnsynced() {
	if l := m.world.activities; l != nil {
		for _, w := range l.unsynced[m] {
			w.Outcome = history.UnsyncedWrite
			l.noteCall(m, w.Activity)
		}
		delete(l.unsynced, m)
	}
}

// fileChange returns what the thread's call does to a file, and the file's path. That is empty for
// other calls.
func (t *thread) fileChange() (verb, name string) {
	switch t.nr {
	case unix.SYS_RENAME, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2:
		return "rename", t.pathArgument(0, false)
	case unix.SYS_UNLINK, unix.SYS_UNLINKAT:
		return "delete", t.pathArgument(0, false)
	case unix.SYS_TRUNCATE:
		return "truncate", t.pathArgument(0, true)
	case unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_PWRITE64, unix.SYS_PWRITEV, unix.SYS_PWRITEV2:
		verb = "write"
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		verb = "sync"
	case unix.SYS_FTRUNCATE:
		verb = "truncate"
	case unix.SYS_FALLOCATE:
		verb = "allocate"
	}
	if o := t.object(0); verb == "" || !is[*diskFile](o) && !is[*plainFile](o) {
		return "", ""
	}
	return verb, t.descriptorPath(t.int(0))
}

// generalPath returns a file's path as crash points have it, or only its name if it is not in the
// data directory.
func (m *Machine) generalPath(name string) string {
	p, ok := m.onDisk(name)
	switch {
	case !ok:
		return lossyfs.Generalize(path.Base(name))
	case p.name == "" || p.name == ".":
		return "the data directory"
	}
	return lossyfs.Generalize(p.name)
}

// callers returns the thread's innermost calls in the program's own code.
func (l *fileLog) callers(t *thread) []history.Frame {
	const most = 2
	u := l.unwinders[t.process]
	if u == nil || u.codeAt(t.View().Rip) < 0 { // it may have executed another program
		u = &unwinder{process: t.process, mappings: t.Mappings(), files: l.files}
		l.unwinders[t.process] = u
	}
	own := slices.DeleteFunc(u.frames(t, t.unwindState()), func(f history.Frame) bool { return f.Runtime || f.Function == "" })
	return slices.Clone(own[:min(len(own), most)])
}

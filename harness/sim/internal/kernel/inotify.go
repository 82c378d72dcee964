//go:build linux && amd64

package kernel

import (
	"bytes"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/rootfs"
)

// A real inotify instance would see the lossy disk's own changes, and would not survive a snapshot.
// So this file simulates the instances, and change.go reports the events.

// An inotifyFile is an inotify instance.
type inotifyFile struct {
	queue
	buffer  // has a message for each event
	machine *Machine
	watches map[fileID]watch
	lastID  int32
}

type watch struct {
	id   int32
	mask uint32
}

// An event is a change of a file, or of a name in a directory.
type event struct {
	mask, cookie uint32
	name         string
}

func (t *thread) inotifyInit() int64 {
	flags := uint64(uint32(t.args[0]))
	if t.nr == unix.SYS_INOTIFY_INIT {
		flags = 0
	}
	if flags&^(unix.IN_CLOEXEC|unix.IN_NONBLOCK) != 0 {
		return failure(unix.EINVAL)
	}
	return t.attach(t.placeholder(flags), &inotifyFile{machine: t.machine, watches: make(map[fileID]watch)}, flags)
}

// onInotify returns a handler for a call whose first argument is an inotify instance.
func onInotify(handle func(*thread, *inotifyFile) int64) func(*thread) int64 {
	return func(t *thread) int64 {
		if f, ok := t.object(0).(*inotifyFile); ok {
			return handle(t, f)
		}
		if t.isOpen(t.int(0)) {
			return failure(unix.EINVAL)
		}
		return failure(unix.EBADF)
	}
}

func (t *thread) addWatch(f *inotifyFile) int64 {
	const addOrCreate = unix.IN_MASK_ADD | unix.IN_MASK_CREATE
	o, mask := t.operand(), uint32(t.args[2])
	id, kind, errno := t.inspect(o, looks)
	w, exists := f.watches[id]
	switch {
	case mask == 0 || mask&addOrCreate == addOrCreate:
		errno = unix.EINVAL
	case errno != 0:
	case mask&unix.IN_ONLYDIR != 0 && kind != unix.S_IFDIR:
		errno = unix.ENOTDIR
	case exists && mask&unix.IN_MASK_CREATE != 0:
		errno = unix.EEXIST
	default:
		errno = t.permit(o, unix.R_OK)
	}
	if errno != 0 {
		return failure(errno)
	}
	if !exists {
		f.lastID++
		w.id = f.lastID
	}
	if mask&unix.IN_MASK_ADD != 0 {
		mask |= w.mask
	}
	f.watches[id] = watch{w.id, mask}
	t.machine.addWatcher(f)
	return int64(w.id)
}

func (t *thread) removeWatch(f *inotifyFile) int64 {
	for id, w := range f.watches {
		if w.id == int32(t.args[1]) {
			f.ignore(id)
			return 0
		}
	}
	return failure(unix.EINVAL)
}

// report queues an event of a file, if the instance watches for it.
func (f *inotifyFile) report(id fileID, e event) {
	w := f.watches[id]
	wanted := w.mask&e.mask&unix.IN_ALL_EVENTS != 0
	if wanted {
		f.add(w.id, e)
	}
	if wanted && w.mask&unix.IN_ONESHOT != 0 || w.id != 0 && e.mask == unix.IN_DELETE_SELF {
		f.ignore(id)
	}
}

// ignore ends the watch of a file.
func (f *inotifyFile) ignore(id fileID) {
	f.add(f.watches[id].id, event{mask: unix.IN_IGNORED})
	delete(f.watches, id)
}

// add queues an event, unless it repeats the last one.
func (f *inotifyFile) add(watch int32, e event) {
	const size = unix.SizeofInotifyEvent
	if len(f.messages) >= rootfs.MaxEvents {
		watch, e = -1, event{mask: unix.IN_Q_OVERFLOW}
	}
	var name []byte
	if e.name != "" {
		name = append([]byte(e.name), make([]byte, size-len(e.name)%size)...)
	}
	data := slices.Concat(bytesOf([...]uint32{uint32(watch), e.mask, e.cookie, uint32(len(name))}), name)
	if n := len(f.messages); n == 0 || !bytes.Equal(f.messages[n-1].data, data) {
		f.push(message{data: data})
		f.notify(unix.POLLIN)
	}
}

func (f *inotifyFile) events() uint32 { return uint32(min(f.size, unix.POLLIN)) }

func (f *inotifyFile) read(limit int, _ bool) (all message, errno unix.Errno) {
	if f.size == 0 {
		return all, unix.EAGAIN
	}
	for len(f.messages) > 0 && len(all.data)+len(f.messages[0].data) <= limit {
		all.data = append(all.data, f.next(limit, false).data...)
	}
	if all.data == nil {
		return all, unix.EINVAL
	}
	return all, 0
}

func (f *inotifyFile) close() { f.machine.watchers = remove(f.machine.watchers, f) }

//go:build linux && amd64

package kernel

import (
	"maps"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

type epoll struct {
	queue
	all   map[interestKey]*interest
	ready []*interest // those that may have events, the oldest first
}

type interestKey struct {
	fd   int
	file *file
}

// An interest is a descriptor in an epoll instance.
type interest struct {
	interestKey
	epoll  *epoll
	wanted unix.EpollEvent // its events are 0 after the one shot
	listed bool            // in epoll.ready
}

func (t *thread) epollCreate() int64 {
	flags := t.args[0]
	if t.nr == unix.SYS_EPOLL_CREATE {
		flags = 0
	}
	return t.attach(t.execute(), &epoll{all: make(map[interestKey]*interest)}, flags)
}

func (t *thread) epollControl() int64 {
	e, ok := t.object(0).(*epoll)
	key := interestKey{t.int(2), t.file(2)}
	switch {
	case !t.isOpen(t.int(0)) || !t.isOpen(key.fd):
		return failure(unix.EBADF)
	case key.file == nil || !key.file.pollable():
		return failure(unix.EPERM)
	case !ok || key.file.object == e:
		return failure(unix.EINVAL)
	}
	i, op := e.all[key], t.int(1)
	switch {
	case op < unix.EPOLL_CTL_ADD || op > unix.EPOLL_CTL_MOD:
		return failure(unix.EINVAL)
	case op == unix.EPOLL_CTL_ADD && watches(key.file.object, e):
		return failure(unix.ELOOP)
	case op == unix.EPOLL_CTL_ADD && i != nil:
		return failure(unix.EEXIST)
	case op != unix.EPOLL_CTL_ADD && i == nil:
		return failure(unix.ENOENT)
	}
	e.control(op, key, load[unix.EpollEvent](t, t.args[3]))
	return 0
}

// control carries out a valid operation of epoll_ctl.
func (e *epoll) control(op int, key interestKey, wanted unix.EpollEvent) {
	i := e.all[key]
	switch op {
	case unix.EPOLL_CTL_DEL:
		i.remove()
		return
	case unix.EPOLL_CTL_ADD:
		i = &interest{interestKey: key, epoll: e}
		q := key.file.waiters()
		e.all[key], q.interests = i, append(q.interests, i)
	}
	i.wanted = wanted
	i.wanted.Events |= alwaysReported
	i.trigger(key.file.events())
}

// pollable reports whether epoll accepts the file. It does not accept a file on a disk.
func (f *file) pollable() bool {
	switch f.object.(type) {
	case reader, writer, *epoll, *signalFile:
		return true
	}
	return false
}

// watches reports whether o is an epoll instance that has e, directly or through others.
func watches(o object, e *epoll) bool {
	outer, ok := o.(*epoll)
	if !ok {
		return false
	}
	for key := range outer.all {
		if key.file.object == e || watches(key.file.object, e) {
			return true
		}
	}
	return false
}

func (i *interest) remove() {
	e, q := i.epoll, i.file.waiters()
	delete(e.all, i.interestKey)
	e.ready, q.interests = remove(e.ready, i), remove(q.interests, i)
}

// trigger notes that the descriptor may have some events.
func (i *interest) trigger(events uint32) {
	if withSynonyms(events)&i.wanted.Events == 0 {
		return
	}
	if !i.listed {
		i.listed, i.epoll.ready = true, append(i.epoll.ready, i)
	}
	i.epoll.notify(unix.POLLIN)
}

func (i *interest) events() uint32 { return withSynonyms(i.file.events()) & i.wanted.Events }

func (e *epoll) events() uint32 {
	if slices.ContainsFunc(e.ready, func(i *interest) bool { return i.events() != 0 }) {
		return unix.POLLIN
	}
	return 0
}

func (e *epoll) close() {
	for _, i := range slices.Collect(maps.Values(e.all)) {
		i.remove()
	}
}

// collect returns up to limit events. A descriptor that is not edge-triggered moves to the end.
func (e *epoll) collect(limit int) (found []unix.EpollEvent) {
	for range len(e.ready) {
		if len(found) == limit {
			break
		}
		i := e.ready[0]
		e.ready, i.listed = e.ready[1:], false
		event := i.wanted
		if event.Events = i.events(); event.Events == 0 {
			continue
		}
		found = append(found, event)
		if i.wanted.Events&unix.EPOLLONESHOT != 0 {
			i.wanted.Events = 0
		} else if i.wanted.Events&unix.EPOLLET == 0 {
			e.ready, i.listed = append(e.ready, i), true
		}
	}
	return found
}

// pollsForGo reports whether the current call is the one in which Go's scheduler waits. That rounds
// the time until its next timer down to milliseconds, wakes too early, and waits for one more. A
// longer first wait has the same effect with one stop fewer.
func (t *thread) pollsForGo() bool {
	const batch = 128
	return t.process.monitor.exists && t.nr == unix.SYS_EPOLL_PWAIT && t.int(2) == batch
}

func (t *thread) epollWait() int64 {
	e, ok := t.object(0).(*epoll)
	if !ok && !t.isOpen(t.int(0)) {
		return failure(unix.EBADF)
	}
	if !ok || t.int(2) <= 0 {
		return failure(unix.EINVAL)
	}
	d := milliseconds(t.int(3))
	if t.nr == unix.SYS_EPOLL_PWAIT2 {
		d = t.timespec(t.args[3])
	}
	if d > time.Millisecond && t.pollsForGo() {
		d += time.Millisecond
	}
	if t.nr != unix.SYS_EPOLL_WAIT {
		t.useMask(t.args[4])
	}
	return t.awaitEvents(d, []*queue{&e.queue}, func() int {
		for _, i := range e.ready {
			t.process.expect(i.fd)
		}
		found := e.collect(t.int(2))
		t.Store(t.args[1], tracee.Bytes(found))
		return len(found)
	})
}

//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// An object is what a descriptor refers to, if the simulation must know of it.
type object interface {
	// events returns the events of poll(2) that the object has now.
	events() uint32
	// waiters returns the queue that is notified when they may have changed.
	waiters() *queue
}

// A queue holds the threads and epoll instances that wait for an object.
type queue struct {
	threads   []*thread
	interests []*interest
}

func (q *queue) waiters() *queue { return q }

// notify reports that some events may have occurred.
func (q *queue) notify(events uint32) {
	for _, t := range q.threads {
		t.wake()
	}
	for _, i := range q.interests {
		i.trigger(events)
	}
}

// alwaysReady is the part of an object for which nobody ever waits.
type alwaysReady struct{ queue }

func (*alwaysReady) events() uint32 { return unix.POLLIN | unix.POLLOUT }

// A file is an open object, which several descriptors may share.
type file struct {
	object
	refs        int
	nonblocking bool
	round       uint64 // in which it has last had offers
}

// release ends a reference to the file, and closes it with the last one.
func (f *file) release() {
	if f.refs--; f.refs > 0 {
		return
	}
	for _, i := range slices.Clone(f.waiters().interests) {
		if i.file == f {
			i.remove()
		}
	}
	if c, ok := f.object.(interface{ close() }); ok {
		c.close()
	}
}

type descriptor struct {
	*file
	closeOnExec bool
}

// objectOrNil returns the object of a descriptor, which may be the zero value.
func (d descriptor) objectOrNil() object {
	if d.file == nil {
		return nil
	}
	return d.object
}

// descriptors returns the process's descriptors that have an object, sorted.
func (p *Process) descriptors() []int { return slices.Sorted(maps.Keys(p.fds)) }

// install makes a descriptor refer to a file. Of the flags, only O_CLOEXEC matters.
func (p *Process) install(fd int, f *file, flags uint64) {
	f.refs++
	p.forget(fd)
	p.fds[fd] = descriptor{f, flags&unix.O_CLOEXEC != 0}
}

// forget notes that a descriptor is closed.
func (p *Process) forget(fd int) {
	if d, ok := p.fds[fd]; ok {
		delete(p.fds, fd)
		d.release()
	}
}

// file returns the file of the descriptor in an argument, or nil if the kernel serves it alone.
func (t *thread) file(arg int) *file {
	if o := t.operation; o != nil && o.file != nil && arg == 0 {
		return o.file
	}
	return t.process.fds[t.int(arg)].file
}

func (t *thread) object(arg int) object { return descriptor{file: t.file(arg)}.objectOrNil() }

// isOpen reports whether the thread has a descriptor.
func (t *thread) isOpen(fd int) bool {
	return t.process.fds[fd].file != nil || unix.Lstat(t.Proc(fmt.Sprint("fd/", fd)), new(unix.Stat_t)) == nil
}

// attach makes a new descriptor refer to an object, unless fd is an error. It returns fd.
func (t *thread) attach(fd int64, o object, flags uint64) int64 {
	if fd >= 0 {
		t.process.install(int(fd), &file{object: o, nonblocking: flags&unix.O_NONBLOCK != 0}, flags)
	}
	return fd
}

// placeholder opens a descriptor that stands for an object without a real counterpart.
func (t *thread) placeholder(flags uint64) int64 {
	return t.Inject(unix.SYS_EVENTFD2, 0, flags&(unix.O_CLOEXEC|unix.O_NONBLOCK))
}

func (t *thread) close() int64 {
	t.process.forget(t.int(0))
	return pass
}

func (t *thread) closeRange() int64 {
	p, first, last := t.process, uint32(t.args[0]), uint32(t.args[1])
	if t.args[2]&unix.CLOSE_RANGE_UNSHARE != 0 && len(p.threads) > 1 {
		return t.refuse("CLOSE_RANGE_UNSHARE", unix.EINVAL)
	}
	for _, fd := range p.descriptors() {
		switch {
		case uint32(fd) < first || uint32(fd) > last:
		case t.args[2]&unix.CLOSE_RANGE_CLOEXEC != 0:
			p.fds[fd] = descriptor{p.fds[fd].file, true}
		default:
			p.forget(fd)
		}
	}
	return pass
}

func (t *thread) dup() int64 {
	switch {
	case t.nr == unix.SYS_DUP3:
		return t.duplicate(t.args[2])
	case t.nr == unix.SYS_DUP && t.file(0) == nil: // neither descriptor has an object
		return pass
	}
	return t.duplicate(0)
}

func (t *thread) duplicate(flags uint64) int64 {
	f, fd := t.file(0), t.execute()
	switch {
	case fd < 0 || int(fd) == t.int(0):
	case f != nil:
		t.process.install(int(fd), f, flags)
	default:
		t.process.forget(int(fd))
	}
	return fd
}

func (t *thread) fcntl() int64 {
	a := t.args
	disk, onDisk := t.object(0).(*diskFile)
	if plain, ok := t.object(0).(*plainFile); ok && t.int(1) == unix.F_SETFL {
		plain.direct = a[2]&unix.O_DIRECT != 0
	}
	switch f, command := t.file(0), t.int(1); {
	case command == unix.F_SETLKW:
		return t.lock(a[0], unix.F_SETLK, a[2])
	case command == unix.F_OFD_SETLKW:
		return t.lock(a[0], unix.F_OFD_SETLK, a[2])
	case command == unix.F_SETLEASE || command == unix.F_NOTIFY: // the kernel would send signals by itself
		return t.refuse("leases and F_NOTIFY", unix.EINVAL)
	case command == unix.F_SETFL && a[2]&unix.O_ASYNC != 0:
		return t.refuse("O_ASYNC", unix.EINVAL)
	case command == unix.F_SETFL && (a[2]&unix.O_DIRECT != 0 || onDisk): // the real files are in memory
		if onDisk {
			disk.flags = disk.flags&^unix.O_DIRECT | a[2]&unix.O_DIRECT
		}
		return t.Inject(t.nr, a[0], a[1], a[2]&^unix.O_DIRECT)
	case f == nil:
	case command == unix.F_DUPFD:
		return t.duplicate(0)
	case command == unix.F_DUPFD_CLOEXEC:
		return t.duplicate(unix.O_CLOEXEC)
	case command == unix.F_SETFD:
		t.process.fds[t.int(0)] = descriptor{f, a[2]&unix.FD_CLOEXEC != 0}
	case command == unix.F_SETFL:
		f.nonblocking = a[2]&unix.O_NONBLOCK != 0
	case command == unix.F_GETPIPE_SZ:
		if p, ok := f.object.(interface{ capacity() int }); ok {
			return int64(p.capacity())
		}
	case command == unix.F_SETPIPE_SZ:
		size := t.execute()
		if p, ok := f.object.(interface{ resize(int) unix.Errno }); ok && size > 0 {
			return cmp.Or(failure(p.resize(int(size))), size)
		}
		return size
	}
	return pass
}

func (t *thread) flock() int64 {
	if t.args[1]&unix.LOCK_NB != 0 {
		return pass
	}
	return t.lock(t.args[0], t.args[1]|unix.LOCK_NB)
}

// lock repeats the current call with arguments with which it does not wait, until it has its lock.
func (t *thread) lock(args ...uint64) int64 {
	return t.repeat(never, t.nr, args...)
}

// repeat makes a call that does not wait until it no longer fails with EAGAIN, or until a deadline.
func (t *thread) repeat(deadline time.Duration, nr int, args ...uint64) int64 {
	const interval = time.Millisecond
	for {
		if result := t.Inject(nr, args...); result != failure(unix.EAGAIN) || t.world.now >= deadline {
			return result
		}
		if t.await(t.world.now+interval, func() bool { return false }) == unix.EINTR {
			return t.restart(tracee.RestartIfAllowed)
		}
	}
}

func (t *thread) ioctl() int64 {
	const setNonblocking, keepOnExec, closeOnExec = 0x5421, 0x5450, 0x5451
	switch f, request := t.file(0), uint32(t.args[1]); {
	case f == nil:
	case request == setNonblocking:
		f.nonblocking = load[int32](t, t.args[2]) != 0
	case request == keepOnExec || request == closeOnExec:
		t.process.fds[t.int(0)] = descriptor{f, request == closeOnExec}
	case request == unix.TIOCINQ:
		if s, ok := f.object.(*socket); ok && s.listening {
			return failure(unix.EINVAL)
		}
		if o, ok := f.object.(interface{ unread() int }); ok {
			store(t, t.args[2], int32(o.unread()))
			return 0
		}
	default:
		if y, ok := f.object.(interface{ ioctl(*thread) int64 }); ok {
			return y.ioctl(t)
		}
		return onSocket((*thread).socketIoctl)(t)
	}
	return pass
}

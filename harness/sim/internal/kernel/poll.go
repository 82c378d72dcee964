//go:build linux && amd64

package kernel

import (
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// pollPatience is how often in a row a thread may poll without waiting before it is slowed down.
const pollPatience = 50

// alwaysReported are the events that nobody has to ask for.
const alwaysReported = unix.POLLERR | unix.POLLHUP

// withSynonyms adds POLLRDNORM to POLLIN, and POLLWRNORM to POLLOUT.
func withSynonyms(events uint32) uint32 {
	return events | events&unix.POLLIN*unix.EPOLLRDNORM | events&unix.POLLOUT/unix.POLLOUT*unix.EPOLLWRNORM
}

// eventsOf returns the events of a descriptor. A real file is always ready.
func (t *thread) eventsOf(fd int) uint32 {
	switch f := t.process.fds[fd].file; {
	case f != nil:
		return f.events()
	case t.isOpen(fd):
		return unix.POLLIN | unix.POLLOUT
	}
	return unix.POLLNVAL
}

// awaitEvents waits for at most d until count returns more than 0, and returns its last result, or
// that of an interrupted call.
func (t *thread) awaitEvents(d time.Duration, queues []*queue, count func() int) int64 {
	n := 0
	switch errno := t.await(t.deadline(d), func() bool { n = count(); return n > 0 }, queues...); {
	case errno == unix.EINTR:
		return t.restart(failure(errno))
	case errno != 0 && d == 0:
		t.poll(pollPatience)
	}
	return int64(n)
}

func (t *thread) queuesOf(fds []unix.PollFd) (queues []*queue) {
	for _, p := range fds {
		if f := t.process.fds[int(p.Fd)].file; f != nil {
			queues = append(queues, f.waiters())
		}
	}
	return queues
}

// check fills in the events that descriptors have now, and counts the descriptors with any.
func (t *thread) check(fds []unix.PollFd) (n int) {
	for i := range fds {
		p := &fds[i]
		if p.Revents = 0; p.Fd < 0 {
			continue
		}
		if p.Revents = int16(withSynonyms(t.eventsOf(int(p.Fd)))) & (p.Events | alwaysReported | unix.POLLNVAL); p.Revents != 0 {
			n++
		}
	}
	return n
}

// checkSets is like check for select, to which a hangup makes a descriptor only readable.
func (t *thread) checkSets(fds []unix.PollFd) int {
	n := t.check(fds)
	for i, p := range fds {
		if p.Events == unix.POLLOUT && p.Revents == unix.POLLHUP {
			fds[i].Revents, n = 0, n-1
		}
	}
	return n
}

func milliseconds(n int) time.Duration { return time.Duration(n) * time.Millisecond }

// maxPolled limits the descriptors of one call. No process has as many.
const maxPolled = 1 << 16

func (t *thread) pollCall() int64 {
	a, d := t.args, milliseconds(t.int(2))
	if t.nr == unix.SYS_PPOLL {
		d = t.timespec(a[2])
		t.useMask(a[3])
	}
	fds := tracee.ReadAll[unix.PollFd](t.Thread, a[0], int(min(a[1], maxPolled)))
	result := t.awaitEvents(d, t.queuesOf(fds), func() int { return t.check(fds) })
	if !t.dead {
		t.Store(a[0], tracee.Bytes(fds))
	}
	return result
}

func (t *thread) selectCall() int64 {
	a, d, began := t.args, t.timespec(t.args[4]), t.world.now
	if t.nr == unix.SYS_PSELECT6 {
		t.useMask(load[uint64](t, a[5]))
	} else if a[4] != 0 {
		d = durationOfTimeval(load[unix.Timeval](t, a[4]))
	}
	if t.int(0) < 0 || a[4] != 0 && load[int64](t, a[4]) < 0 {
		return failure(unix.EINVAL)
	}
	// Each descriptor in each of the sets for reading and writing gets an entry.
	limit := min(t.int(0), maxPolled)
	var fds []unix.PollFd
	var sets [3][]uint64
	for i, events := range []int16{unix.POLLIN, unix.POLLOUT, 0} {
		sets[i] = make([]uint64, (limit+63)/64)
		wanted := tracee.ReadAll[uint64](t.Thread, a[1+i], len(sets[i]))
		for fd := range limit {
			switch {
			case wanted[fd/64]>>(fd%64)&1 == 0:
			case !t.isOpen(fd):
				return failure(unix.EBADF)
			case events != 0:
				fds = append(fds, unix.PollFd{Fd: int32(fd), Events: events})
			}
		}
	}
	result := t.awaitEvents(d, t.queuesOf(fds), func() int { return t.checkSets(fds) })
	if result < 0 {
		return result
	}
	for _, p := range fds {
		if p.Revents != 0 {
			sets[p.Events/unix.POLLOUT][p.Fd/64] |= 1 << (p.Fd % 64)
		}
	}
	for i, set := range sets {
		t.Store(a[1+i], tracee.Bytes(set))
	}
	if left := max(0, d-(t.world.now-began)); t.nr == unix.SYS_PSELECT6 {
		store(t, a[4], timespecOf(left))
	} else {
		store(t, a[4], timevalOf(left))
	}
	return result
}

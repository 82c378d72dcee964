//go:build linux && amd64

package kernel

import (
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A futexKey is an address in a process, or an offset in shared memory.
type futexKey struct {
	process *Process
	device  uint64
	inode   uint64
	offset  uint64
}

// The operations and flags of futex(2).
const (
	futexWait, futexWake, futexRequeue, futexCompareRequeue = 0, 1, 3, 4
	futexWakeOp, futexWaitBitset, futexWakeBitset           = 5, 9, 10
	futexLock, futexUnlock, futexTryLock, futexLock2        = 6, 7, 8, 13
	futexPrivate, futexRealtime                             = 128, 256

	anyWaiter = ^uint32(0)
)

// The parts of a robust or priority-inheriting futex.
const (
	futexWaiters   = 1 << 31
	futexOwnerDied = 1 << 30
	futexOwner     = futexOwnerDied - 1
)

func (t *thread) futexKey(addr uint64) futexKey {
	p := t.process
	if t.args[1]&futexPrivate == 0 {
		if p.shared == nil {
			p.shared = slices.DeleteFunc(t.Mappings(), func(m tracee.Mapping) bool { return m.Mode[3] != 's' })
		}
		for _, m := range p.shared {
			switch {
			case addr < m.Start || m.End <= addr:
			case m.IsSegment(): // its real ID does not survive a snapshot
				id := t.machine.number<<32 + slices.Index(t.machine.ipc.Segments, int(m.Inode))
				return futexKey{inode: uint64(id), offset: m.Offset + addr - m.Start}
			default:
				return futexKey{device: m.Device, inode: m.Inode, offset: m.Offset + addr - m.Start}
			}
		}
	}
	return futexKey{process: p, offset: addr}
}

func (t *thread) futexCall() int64 {
	a, w := t.args, t.world
	key, value := t.futexKey(a[0]), uint32(a[2])
	switch op := t.int(1) &^ (futexPrivate | futexRealtime); op {
	case futexWait, futexWaitBitset:
		return t.awaitFutex(key, op == futexWaitBitset)
	case futexWake:
		return w.wakeFutex(key, max(1, t.int(2)), anyWaiter)
	case futexWakeBitset:
		return w.wakeFutex(key, max(1, t.int(2)), uint32(a[5]))
	case futexRequeue, futexCompareRequeue:
		if op == futexCompareRequeue && load[uint32](t, a[0]) != uint32(a[5]) {
			return failure(unix.EAGAIN)
		}
		return w.wakeFutex(key, int(value)+int(uint32(a[3])), anyWaiter) // waiters must allow for early wakeups
	case futexWakeOp:
		t.execute() // for the operation on the second word
		return w.wakeFutex(key, t.int(2), anyWaiter) + w.wakeFutex(t.futexKey(a[4]), t.int(3), anyWaiter)
	case futexLock, futexLock2, futexTryLock:
		return t.lockFutex(key, op)
	case futexUnlock:
		return t.unlockFutex(key)
	default:
		return t.refuse(fmt.Sprint("futex operation ", op), unix.ENOSYS)
	}
}

func (t *thread) awaitFutex(key futexKey, bitset bool) int64 {
	a := t.args
	if load[uint32](t, a[0]) != uint32(a[2]) {
		return failure(unix.EAGAIN)
	}
	d, valid := t.checkedTime(a[3])
	if !valid || bitset && uint32(a[5]) == 0 {
		return failure(unix.EINVAL)
	}
	clock := relative
	if t.wakeMask = anyWaiter; bitset {
		clock, t.wakeMask = t.futexClock(), uint32(a[5])
	} else if d > 0 && t.machine.caught > 0 && t.process.monitor.exists {
		// To stop the world, the Go runtime would look for a blocked thread every 100 µs.
		d = max(d, longestNap)
	}
	switch began, errno := t.world.now, t.queueOnFutex(key, uint32(a[2]), clock, d); {
	case errno == unix.EINTR && d < 0:
		return t.restart(tracee.RestartIfAllowed)
	case errno == unix.EINTR:
		return t.restart(failure(errno))
	case errno == unix.ETIMEDOUT && t.world.now-began < callTime:
		t.poll(0)
		fallthrough
	default:
		return failure(errno)
	}
}

// futexClock returns the clock of the current call's deadline.
func (t *thread) futexClock() int {
	if op := t.int(1) &^ futexPrivate; op&futexRealtime != 0 || op == futexLock {
		return unix.CLOCK_REALTIME
	}
	return unix.CLOCK_MONOTONIC
}

// queueOnFutex waits until the thread is woken, or until a clock shows a time. value is what the
// futex holds now.
func (t *thread) queueOnFutex(key futexKey, value uint32, clock int, when time.Duration) unix.Errno {
	t.futex, t.futexValue, t.world.futexes[key] = &key, value, append(t.world.futexes[key], t)
	defer t.leaveFutex()
	return t.awaitClock(clock, when, func() bool { return t.futex == nil })
}

// lockFutex locks a priority-inheriting futex. All threads have the same priority.
func (t *thread) lockFutex(key futexKey, op int) int64 {
	at, own := t.args[0], uint32(t.ID)
	for t.wakeMask = anyWaiter; ; {
		value := load[uint32](t, at)
		switch owner := value & futexOwner; {
		case owner == 0:
			store(t, at, own|value&^futexOwner)
			return 0
		case owner == own:
			return failure(unix.EDEADLK)
		case op == futexTryLock:
			return failure(unix.EAGAIN)
		case t.machine.thread(int(owner)) == nil:
			return failure(unix.ESRCH)
		}
		store(t, at, value|futexWaiters)
		switch errno := t.queueOnFutex(key, value|futexWaiters, t.futexClock(), t.timespec(t.args[3])); {
		case errno == unix.EINTR:
			return t.restart(tracee.RestartAlways)
		case errno != 0:
			return failure(errno)
		case load[uint32](t, at)&futexOwner == own:
			return 0
		}
	}
}

// unlockFutex hands a priority-inheriting futex to the thread that has waited longest.
func (t *thread) unlockFutex(key futexKey) int64 {
	if load[uint32](t, t.args[0])&futexOwner != uint32(t.ID) {
		return failure(unix.EPERM)
	}
	var value uint32
	if waiters := t.world.futexes[key]; len(waiters) > 0 {
		value = uint32(waiters[0].ID) | futexWaiters
	}
	store(t, t.args[0], value)
	t.world.wakeFutex(key, 1, anyWaiter)
	return 0
}

// abandonFutexes wakes the threads that wait for a futex which a dead thread has locked. If it is a
// robust one, the real kernel has marked it. Otherwise they wait again.
func (t *thread) abandonFutexes() {
	for _, p := range t.machine.processes {
		for _, waiter := range p.threads {
			if waiter.futex != nil && waiter.futexValue&^futexOwnerDied == uint32(t.ID)|futexWaiters {
				waiter.leaveFutex()
				waiter.wake()
			}
		}
	}
}

// wakeFutex wakes up to n threads, those first that have waited longest.
func (w *World) wakeFutex(key futexKey, n int, mask uint32) (woken int64) {
	for _, t := range slices.Clone(w.futexes[key]) {
		if woken < int64(n) && t.wakeMask&mask != 0 {
			t.leaveFutex()
			t.wake()
			woken++
		}
	}
	return woken
}

func (t *thread) leaveFutex() {
	if t.futex == nil {
		return
	}
	all, key := t.world.futexes, *t.futex
	if all[key], t.futex = remove(all[key], t), nil; len(all[key]) == 0 {
		delete(all, key)
	}
}

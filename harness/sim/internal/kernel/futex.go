//go:build linux && amd64

package kernel

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A futexKey is an address in a process, or an offset in shared memory.
type futexKey struct {
	process *Process
	device  string
	inode   uint64
	offset  uint64
}

// The operations and flags of futex(2).
const (
	futexWait, futexWake, futexRequeue, futexCompareRequeue = 0, 1, 3, 4
	futexWakeOp, futexWaitBitset, futexWakeBitset           = 5, 9, 10
	futexPrivate, futexRealtime                             = 128, 256

	anyWaiter = ^uint32(0)
)

func (t *thread) futexKey(addr uint64) futexKey {
	p := t.process
	if t.args[1]&futexPrivate == 0 {
		if p.shared == nil {
			p.shared = slices.DeleteFunc(t.Mappings(), func(m tracee.Mapping) bool { return m.Mode[3] != 's' })
		}
		for _, m := range p.shared {
			if m.Start <= addr && addr < m.End {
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
	default:
		return t.refuse(fmt.Sprint("futex operation ", op), unix.ENOSYS)
	}
}

func (t *thread) awaitFutex(key futexKey, bitset bool) int64 {
	a := t.args
	if load[uint32](t, a[0]) != uint32(a[2]) {
		return failure(unix.EAGAIN)
	}
	d := t.timespec(a[3])
	if t.wakeMask = anyWaiter; bitset {
		id := unix.CLOCK_MONOTONIC
		if a[1]&futexRealtime != 0 {
			id = unix.CLOCK_REALTIME
		}
		d, t.wakeMask = t.until(id, d), uint32(a[5])
	}
	t.futex, t.world.futexes[key] = &key, append(t.world.futexes[key], t)
	defer t.leaveFutex()
	switch errno := t.await(t.deadline(d), func() bool { return t.futex == nil }); {
	case errno == unix.EINTR && d < 0:
		return t.restart(tracee.RestartIfAllowed)
	case errno == unix.EINTR:
		return t.restart(failure(errno))
	case errno == unix.ETIMEDOUT && d == 0:
		t.leaveFutex()
		t.poll(0)
		fallthrough
	default:
		return failure(errno)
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

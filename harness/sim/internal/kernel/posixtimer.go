//go:build linux && amd64

package kernel

import (
	"math"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/internal/base/lists"
)

// fromTimer is the code of a POSIX timer's signal. Such a signal has the timer's ID in place of a
// process's, and the overruns in place of a user's.
const fromTimer = -2

// A signalEvent is the beginning of a struct sigevent.
type signalEvent struct {
	Value                  uint64
	Signal, Notify, Thread int32
}

// The values of signalEvent.Notify.
const (
	notifyProcess = 0
	notifyNobody  = 1
	notifyThread  = 4
)

// A posixTimer sends a signal when it expires; see timer_create(2).
type posixTimer struct {
	countdown
	signalEvent
	id      int32
	process *Process
	unspent unix.ItimerSpec // the setting of a timer of processor time

	// How often it has expired while its latest signal was pending, and while the one before was.
	missed, missedBefore int32
}

// processTimers holds the POSIX timers of a process.
type processTimers struct {
	all    []*posixTimer
	nextID int32
}

// find returns the timer with an ID, or nil.
func (p *processTimers) find(id int32) *posixTimer {
	return lists.First(p.all, func(t *posixTimer) bool { return t.id == id })
}

func (p *processTimers) deleteAll() {
	for _, timer := range p.all {
		timer.close()
	}
	p.all = nil
}

func (t *thread) timerCreate() int64 {
	p := t.process
	e := signalEvent{Value: uint64(p.timers.nextID), Signal: int32(unix.SIGALRM)}
	if t.args[1] != 0 {
		e = load[signalEvent](t, t.args[1])
	}
	timer := &posixTimer{signalEvent: e, id: p.timers.nextID, process: p}
	switch sig := unix.Signal(e.Signal); {
	case !isClock(t.int(0)):
		return failure(unix.EINVAL)
	case e.Notify == notifyNobody:
	case e.Notify != notifyProcess && e.Notify != notifyThread, sig < 1 || sig > lastSignal, timer.target() == nil:
		return failure(unix.EINVAL)
	case sig == unix.SIGKILL || sig == unix.SIGSTOP:
		return t.refuse("a timer with "+unix.SignalName(sig), unix.EINVAL)
	}
	timer.countdown = countdown{machine: t.machine, clock: t.int(0), expired: timer.signal}
	p.timers.all, p.timers.nextID = append(p.timers.all, timer), timer.id+1
	store(t, t.args[2], timer.id)
	return 0
}

// onTimer returns a handler for a call whose first argument is the ID of a timer.
func onTimer(handle func(*thread, *posixTimer) int64) func(*thread) int64 {
	return func(t *thread) int64 {
		if timer := t.process.timers.find(int32(t.args[0])); timer != nil {
			return handle(t, timer)
		}
		return failure(unix.EINVAL)
	}
}

func (t *thread) timerSettime(timer *posixTimer) int64 {
	if t.badTimer(t.args[2]) {
		return failure(unix.EINVAL)
	}
	if isProcessorClock(timer.clock) {
		v := load[unix.ItimerSpec](t, t.args[2])
		store(t, t.args[3], timer.unspent)
		timer.unspent = v
		return 0
	}
	timer.missed, timer.missedBefore = 0, 0
	return t.settime(&timer.countdown)
}

func (t *thread) timerGettime(timer *posixTimer) int64 {
	if isProcessorClock(timer.clock) {
		store(t, t.args[1], timer.unspent)
	} else {
		store(t, t.args[1], timer.left())
	}
	return 0
}

func (t *thread) timerGetoverrun(timer *posixTimer) int64 {
	if timer.pending() {
		return int64(timer.missedBefore)
	}
	return int64(timer.missed)
}

func (t *thread) timerDelete(timer *posixTimer) int64 {
	timer.close()
	t.process.timers.all = remove(t.process.timers.all, timer)
	return 0
}

// target returns a thread that may take the timer's signal, or nil.
func (timer *posixTimer) target() *thread {
	for _, t := range timer.process.threads {
		if timer.Notify == notifyProcess || timer.Notify == notifyThread && t.ID == int(timer.Thread) {
			return t
		}
	}
	return nil
}

// pending reports whether the timer's latest signal has yet to be taken.
func (timer *posixTimer) pending() bool {
	t := timer.target()
	return t != nil && slices.ContainsFunc(t.PendingInfo(), func(i tracee.SignalInfo) bool { return i.Code == fromTimer && i.PID == timer.id })
}

// signal sends the timer's signal, or counts an overrun.
func (timer *posixTimer) signal() {
	t, p := timer.target(), timer.process
	if t == nil {
		return
	}
	if timer.pending() {
		timer.missed = min(timer.missed, math.MaxInt32-1) + 1
		return
	}
	timer.missed, timer.missedBefore = 0, timer.missed
	info := struct {
		signal, _, code, _, id, _ int32
		value                     uint64
		_                         [96]byte
	}{signal: timer.Signal, code: fromTimer, id: timer.id, value: timer.Value}
	if timer.Notify == notifyThread {
		_, _, _ = unix.RawSyscall6(unix.SYS_RT_TGSIGQUEUEINFO, uintptr(p.id), uintptr(t.ID), uintptr(info.signal), uintptr(unsafe.Pointer(&info)), 0, 0)
		t.noteSignal()
	} else {
		_, _, _ = unix.RawSyscall(unix.SYS_RT_SIGQUEUEINFO, uintptr(p.id), uintptr(info.signal), uintptr(unsafe.Pointer(&info)))
		p.noteSignal()
	}
}

//go:build linux && amd64

package kernel

import (
	"time"

	"golang.org/x/sys/unix"
)

type timerFile struct {
	counter
	machine  *Machine
	clock    int
	next     *timer
	wallTime time.Duration // at which it expires first, if that is a time of the wall clock
	interval time.Duration
}

func (t *thread) timerfdCreate() int64 {
	return t.attach(t.execute(), &timerFile{machine: t.machine, clock: t.int(0)}, t.args[1])
}

func (t *thread) timerfdSettime() int64 {
	const valueAt = 16 // in an itimerspec
	f, ok := t.object(0).(*timerFile)
	switch {
	case !ok:
		return pass
	case t.badTime(t.args[2]) || t.badTime(t.args[2]+valueAt):
		return failure(unix.EINVAL)
	case t.args[1]&unix.TFD_TIMER_CANCEL_ON_SET != 0:
		return t.refuse("TFD_TIMER_CANCEL_ON_SET", unix.EINVAL)
	}
	v := load[unix.ItimerSpec](t, t.args[2])
	store(t, t.args[3], f.left())
	f.close()
	f.count, f.interval = 0, durationOf(v.Interval)
	switch d := durationOf(v.Value); {
	case d == 0:
	case t.args[1]&unix.TFD_TIMER_ABSTIME == 0:
		f.set(d, f.expire)
	case isWallClock(f.clock):
		f.wallTime = d
		f.followWallClock()
	default:
		f.set(t.until(f.clock, d), f.expire)
	}
	return 0
}

func (t *thread) timerfdGettime() int64 {
	f, ok := t.object(0).(*timerFile)
	if !ok {
		return pass
	}
	store(t, t.args[1], f.left())
	return 0
}

// left returns the timer's interval, and the time until it expires next.
func (f *timerFile) left() unix.ItimerSpec {
	v := unix.ItimerSpec{Interval: timespecOf(f.interval)}
	if _, wall := f.machine.clocks(); f.wallTime != 0 {
		v.Value = timespecOf(max(f.wallTime-wall, 1))
	} else if f.next != nil {
		v.Value = timespecOf(max(f.next.at-f.machine.world.now, 1))
	}
	return v
}

// set replaces what happens next.
func (f *timerFile) set(after time.Duration, do func()) {
	w := f.machine.world
	w.cancel(f.next)
	f.next = w.at(w.now+f.machine.Clock.Span(w.now, min(after, never/2)), do)
}

// followWallClock lets the timer expire if its time has come, and otherwise looks again later.
func (f *timerFile) followWallClock() {
	if step := f.machine.wallStep(f.wallTime); step > 0 {
		f.set(step, f.followWallClock)
	} else {
		f.expire()
	}
}

func (f *timerFile) expire() {
	if f.close(); f.interval > 0 {
		f.set(max(f.interval, timerSlack), f.expire)
	}
	f.add(1)
}

func (f *timerFile) close() {
	f.machine.world.cancel(f.next)
	f.next, f.wallTime = nil, 0
}

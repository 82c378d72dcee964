//go:build linux && amd64

package kernel

import (
	"time"

	"golang.org/x/sys/unix"
)

// A countdown is what a timerfd and a POSIX timer have in common.
type countdown struct {
	machine  *Machine
	clock    int
	expired  func()
	next     *timer
	wallTime time.Duration // at which it expires first, if that is a time of the wall clock
	interval time.Duration
}

// badTimer reports whether an address has an invalid itimerspec.
func (t *thread) badTimer(addr uint64) bool {
	const valueAt = 16
	return addr == 0 || t.badTime(addr) || t.badTime(addr+valueAt)
}

// settime serves timerfd_settime and timer_settime, whose arguments must be valid.
func (t *thread) settime(c *countdown) int64 {
	v := load[unix.ItimerSpec](t, t.args[2])
	store(t, t.args[3], c.left())
	c.close()
	c.interval = durationOf(v.Interval)
	switch d := durationOf(v.Value); {
	case d == 0:
	case t.args[1]&unix.TIMER_ABSTIME == 0:
		c.set(d, c.expire)
	case isWallClock(c.clock):
		c.wallTime = d
		c.followWallClock()
	default:
		c.set(t.until(c.clock, d), c.expire)
	}
	return 0
}

// left returns the interval, and the time until the countdown expires next.
func (c *countdown) left() unix.ItimerSpec {
	v := unix.ItimerSpec{Interval: timespecOf(c.interval)}
	if _, wall := c.machine.clocks(); c.wallTime != 0 {
		v.Value = timespecOf(max(c.wallTime-wall, 1))
	} else if c.next != nil {
		v.Value = timespecOf(max(c.next.at-c.machine.world.now, 1))
	}
	return v
}

// set replaces what happens next.
func (c *countdown) set(after time.Duration, do func()) {
	w := c.machine.world
	w.cancel(c.next)
	c.next = w.at(w.now+c.machine.Clock.Span(w.now, min(after, never/2)), do)
}

// followWallClock lets the countdown expire if its time of the wall clock has come, and otherwise
// looks again later.
func (c *countdown) followWallClock() {
	if c.wallTime == 0 {
		return
	}
	if step := c.machine.wallStep(c.wallTime); step > 0 {
		c.set(step, c.followWallClock)
	} else {
		c.expire()
	}
}

func (c *countdown) expire() {
	if c.close(); c.interval > 0 {
		c.set(max(c.interval, timerSlack), c.expire)
	}
	c.expired()
}

func (c *countdown) close() {
	c.machine.world.cancel(c.next)
	c.next, c.wallTime = nil, 0
}

//go:build linux && amd64

package kernel

import (
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"golang.org/x/sys/unix"
)

// output is the standard output and standard error of a program that the harness has started.
type output struct {
	alwaysReady
	world *World
	to    io.Writer
}

func (*output) room() (int, unix.Errno) { return unlimited, 0 }

func (o *output) write(m message) unix.Errno {
	if _, err := o.to.Write(m.data); err != nil {
		o.world.Fail(fmt.Errorf("save the output of a program: %w", err))
	}
	return 0
}

func (*output) reopen() {}

// randomDevice is /dev/random or /dev/urandom.
type randomDevice struct {
	alwaysReady
	machine *Machine
}

func (r *randomDevice) read(limit int, _ bool) (message, unix.Errno) {
	const most = 32 << 20
	return message{data: r.machine.randomBytes(uint64(min(limit, most)))}, 0
}

// A counter is what an eventfd and a timerfd have in common.
type counter struct {
	queue
	count     uint64
	semaphore bool
}

func (c *counter) events() uint32 { return uint32(min(c.count, unix.POLLIN)) }

func (c *counter) add(n uint64) {
	c.count += n
	c.notify(unix.POLLIN)
}

func (c *counter) read(limit int, _ bool) (message, unix.Errno) {
	n := c.count
	switch {
	case limit < 8:
		return message{}, unix.EINVAL
	case n == 0:
		return message{}, unix.EAGAIN
	case c.semaphore:
		n = 1
	}
	c.count -= n
	return message{data: binary.LittleEndian.AppendUint64(nil, n)}, 0
}

type eventFile struct{ counter }

func (t *thread) eventfd() int64 {
	flags := t.args[1]
	if t.nr == unix.SYS_EVENTFD {
		flags = 0
	}
	return t.attach(t.execute(), &eventFile{counter{count: uint64(uint32(t.args[0])), semaphore: flags&unix.EFD_SEMAPHORE != 0}}, flags)
}

func (e *eventFile) events() uint32 { return e.counter.events() | unix.POLLOUT }

func (*eventFile) room() (int, unix.Errno) { return unlimited, 0 }

func (e *eventFile) write(m message) unix.Errno {
	if len(m.data) < 8 {
		return unix.EINVAL
	}
	e.add(binary.LittleEndian.Uint64(m.data))
	return 0
}

type timerFile struct {
	counter
	machine  *Machine
	clock    int
	next     *timer
	interval time.Duration
}

func (t *thread) timerfdCreate() int64 {
	return t.attach(t.placeholder(t.args[1]), &timerFile{machine: t.machine, clock: t.int(0)}, t.args[1])
}

func (t *thread) timerfdSettime() int64 {
	f, ok := t.object(0).(*timerFile)
	if !ok {
		return failure(unix.EINVAL)
	}
	v, old := load[unix.ItimerSpec](t, t.args[2]), unix.ItimerSpec{Interval: timespecOf(f.interval)}
	if f.next != nil {
		old.Value = timespecOf(max(f.next.at-t.world.now, 1))
	}
	store(t, t.args[3], old)
	f.close()
	f.count, f.interval = 0, durationOf(v.Interval)
	if d := durationOf(v.Value); d > 0 && t.args[1]&unix.TFD_TIMER_ABSTIME != 0 {
		f.set(t.until(f.clock, d))
	} else if d > 0 {
		f.set(d)
	}
	return 0
}

func (f *timerFile) set(d time.Duration) {
	w := f.machine.world
	f.next = w.at(w.now+f.machine.Clock.Span(w.now, min(d, never/2)), func() {
		if f.next = nil; f.interval > 0 {
			f.set(max(f.interval, timerSlack))
		}
		f.add(1)
	})
}

func (f *timerFile) close() {
	f.machine.world.cancel(f.next)
	f.next = nil
}

//go:build linux && amd64

package kernel

import (
	"encoding/binary"
	"fmt"
	"io"
	"math"

	"golang.org/x/sys/unix"
)

// output is the standard output and standard error of a program that the harness has started.
type output struct {
	alwaysReady
	world *World
	to    io.Writer
}

func (*output) room(int) (int, unix.Errno) { return unlimited, 0 }

func (o *output) write(m message) unix.Errno {
	o.world.noteOutput(m.data)
	o.world.passLines(m.data)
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

func (e *eventFile) events() uint32 {
	if e.count >= math.MaxUint64-1 {
		return unix.POLLIN
	}
	return e.counter.events() | unix.POLLOUT
}

func (*eventFile) room(int) (int, unix.Errno) { return unlimited, 0 }

func (e *eventFile) write(m message) unix.Errno {
	if len(m.data) < 8 || binary.LittleEndian.Uint64(m.data) == math.MaxUint64 {
		return unix.EINVAL
	}
	n := binary.LittleEndian.Uint64(m.data)
	if n >= math.MaxUint64-e.count {
		return unix.EAGAIN
	}
	e.add(n)
	return 0
}

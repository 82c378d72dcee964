//go:build linux && amd64

package kernel

import (
	"cmp"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// pipeSize is how much a pipe holds by default.
const pipeSize = 64 << 10

// A pipe has the data between the two sorts of end.
type pipe struct {
	queue
	buffer
	readers, writers int
	resized          int // by F_SETPIPE_SZ; 0 if it is not

	// Only for a named pipe:
	readOpens, writeOpens int  // so far
	unused                bool // it has had no writer since all its ends were closed
}

func (p *pipe) capacity() int { return cmp.Or(p.resized, pipeSize) }

func (p *pipe) resize(capacity int) {
	p.resized = capacity
	p.notify(unix.POLLOUT)
}

type (
	readEnd  struct{ *pipe }
	writeEnd struct{ *pipe }
)

func (t *thread) pipe() int64 {
	flags := t.args[1]
	if t.nr == unix.SYS_PIPE {
		flags = 0
	}
	if flags&unix.O_DIRECT != 0 {
		return t.refuse("a pipe in packet mode", unix.EINVAL)
	}
	result := t.execute()
	if result == 0 {
		p, fds := &pipe{readers: 1, writers: 1}, tracee.ReadAll[int32](t.Thread, t.args[0], 2)
		t.attach(int64(fds[0]), readEnd{p}, flags)
		t.attach(int64(fds[1]), writeEnd{p}, flags)
	}
	return result
}

func (p readEnd) events() (events uint32) {
	if p.size > 0 {
		events = unix.POLLIN
	}
	if p.writers == 0 && !p.unused {
		events |= unix.POLLHUP
	}
	return events
}

func (p readEnd) read(limit int, _ bool) (message, unix.Errno) {
	if p.size == 0 && p.writers > 0 && limit > 0 {
		return message{}, unix.EAGAIN
	}
	if p.size >= p.capacity() {
		defer p.notify(unix.POLLOUT)
	}
	return p.stream(limit, false), 0
}

func (p readEnd) reopen() { p.readers, p.readOpens = p.readers+1, p.readOpens+1 }

func (p readEnd) close() {
	if p.readers--; p.readers == 0 {
		p.notify(unix.POLLERR)
	}
}

func (p writeEnd) events() uint32 {
	switch {
	case p.readers == 0:
		return unix.POLLOUT | unix.POLLERR
	case p.size < p.capacity():
		return unix.POLLOUT
	}
	return 0
}

func (p writeEnd) room() (int, unix.Errno) {
	const atomic = 4096 // a write of this size is never split
	switch {
	case p.readers == 0:
		return 0, unix.EPIPE
	case p.size >= p.capacity():
		return 0, unix.EAGAIN
	}
	return max(p.capacity()-p.size, atomic), 0
}

func (p writeEnd) write(m message) unix.Errno {
	if len(m.data) > 0 {
		p.push(m)
		p.notify(unix.POLLIN)
	}
	return 0
}

func (p writeEnd) reopen() { p.writers, p.writeOpens = p.writers+1, p.writeOpens+1 }

func (p writeEnd) close() {
	if p.writers--; p.writers == 0 {
		p.notify(unix.POLLHUP)
	}
}

//go:build linux && amd64

package kernel

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/internal/base/lists"
)

// pipeSize is how much a pipe holds by default.
const pipeSize = 64 << 10

// atomicWrite is PIPE_BUF: a write of at most this size is never split.
const atomicWrite = pageSize

// A pipe has the data between the two sorts of end. As on Linux, it holds a number of pages, which
// need not be full. Each message is what remains to be read of one page.
type pipe struct {
	queue
	buffer
	readers, writers int
	spare            int // bytes at the end of the last page
	resized          int // by F_SETPIPE_SZ; 0 if it is not

	// Only for a named pipe:
	readOpens, writeOpens int  // so far
	unused                bool // it has had no writer since all its ends were closed
}

func (p *pipe) capacity() int { return cmp.Or(p.resized, pipeSize) }

// freePages returns how many more pages the pipe can take.
func (p *pipe) freePages() int { return p.capacity()/pageSize - len(p.messages) }

// resize serves F_SETPIPE_SZ, for a capacity that the kernel has accepted and rounded.
func (p *pipe) resize(capacity int) unix.Errno {
	if capacity/pageSize < len(p.messages) {
		return unix.EBUSY
	}
	p.resized = capacity
	p.notify(unix.POLLOUT)
	return 0
}

// merged returns how many bytes of a write go into the last page: all that exceed whole pages, or
// none.
func (p *pipe) merged(size int) int {
	if rest := size % pageSize; len(p.messages) > 0 && rest <= p.spare {
		return rest
	}
	return 0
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
	wasFull := p.freePages() <= 0
	m := p.stream(limit, false)
	if wasFull && p.freePages() > 0 {
		p.notify(unix.POLLOUT)
	}
	return m, 0
}

// putBack returns data that has been read to the front of the pipe.
func (p readEnd) putBack(data []byte) {
	if len(data) == 0 {
		return
	}
	if len(p.messages) == 0 {
		p.spare = 0
	}
	pages := lists.Map(slices.Collect(slices.Chunk(data, pageSize)), func(page []byte) message { return message{data: page} })
	p.messages, p.size = append(pages, p.messages...), p.size+len(data)
	p.notify(unix.POLLIN)
}

func (p readEnd) reopen() { p.readers, p.readOpens = p.readers+1, p.readOpens+1 }

func (p readEnd) close() {
	if p.readers--; p.readers == 0 {
		p.notify(unix.POLLERR)
	}
}

func (p writeEnd) events() (events uint32) {
	if p.freePages() > 0 {
		events = unix.POLLOUT
	}
	if p.readers == 0 {
		events |= unix.POLLERR
	}
	return events
}

func (p writeEnd) room(size int) (int, unix.Errno) {
	room := p.merged(size) + max(0, p.freePages())*pageSize
	switch {
	case size == 0:
		return 0, 0
	case p.readers == 0:
		return 0, unix.EPIPE
	case room == 0:
		return 0, unix.EAGAIN
	}
	return room, 0
}

func (p writeEnd) write(m message) unix.Errno {
	n := p.merged(len(m.data))
	if n > 0 {
		last := &p.messages[len(p.messages)-1]
		last.data, p.size, p.spare = append(last.data, m.data[:n]...), p.size+n, p.spare-n
	}
	for page := range slices.Chunk(m.data[n:], pageSize) {
		p.push(message{data: page})
		p.spare = pageSize - len(page)
	}
	if len(m.data) > 0 {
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

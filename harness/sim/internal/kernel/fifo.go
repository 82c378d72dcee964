//go:build linux && amd64

package kernel

import (
	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A named pipe has a real file, which nobody opens. Its descriptors are those of other pipes.

// mknod serves mknod and mknodat. Like the file of a socket, a named pipe bypasses a lossy disk.
func (t *thread) mknod() int64 {
	a := t.asAt(t.nr == unix.SYS_MKNODAT, 0)
	if a[2]&unix.S_IFMT != unix.S_IFIFO {
		return t.refuse(callName(t.nr), unix.EPERM)
	}
	result := t.renamed(pass, a[:2]...)
	if id, ok := t.machine.identify(t.locate(int(int32(a[0])), t.LoadString(a[1]), false)); ok && result == 0 {
		t.machine.fifos[id] = new(pipe)
	}
	return result
}

// namedPipe returns the pipe that a call would open, or nil.
func (t *thread) namedPipe(o opening, name string) *pipe {
	const exclusive = unix.O_CREAT | unix.O_EXCL
	if len(t.machine.fifos) == 0 || o.flags&(unix.O_PATH|unix.O_DIRECTORY) != 0 || o.flags&exclusive == exclusive {
		return nil
	}
	id, _ := t.machine.identify(t.locate(o.dir, name, o.flags&unix.O_NOFOLLOW == 0)) // no pipe has the zero ID
	return t.machine.fifos[id]
}

// bothEnds is a named pipe that is open for reading and writing.
type bothEnds struct{ *pipe }

func (p bothEnds) events() uint32 { return readEnd(p).events() | writeEnd(p).events() }

func (p bothEnds) read(limit int, peek bool) (message, unix.Errno) {
	return readEnd(p).read(limit, peek)
}

func (p bothEnds) room(size int) (int, unix.Errno) { return writeEnd(p).room(size) }
func (p bothEnds) write(m message) unix.Errno      { return writeEnd(p).write(m) }

func (p bothEnds) reopen() {
	readEnd(p).reopen()
	writeEnd(p).reopen()
}

func (p bothEnds) close() {
	readEnd(p).close()
	writeEnd(p).close()
}

// A pipeEnd is any of the ways in which a pipe can be open.
type pipeEnd interface {
	object
	reopen()
	close()
}

// openNamedPipe opens a pipe, and waits for its other end as fifo(7) describes.
func (t *thread) openNamedPipe(o opening, p *pipe) int64 {
	var end pipeEnd = bothEnds{p}
	others, waits := &p.readOpens, o.flags&unix.O_NONBLOCK == 0
	if p.readers+p.writers == 0 {
		p.buffer, p.unused = buffer{}, true
	}
	switch o.flags & unix.O_ACCMODE {
	case unix.O_RDONLY:
		end, others = readEnd{p}, &p.writeOpens
	case unix.O_WRONLY:
		if end = (writeEnd{p}); p.readers == 0 && !waits {
			return failure(unix.ENXIO)
		}
	}
	end.reopen()
	p.unused = p.unused && !o.writes()
	p.notify(0)
	// The other end counts even if it is closed again before this thread runs.
	before := *others
	if waits && min(p.readers, p.writers) == 0 && t.await(never, func() bool { return *others > before }, &p.queue) != 0 {
		end.close()
		return t.restart(tracee.RestartIfAllowed)
	}
	fd := t.pipePlaceholder(o.flags)
	if fd < 0 {
		end.close()
	}
	return t.attach(fd, end, o.flags)
}

// pipePlaceholder is like placeholder, with the end of a pipe that suits the flags.
func (t *thread) pipePlaceholder(flags uint64) int64 {
	if result := t.Inject(unix.SYS_PIPE2, tracee.Scratch, flags&(unix.O_CLOEXEC|unix.O_NONBLOCK)); result < 0 {
		return result
	}
	fds := load[[2]uint32](t, tracee.Scratch)
	if flags&unix.O_ACCMODE == unix.O_WRONLY {
		t.Inject(unix.SYS_DUP3, uint64(fds[1]), uint64(fds[0]), flags&unix.O_CLOEXEC)
	}
	t.Inject(unix.SYS_CLOSE, uint64(fds[1]))
	return int64(fds[0])
}

//go:build linux && amd64

package kernel

import (
	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// The calls in this file move data into and out of pipes.

const spliceFlags = unix.SPLICE_F_MOVE | unix.SPLICE_F_NONBLOCK | unix.SPLICE_F_MORE | unix.SPLICE_F_GIFT

// awaitPipe waits until an end of a pipe can be read or written without blocking.
func (t *thread) awaitPipe(f *file, flags uint64) unix.Errno {
	var dontWait uint64
	if flags&unix.SPLICE_F_NONBLOCK != 0 {
		dontWait = unix.MSG_DONTWAIT
	}
	errno := t.retry(f, dontWait, 0, func() unix.Errno {
		if f.events() == 0 {
			return unix.EAGAIN
		}
		return 0
	})
	if end, ok := f.object.(writeEnd); ok && errno == 0 && end.readers == 0 {
		t.raise(unix.SIGPIPE)
		return unix.EPIPE
	}
	return errno
}

// checkEnds returns the error of a call that moves data between the descriptors in two arguments.
func (t *thread) checkEnds(in, out int, flags uint64) unix.Errno {
	from, to := t.Inject(unix.SYS_FCNTL, t.args[in], unix.F_GETFL), t.Inject(unix.SYS_FCNTL, t.args[out], unix.F_GETFL)
	switch {
	case flags&^spliceFlags != 0:
		return unix.EINVAL
	case from < 0 || to < 0 || from&unix.O_ACCMODE == unix.O_WRONLY || to&unix.O_ACCMODE == unix.O_RDONLY:
		return unix.EBADF
	case to&unix.O_APPEND != 0 && !is[writeEnd](t.object(out)):
		return unix.EINVAL
	}
	return 0
}

func is[T object](o object) bool {
	_, ok := o.(T)
	return ok
}

func (t *thread) splice() int64 {
	a, flags := t.args, uint64(uint32(t.args[5]))
	if a[4] == 0 {
		return 0
	}
	if errno := t.checkEnds(0, 2, flags); errno != 0 {
		return failure(errno)
	}
	switch fromPipe, toPipe, limit := is[readEnd](t.object(0)), is[writeEnd](t.object(2)), int(min(a[4], chunk)); {
	case fromPipe && a[1] != 0, toPipe && a[3] != 0:
		return failure(unix.ESPIPE)
	case fromPipe && toPipe:
		return t.joinPipes(t.file(0), t.file(2), limit, flags)
	case fromPipe:
		return t.drainPipe(t.file(0), limit, flags)
	case toPipe:
		return t.fillPipe(t.file(2), limit, flags)
	}
	return failure(unix.EINVAL)
}

func (t *thread) tee() int64 {
	limit, flags := int(min(t.args[2], unlimited)), uint64(uint32(t.args[3]))
	if limit == 0 {
		return 0
	}
	if errno := t.checkEnds(0, 1, flags); errno != 0 {
		return failure(errno)
	}
	if !is[readEnd](t.object(0)) || !is[writeEnd](t.object(1)) {
		return failure(unix.EINVAL)
	}
	return t.joinPipes(t.file(0), t.file(1), limit, flags)
}

// joinPipes moves data from one pipe to another. For tee, the first one keeps it.
func (t *thread) joinPipes(in, out *file, limit int, flags uint64) int64 {
	from, to := in.object.(readEnd), out.object.(writeEnd)
	if from.pipe == to.pipe {
		return failure(unix.EINVAL)
	}
	if in.nonblocking || out.nonblocking {
		flags |= unix.SPLICE_F_NONBLOCK
	}
	for ready := false; !ready; ready = from.events() != 0 { // another thread may read it meanwhile
		for _, f := range []*file{in, out} {
			if errno := t.awaitPipe(f, flags); errno != 0 {
				return t.outcome(0, errno)
			}
		}
	}
	room, _ := to.room(unlimited)
	m := from.stream(min(limit, room), true)
	if t.nr == unix.SYS_SPLICE {
		from.read(len(m.data), false)
	}
	t.moved(m.data)
	return t.outcome(len(m.data), to.write(m))
}

// drainPipe writes the data of a pipe to the other descriptor of a splice.
func (t *thread) drainPipe(in *file, limit int, flags uint64) int64 {
	from := in.object.(readEnd)
	if errno := t.awaitPipe(in, flags); errno != 0 || from.size == 0 {
		return t.outcome(0, errno)
	}
	return t.withBuffer(func(buffer uint64) int64 {
		m, _ := from.read(limit, false)
		t.Store(buffer, m.data)
		n := t.transferAt(2, unix.SYS_WRITE, unix.SYS_PWRITE64, tracee.Span{Addr: buffer, Len: uint64(len(m.data))})
		from.putBack(m.data[max(n, 0):])
		return n
	})
}

// fillPipe reads the other descriptor of a splice into a pipe.
func (t *thread) fillPipe(out *file, limit int, flags uint64) int64 {
	to := out.object.(writeEnd)
	if errno := t.awaitPipe(out, flags); errno != 0 {
		return t.outcome(0, errno)
	}
	room, _ := to.room(unlimited)
	return t.withBuffer(func(buffer uint64) int64 {
		n := t.transferAt(0, unix.SYS_READ, unix.SYS_PREAD64, tracee.Span{Addr: buffer, Len: uint64(min(limit, room))})
		if n > 0 && !t.dead {
			to.write(message{data: tracee.ReadAll[byte](t.Thread, buffer, int(n))})
		}
		return n
	})
}

// transferAt reads or writes the descriptor in an argument of a splice. If the next argument points
// to an offset, it makes the call that takes one, and advances the offset.
func (t *thread) transferAt(arg, plain, positioned int, memory tracee.Span) int64 {
	fd, offsetAt := t.args[arg], t.args[arg+1]
	if offsetAt == 0 {
		return t.perform(plain, fd, memory.Addr, memory.Len)
	}
	offset := load[int64](t, offsetAt)
	if offset < 0 || is[*socket](t.object(arg)) {
		return failure(unix.EINVAL)
	}
	n := t.perform(positioned, fd, memory.Addr, memory.Len, uint64(offset))
	store(t, offsetAt, offset+max(n, 0))
	return n
}

func (t *thread) vmsplice() int64 {
	a, f, nr := t.args, t.file(0), unix.SYS_READV
	switch o := t.object(0); {
	case uint32(a[3])&^spliceFlags != 0:
		return failure(unix.EINVAL)
	case is[writeEnd](o):
		nr = unix.SYS_WRITEV
	case !is[readEnd](o):
		return failure(unix.EBADF)
	}
	if errno := t.awaitPipe(f, a[3]); errno != 0 {
		return t.outcome(0, errno)
	}
	defer func(was bool) { f.nonblocking = was }(f.nonblocking)
	f.nonblocking = true // it moves only what fits
	return t.perform(nr, a[:3]...)
}

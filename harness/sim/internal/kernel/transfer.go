//go:build linux && amd64

package kernel

import (
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A reader is an object that can be read. It returns EAGAIN if it has nothing.
type reader interface {
	read(limit int, peek bool) (message, unix.Errno)
}

// A writer is an object that can be written.
type writer interface {
	// room returns how much the object takes now of a write of some size, or EAGAIN.
	room(size int) (int, unix.Errno)
	// write takes over the message, unless it fails.
	write(m message) unix.Errno
}

// readFrom reads from an object, and notes on the tape which thread has.
func (t *thread) readFrom(r reader, limit int, peek bool) (message, unix.Errno) {
	m, errno := r.read(limit, peek)
	if s, ok := r.(*socket); ok && len(m.data) > 0 {
		t.world.Tape.Read(s.incoming(), t.ID)
	}
	return m, errno
}

// writeTo writes to an object, and notes on the tape which thread has.
func (t *thread) writeTo(w writer, m message) unix.Errno {
	t.world.Tape.SetThread(t.ID)
	defer t.world.Tape.SetThread(0)
	return w.write(m)
}

// unlimited is the room of an object that takes any write. Linux moves less in one call, too.
const unlimited = 1 << 30

// A transfer is a call that reads or writes.
type transfer struct {
	spans  []tracee.Span
	size   int
	offset int64  // in a file; negative for the current one
	flags  uint64 // MSG_*, or RWF_* for a file
	header header // of sendmsg and recvmsg; the other calls fill in their address
}

// header is a msghdr.
type header struct {
	Name, NameLen, Spans, SpanCount, Control, ControlLen, Flags uint64
}

// maxSpans is UIO_MAXIOV.
const maxSpans = 1024

// transfer decodes the current call.
func (t *thread) transfer() transfer {
	if t.operation != nil {
		return t.operation.transfer
	}
	return t.decodeTransfer(t.nr, t.args)
}

func (t *thread) decodeTransfer(nr int, a [6]uint64) transfer {
	x := transfer{spans: []tracee.Span{{Addr: a[1], Len: a[2]}}, offset: -1}
	switch nr {
	case unix.SYS_PREAD64, unix.SYS_PWRITE64:
		x.offset = int64(a[3])
	case unix.SYS_PREADV2, unix.SYS_PWRITEV2:
		x.flags = a[5]
		fallthrough
	case unix.SYS_PREADV, unix.SYS_PWRITEV:
		x.offset = int64(a[3])
		fallthrough
	case unix.SYS_READV, unix.SYS_WRITEV:
		x.spans = tracee.ReadAll[tracee.Span](t.Thread, a[1], int(min(a[2], maxSpans)))
	case unix.SYS_SENDTO, unix.SYS_RECVFROM:
		x.flags, x.header.Name, x.header.NameLen = a[3], a[4], a[5]
	case unix.SYS_SENDMSG, unix.SYS_RECVMSG:
		x.flags, x.header = a[2], load[header](t, a[1])
		x.spans = tracee.ReadAll[tracee.Span](t.Thread, x.header.Spans, int(min(x.header.SpanCount, maxSpans)))
	}
	for _, s := range x.spans {
		x.size = min(x.size+int(min(s.Len, unlimited)), unlimited)
	}
	return x
}

// advance drops the first n bytes from the spans.
func (x *transfer) advance(n int) {
	for x.size -= n; n > 0; {
		s := &x.spans[0]
		step := min(uint64(n), s.Len)
		if s.Addr, s.Len, n = s.Addr+step, s.Len-step, n-int(step); s.Len == 0 {
			x.spans = x.spans[1:]
		}
	}
}

// gather reads the next n bytes of a write.
func (t *thread) gather(x *transfer, n int) ([]byte, unix.Errno) {
	data := make([]byte, n)
	if t.Gather(data, x.spans...) < n {
		return nil, unix.EFAULT
	}
	t.moved(data)
	return data, 0
}

// scatter stores the next bytes of a read.
func (t *thread) scatter(x *transfer, data []byte) unix.Errno {
	if t.moved(data); t.Scatter(data, x.spans...) < len(data) {
		return unix.EFAULT
	}
	return 0
}

// retry calls try until it no longer returns EAGAIN, unless the call must not block. option is the
// socket option with the time limit.
func (t *thread) retry(f *file, flags uint64, option int, try func() unix.Errno) (errno unix.Errno) {
	const patience = 1000
	if errno = try(); errno != unix.EAGAIN {
		return errno
	}
	if f.nonblocking || flags&unix.MSG_DONTWAIT != 0 {
		t.poll(patience)
		return errno
	}
	limit := time.Duration(-1)
	if s, ok := f.object.(*socket); ok && t.worker == nil {
		limit = s.timeout(option)
	}
	f.refs++ // another thread may close it
	defer f.release()
	if t.await(t.deadline(limit), func() bool { errno = try(); return errno != unix.EAGAIN }, f.waiters()) == unix.EINTR {
		return unix.EINTR
	}
	return errno
}

// outcome returns the result of a call that has moved n bytes, or has failed before the first.
func (t *thread) outcome(n int, errno unix.Errno) int64 {
	switch {
	case n > 0 || errno == 0:
		return int64(n)
	case errno == unix.EINTR:
		return t.restart(tracee.RestartIfAllowed)
	}
	return failure(errno)
}

// receive serves the calls that read.
func (t *thread) receive() int64 {
	switch o := t.object(0).(type) {
	case reader:
		return t.readObject(t.file(0), o)
	case *diskFile:
		return t.readDisk(o)
	case *signalFile:
		errno := t.retry(t.file(0), 0, 0, func() unix.Errno {
			if o.events() == 0 {
				return unix.EAGAIN
			}
			return 0
		})
		if errno != 0 {
			return t.outcome(0, errno)
		}
		return t.readSignals()
	}
	return pass
}

// admit returns the error of a call that reads or writes an object in a way that it does not allow.
func (t *thread) admit(o object, x transfer) int64 {
	s, isSocket := o.(*socket)
	_, isDevice := o.(*randomDevice)
	switch t.nr {
	case unix.SYS_SENDTO, unix.SYS_SENDMSG, unix.SYS_RECVFROM, unix.SYS_RECVMSG:
	default:
		if x.offset >= 0 && !isDevice {
			return failure(unix.ESPIPE)
		}
		return 0
	}
	switch {
	case !isSocket:
		return failure(unix.ENOTSOCK)
	case x.flags&unix.MSG_OOB != 0:
		return t.refuse("MSG_OOB", unix.EOPNOTSUPP)
	case x.flags&unix.MSG_FASTOPEN != 0:
		return t.refuse("MSG_FASTOPEN", unix.EOPNOTSUPP)
	case x.flags&unix.MSG_MORE != 0 && s.isIP() && s.datagrams():
		return t.refuse("MSG_MORE for datagrams", unix.EOPNOTSUPP)
	case x.flags&unix.MSG_ERRQUEUE != 0 && s.isIP():
		return failure(unix.EAGAIN)
	}
	return 0
}

func (t *thread) readObject(f *file, o reader) int64 {
	x := t.transfer()
	if result := t.admit(f.object, x); result != 0 {
		return result
	}
	if s, ok := o.(*socket); ok {
		return t.readSocket(f, s, x)
	}
	var m message
	errno := t.retry(f, x.flags, 0, func() (errno unix.Errno) {
		m, errno = o.read(x.size, false)
		return errno
	})
	if errno == 0 {
		errno = t.scatter(&x, m.data)
	}
	if errno != 0 {
		return t.outcome(0, errno)
	}
	return int64(len(m.data))
}

func (t *thread) readSocket(f *file, s *socket, x transfer) int64 {
	if x.size == 0 && (t.nr == unix.SYS_READ || t.nr == unix.SYS_READV) {
		return 0
	}
	waitsForAll := x.flags&(unix.MSG_WAITALL|unix.MSG_PEEK) == unix.MSG_WAITALL && s.kind == unix.SOCK_STREAM
	var sender address
	for n := 0; ; {
		m, errno := t.nextMessage(f, s, x, n > 0)
		if discards := s.isTCP() && x.flags&unix.MSG_TRUNC != 0; errno == 0 && !discards {
			errno = t.scatter(&x, m.data)
		}
		if errno != 0 {
			if m.release(); n == 0 || t.dead {
				return t.outcome(n, errno)
			}
		}
		if n > 0 && (errno != 0 || len(m.data) == 0) {
			m = message{address: sender}
		}
		x.advance(len(m.data))
		if n += len(m.data); waitsForAll && len(m.data) > 0 && x.size > 0 && m.files == nil {
			sender = m.address
			continue
		}
		t.describe(s, x, m)
		if m.release(); x.flags&unix.MSG_TRUNC != 0 {
			n += m.truncated
		}
		return int64(n)
	}
}

// nextMessage waits for the next part of a read from a socket. If the call has begun to return
// data, TCP keeps an error for the next one.
func (t *thread) nextMessage(f *file, s *socket, x transfer, begun bool) (m message, _ unix.Errno) {
	blocks := !f.nonblocking && x.flags&unix.MSG_DONTWAIT == 0
	errno := t.retry(f, x.flags, unix.SO_RCVTIMEO, func() (errno unix.Errno) {
		if begun && s.isTCP() && s.size == 0 && s.failed != 0 {
			return 0
		}
		if m, errno = t.readFrom(s, x.size, x.flags&unix.MSG_PEEK != 0); errno == unix.EAGAIN && s.ended && blocks {
			return 0 // a datagram socket reports its shutdown only to a call that would wait
		}
		return errno
	})
	if errno == unix.EAGAIN && blocks && x.size == 0 && s.isTCP() {
		return m, 0 // an empty read succeeds when its time is up
	}
	return m, errno
}

// transmit serves the calls that write.
func (t *thread) transmit() int64 {
	switch o := t.object(0).(type) {
	case writer:
		return t.writeObject(t.file(0), o)
	case *diskFile:
		return t.writeDisk(o)
	case *plainFile:
		t.touch(o.id)
	}
	return pass
}

func (t *thread) writeObject(f *file, o writer) int64 {
	x, n := t.transfer(), 0
	if result := t.admit(f.object, x); result != 0 {
		return result
	}
	m := message{address: t.loadAddress(x.header.Name, x.header.NameLen)}
	defer func() { m.release() }()
	s, isSocket := o.(*socket)
	if isSocket {
		if errno := t.annotate(&m, s, x.header); errno != 0 {
			return failure(errno)
		}
	}
	for {
		room := 0
		errno := t.retry(f, x.flags, unix.SO_SNDTIMEO, func() (errno unix.Errno) {
			if n > 0 && isSocket && s.isTCP() && s.failed != 0 {
				return s.failed // the next call reports it
			}
			room, errno = o.room(x.size)
			return errno
		})
		if room = min(room, x.size); errno == 0 {
			m.data, errno = t.gather(&x, room)
		}
		if errno == 0 {
			errno = t.writeTo(o, m)
		}
		if errno == unix.EPIPE && x.flags&unix.MSG_NOSIGNAL == 0 && (!isSocket || s.kind == unix.SOCK_STREAM && n == 0) {
			t.breakPipe()
		}
		if errno != 0 {
			return t.outcome(n, errno)
		}
		n, m.files = n+room, nil
		if x.advance(room); x.size == 0 || t.worker != nil && x.flags&unix.MSG_WAITALL == 0 {
			return int64(n)
		}
	}
}

// breakPipe sends SIGPIPE to the thread, or to the process of a worker.
func (t *thread) breakPipe() {
	if t.worker != nil {
		t.process.Signal(unix.SIGPIPE)
	} else {
		t.raise(unix.SIGPIPE)
	}
}

//go:build linux && amd64

package kernel

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A message is what one call reads or writes.
type message struct {
	data      []byte
	address   address // of the other side of a datagram
	files     []*file // passed with SCM_RIGHTS; each holds a reference
	truncated int     // bytes of a datagram that did not fit
}

// A reader is an object that can be read. It returns EAGAIN if it has nothing.
type reader interface {
	read(limit int, peek bool) (message, unix.Errno)
}

// A writer is an object that can be written.
type writer interface {
	// room returns how much the next write may have, or EAGAIN.
	room() (int, unix.Errno)
	// write takes over the message.
	write(m message) unix.Errno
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

// transfer decodes the current call.
func (t *thread) transfer() transfer {
	const maxSpans = 1024
	a := t.args
	x := transfer{spans: []tracee.Span{{Addr: a[1], Len: a[2]}}, offset: -1}
	switch t.nr {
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
	if s, ok := f.object.(*socket); ok && s.timeouts[option] > 0 {
		limit = s.timeouts[option]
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
	}
	return pass
}

func (t *thread) readObject(f *file, o reader) int64 {
	x, n := t.transfer(), 0
	for {
		var m message
		errno := t.retry(f, x.flags, unix.SO_RCVTIMEO, func() (errno unix.Errno) {
			m, errno = o.read(x.size, x.flags&unix.MSG_PEEK != 0)
			return errno
		})
		if errno == 0 {
			errno = t.scatter(&x, m.data)
		}
		if errno != 0 {
			return t.outcome(n, errno)
		}
		x.advance(len(m.data))
		n += len(m.data)
		if x.flags&(unix.MSG_WAITALL|unix.MSG_PEEK) == unix.MSG_WAITALL && len(m.data) > 0 && x.size > 0 {
			continue
		}
		if t.describe(x, m); x.flags&unix.MSG_TRUNC != 0 {
			n += m.truncated
		}
		return int64(n)
	}
}

// rights is the cmsghdr of SCM_RIGHTS.
type rights struct {
	Len         uint64
	Level, Type int32
}

const rightsSize = 16

// describe stores what recvfrom and recvmsg report besides the data.
func (t *thread) describe(x transfer, m message) {
	const nameLen, controlLen = 8, 40 // offsets in a header
	h := x.header
	var fds []int32
	for _, f := range m.files {
		flags := uint64(0)
		if x.flags&unix.MSG_CMSG_CLOEXEC != 0 {
			flags = unix.O_CLOEXEC
		}
		if h.ControlLen >= uint64(rightsSize+4*(len(fds)+1)) {
			fd := t.placeholder(flags)
			t.process.install(int(fd), f, flags)
			fds = append(fds, int32(fd))
		}
		f.release()
	}
	switch t.nr {
	case unix.SYS_RECVFROM:
		t.storeAddress(m.address, h.Name, h.NameLen)
	case unix.SYS_RECVMSG:
		t.storeAddress(m.address, h.Name, t.args[1]+nameLen)
		var control []byte
		if len(fds) > 0 {
			control = slices.Concat(tracee.Bytes([]rights{{uint64(rightsSize + 4*len(fds)), unix.SOL_SOCKET, unix.SCM_RIGHTS}}), tracee.Bytes(fds))
		}
		t.Store(h.Control, control)
		store(t, t.args[1]+controlLen, [2]uint64{uint64(len(control)), uint64(min(m.truncated, 1) * unix.MSG_TRUNC)})
	}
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
	m := message{address: t.loadAddress(x.header.Name, uint64(uint32(x.header.NameLen))), files: t.passedFiles(x.header)}
	for {
		room := 0
		errno := t.retry(f, x.flags, unix.SO_SNDTIMEO, func() (errno unix.Errno) {
			room, errno = o.room()
			return errno
		})
		if room = min(room, x.size); errno == 0 {
			m.data, errno = t.gather(&x, room)
		}
		if errno == 0 {
			for _, f := range m.files {
				f.refs++
			}
			errno = o.write(m)
		}
		if errno == unix.EPIPE && x.flags&unix.MSG_NOSIGNAL == 0 {
			t.raise(unix.SIGPIPE)
		}
		if errno != 0 {
			return t.outcome(n, errno)
		}
		if x.advance(room); x.size == 0 {
			return int64(n + room)
		}
		n, m.files = n+room, nil
	}
}

// isSimulated reports whether the real kernel has only a placeholder for the file.
func (f *file) isSimulated() bool {
	switch f.object.(type) {
	case reader, writer:
		return true
	}
	return false
}

// passedFiles returns the files that a sendmsg passes to another process.
func (t *thread) passedFiles(h header) (files []*file) {
	const most = 253
	if h.ControlLen < rightsSize {
		return nil
	}
	r := load[rights](t, h.Control)
	if r.Level != unix.SOL_SOCKET || r.Type != unix.SCM_RIGHTS {
		return nil
	}
	for _, fd := range tracee.ReadAll[int32](t.Thread, h.Control+rightsSize, int(min((r.Len-rightsSize)/4, most))) {
		if f := t.process.fds[int(fd)].file; f != nil && f.isSimulated() {
			files = append(files, f)
		} else {
			t.giveUp("SCM_RIGHTS to pass an open file")
		}
	}
	return files
}

// A buffer holds messages that have not been read yet.
type buffer struct {
	messages []message
	size     int
}

func (b *buffer) push(m message) { b.messages, b.size = append(b.messages, m), b.size+len(m.data) }

func (b *buffer) unread() int { return b.size }

// next returns the first message, cut to a limit.
func (b *buffer) next(limit int, peek bool) message {
	m := b.messages[0]
	if peek {
		m.files = nil
	} else {
		b.messages[0], b.messages, b.size = message{}, b.messages[1:], b.size-len(m.data)
	}
	m.data, m.truncated = m.data[:min(limit, len(m.data))], max(0, len(m.data)-limit)
	return m
}

// stream returns up to limit bytes, of any number of messages. It stops after one with files.
func (b *buffer) stream(limit int, peek bool) (all message) {
	for i := 0; i < len(b.messages) && len(all.data) < limit && all.files == nil; {
		m := &b.messages[i]
		n := min(limit-len(all.data), len(m.data))
		if all.data == nil {
			all.data = m.data[:n:n]
		} else {
			all.data = append(all.data, m.data[:n]...)
		}
		if peek {
			i++
			continue
		}
		if all.files, m.files, m.data, b.size = m.files, nil, m.data[n:], b.size-n; len(m.data) == 0 {
			b.messages[0], b.messages = message{}, b.messages[1:]
		}
	}
	return all
}

// discard drops all messages.
func (b *buffer) discard() {
	messages := b.messages
	*b = buffer{}
	for _, m := range messages {
		for _, f := range m.files {
			f.release()
		}
	}
}

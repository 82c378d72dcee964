//go:build linux && amd64

package kernel

import (
	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

const (
	window     = 1 << 20 // how much a socket may have sent that its peer has not read
	maxSegment = 64 << 10
)

// connection is the state of a stream socket.
type connection struct {
	listening bool
	backlog   []*socket

	connecting     bool
	peer           *socket    // nil until the connection is established
	underway       []*segment // that it has sent, in order
	unacknowledged int        // bytes that its peer has not read
	shut           bool       // it can send no more
	ended          bool       // nothing more will arrive
	reset          bool
	abortive       bool // closing it resets the connection
}

// A segment is something that is sent on a connection. Segments take effect in order.
type segment struct {
	effect  func()
	arrived bool
	held    bool // by a MessageTrap
}

// send sends a segment to the peer.
func (s *socket) send(data []byte, effect func()) {
	g := &segment{effect: effect}
	s.underway = append(s.underway, g)
	p := packet{machine: s.machine, from: s.local, to: s.remote, data: data}
	p.hold = func() (release func()) {
		g.held = true
		return func() {
			g.held = false
			s.deliver()
		}
	}
	p.carry(func() {
		g.arrived = true
		s.deliver()
	})
}

// deliver lets the segments take effect that have arrived, as far as none before them is missing.
func (s *socket) deliver() {
	for len(s.underway) > 0 && s.underway[0].arrived && !s.underway[0].held && !s.peer.machine.postpones(s) {
		g := s.underway[0]
		s.underway[0], s.underway = nil, s.underway[1:]
		g.effect()
	}
}

func (t *thread) listen(s *socket) int64 {
	if s.datagrams() {
		return failure(unix.EOPNOTSUPP)
	}
	if s.listening = true; s.family == unix.AF_INET {
		s.source(loopback)
	}
	return 0
}

// dial serves connect.
func (t *thread) dial(s *socket, to address, b binding) int64 {
	switch {
	case s.failed != 0:
		return failure(s.takeError())
	case s.peer != nil:
		return failure(unix.EISCONN)
	case !s.connecting:
		if s.open(to, b); s.family == unix.AF_INET && t.file(0).nonblocking {
			return failure(unix.EINPROGRESS) // as Linux does, even if the peer is on the same machine
		}
	case t.file(0).nonblocking:
		return failure(unix.EALREADY)
	}
	errno := t.retry(t.file(0), 0, unix.SO_SNDTIMEO, func() unix.Errno {
		if s.connecting {
			return unix.EAGAIN
		}
		return s.takeError()
	})
	if errno == unix.EAGAIN {
		errno = unix.EINPROGRESS
	}
	return t.outcome(0, errno)
}

// open begins the handshake. The listener gets the connection with its third packet.
func (s *socket) open(to address, b binding) {
	target := s.machine
	if s.connecting, s.remote, s.ended, s.shut = true, to, false, false; s.family == unix.AF_INET {
		s.local, target = s.source(to.Addr()), s.machine.route(to.Addr())
	}
	reply := packet{machine: target, from: to, to: s.local}
	packet{machine: s.machine, from: s.local, to: to}.carry(func() {
		listener := target.find(b)
		if listener == nil || !listener.listening {
			reply.carry(func() { s.abort(unix.ECONNREFUSED) })
			return
		}
		reply.carry(func() {
			if !s.closed {
				s.establish(listener)
			}
		})
	})
}

func (s *socket) establish(listener *socket) {
	far := listener.machine.newSocket(s.family, s.kind)
	far.local, far.remote, far.peer, far.owner = s.remote, s.local, s, listener.owner
	s.connecting, s.peer = false, far
	for _, end := range []*socket{s, far} {
		if s.family == unix.AF_INET {
			end.machine.streams = append(end.machine.streams, end)
		}
	}
	s.notify(unix.POLLOUT)
	s.send(nil, func() {
		if listener.closed {
			far.abortive = true
			far.close()
			return
		}
		listener.backlog = append(listener.backlog, far)
		listener.notify(unix.POLLIN)
	})
}

func (t *thread) accept(s *socket) int64 {
	flags := t.args[3]
	if t.nr == unix.SYS_ACCEPT {
		flags = 0
	}
	errno := t.retry(t.file(0), 0, unix.SO_RCVTIMEO, func() unix.Errno {
		switch {
		case !s.listening:
			return unix.EINVAL
		case len(s.backlog) == 0:
			return unix.EAGAIN
		}
		return 0
	})
	switch {
	case errno == unix.EINTR:
		return t.restart(tracee.RestartIfAllowed)
	case errno != 0:
		return failure(errno)
	case s.closed: // by another thread, during the wait
		return failure(unix.EBADF)
	}
	accepted := s.backlog[0]
	fd := t.attachSocket(accepted, flags)
	if fd >= 0 {
		s.backlog = s.backlog[1:]
		t.storeAddress(accepted.remote, t.args[1], t.args[2])
	}
	return fd
}

func (s *socket) connectionEvents() (events uint32) {
	switch {
	case s.listening:
		return uint32(min(len(s.backlog), unix.POLLIN))
	case s.connecting:
		return 0
	case s.peer == nil || s.ended && s.shut:
		events = unix.POLLOUT | unix.POLLHUP
	case s.shut || s.unacknowledged < window:
		events = unix.POLLOUT
	}
	if s.ended {
		events |= unix.POLLIN | unix.POLLRDHUP
	}
	return events
}

func (s *socket) readConnection(limit int, peek bool) (m message) {
	before := s.size
	if s.kind == unix.SOCK_SEQPACKET {
		m = s.next(limit, peek)
	} else {
		m = s.stream(limit, peek)
	}
	if sender := s.peer; sender.unacknowledged >= window {
		defer sender.notify(unix.POLLOUT)
	}
	s.peer.unacknowledged -= before - s.size
	return m
}

func (s *socket) writeConnection(m message) {
	s.unacknowledged += len(m.data)
	for len(m.data) > 0 {
		part := message{data: m.data, files: m.files}
		if s.family == unix.AF_INET {
			part.data = m.data[:min(len(m.data), maxSegment)]
		}
		m.data, m.files = m.data[len(part.data):], nil
		s.send(part.data, func() { s.peer.arrive(part) })
	}
}

// arrive takes data from the peer. A socket that is closed responds with a reset.
func (s *socket) arrive(m message) {
	if s.push(m); !s.closed && !s.reset {
		s.notify(unix.POLLIN)
		return
	}
	s.discard()
	s.sendReset()
}

// sendReset aborts the peer. A reset may overtake data, which is then lost.
func (s *socket) sendReset() {
	packet{machine: s.machine, from: s.local, to: s.remote}.carry(func() { s.peer.abort(unix.ECONNRESET) })
}

// abort ends a connection, or the attempt to open one, with an error.
func (s *socket) abort(errno unix.Errno) {
	if s.reset && s.peer != nil {
		return
	}
	if s.ended && errno == unix.ECONNRESET {
		errno = unix.EPIPE
	}
	s.failed, s.connecting, s.ended, s.shut, s.reset = errno, false, true, true, s.peer != nil
	s.notify(unix.POLLIN | unix.POLLOUT | alwaysReported)
}

// shutWrite tells the peer that no more data will come.
func (s *socket) shutWrite() {
	if s.shut {
		return
	}
	s.shut = true
	s.send(nil, func() {
		s.peer.ended = true
		s.peer.notify(s.peer.events())
	})
}

func (t *thread) shutdown(s *socket) int64 {
	switch how := t.int(1); {
	case s.listening:
		s.listening = false
	case s.peer == nil || s.reset:
		return failure(unix.ENOTCONN)
	default:
		if s.ended = s.ended || how != unix.SHUT_WR; how != unix.SHUT_RD {
			s.shutWrite()
		}
	}
	s.notify(s.events())
	return 0
}

func (s *socket) closeConnection() {
	for _, waiting := range s.backlog {
		waiting.abortive = true
		waiting.close()
	}
	s.machine.streams = remove(s.machine.streams, s)
	switch {
	case s.peer == nil || s.reset:
	case s.abortive || s.size > 0:
		s.send(nil, func() { s.peer.abort(unix.ECONNRESET) })
	default:
		s.shutWrite()
	}
}

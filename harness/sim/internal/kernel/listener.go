//go:build linux && amd64

package kernel

import (
	"cmp"
	"time"

	"golang.org/x/sys/unix"
)

// This file establishes connections.

// maxBacklog is net.core.somaxconn.
const maxBacklog = 4096

func (t *thread) listen(s *socket) int64 {
	switch {
	case s.datagrams():
		return failure(unix.EOPNOTSUPP)
	case s.peer != nil || s.dialed || s.family == unix.AF_UNIX && s.local.path == "":
		return failure(unix.EINVAL)
	case !s.isIP():
	case s.local.Port() == 0 && s.bindPort(s.local.AddrPort) != 0, !s.listening && s.inUse():
		return failure(unix.EADDRINUSE)
	}
	t.process.noteServer()
	s.listening, s.maxBacklog = true, int(min(uint32(t.args[1]), maxBacklog))
	return 0
}

// crowded reports whether a listener has no room for another connection. As on Linux, it takes one
// more than it has asked for.
func (s *socket) crowded() bool { return len(s.backlog) > s.maxBacklog }

// refuses reports whether a socket takes no new connections. A Unix listener that is shut down
// keeps those in its queue.
func (s *socket) refuses() bool { return !s.listening || s.ended && !s.isIP() }

// stopListening resets the connections that have not been accepted.
func (s *socket) stopListening() {
	for _, waiting := range s.backlog {
		if waiting.abortive = true; !s.isIP() {
			waiting.peer.failed = unix.ECONNRESET
		}
		waiting.close()
	}
	s.listening, s.backlog, s.ended, s.shut = false, nil, false, false
	s.notify(0)
}

// dial serves connect for TCP.
func (t *thread) dial(s *socket, to address) int64 {
	f := t.file(0)
	switch {
	case s.listening || s.peer != nil && !s.dialed:
		return failure(unix.EISCONN)
	case s.connecting && f.nonblocking:
		return failure(unix.EALREADY)
	case !s.dialed:
		if errno := s.aim(to); errno != 0 {
			return failure(errno)
		}
		s.connecting, s.dialed, s.ended, s.shut, s.failed = true, true, false, false, 0
		t.world.Tape.Dialed(s.outgoing())
		if s.open(time.Second); f.nonblocking {
			return failure(unix.EINPROGRESS) // as Linux does, even if the peer is on the same machine
		}
	}
	errno := t.retry(f, 0, unix.SO_SNDTIMEO, func() unix.Errno { return s.finishDial(f) })
	if errno == unix.EAGAIN {
		errno = unix.EINPROGRESS
	}
	return t.outcome(0, errno)
}

// finishDial returns the result of connect, or EAGAIN during the handshake.
func (s *socket) finishDial(f *file) unix.Errno {
	switch {
	case s.connecting:
		return unix.EAGAIN
	case s.connected():
		s.dialed = false
		return 0
	case !s.closed:
		s.renew(f)
	}
	return cmp.Or(s.takeError(), unix.ECONNABORTED)
}

// renew closes a socket that has failed to connect, and gives its file one that can try again.
// Packets of the old attempt do not reach that one.
func (s *socket) renew(f *file) *socket {
	fresh := s.machine.newSocket(s.family, s.kind)
	fresh.options, fresh.owner, fresh.requested, fresh.keepsPort = s.options, s.owner, s.requested, s.requested.IsValid()
	fresh.interests, s.interests = s.interests, nil
	if s.close(); s.requested.IsValid() {
		_ = fresh.bindPort(s.requested) // or else connect picks a port
	}
	f.object = fresh
	return fresh
}

// open begins the handshake. A listener whose queue is full ignores that, so it is repeated after a
// time that doubles.
func (s *socket) open(again time.Duration) {
	const lastTry = 64 * time.Second
	target := s.machine.route(s.remote.Addr())
	reply := packet{machine: target, from: s.remote, to: s.local}
	packet{machine: s.machine, from: s.local, to: s.remote}.carry(func() {
		switch listener := target.receiver(s, s.local.AddrPort, s.remote.AddrPort); {
		case s.closed:
		case listener == nil:
			reply.carry(func() { s.abort(unix.ECONNREFUSED) })
		case !listener.crowded():
			reply.carry(func() { s.establish(listener) })
		case again == lastTry:
			s.machine.world.Schedule(again, func() { s.abort(unix.ETIMEDOUT) })
		default:
			s.machine.world.Schedule(again, func() { s.open(2 * again) })
		}
	})
}

// establish ends the handshake. The listener gets the connection with its third packet.
func (s *socket) establish(listener *socket) {
	if s.closed {
		return
	}
	far := listener.machine.newSocket(listener.family, s.kind)
	far.local, far.remote, far.peer, far.owner = s.remote, s.local, s, listener.owner
	far.local.family, far.remote.family, far.keepsPort = far.family, far.family, true
	far.options = listener.options
	s.connecting, s.peer = false, far
	if s.isIP() {
		for _, end := range []*socket{s, far} {
			end.machine.streams, end.heard = append(end.machine.streams, end), end.machine.world.now
			end.supervise()
		}
	}
	s.notify(unix.POLLOUT)
	s.send(nil, func() {
		if !listener.listening {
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
	switch {
	case s.datagrams():
		return failure(unix.EOPNOTSUPP)
	case t.nr == unix.SYS_ACCEPT:
		flags = 0
	case flags&^socketFlags != 0:
		return failure(unix.EINVAL)
	}
	f := t.file(0)
	f.refs++ // another thread may close it during the wait
	defer f.release()
	errno := t.retry(f, 0, unix.SO_RCVTIMEO, func() unix.Errno {
		switch {
		case !s.listening, len(s.backlog) == 0 && s.refuses() && !f.nonblocking:
			return unix.EINVAL
		case len(s.backlog) == 0:
			return unix.EAGAIN
		}
		return 0
	})
	if errno != 0 {
		return t.outcome(0, errno)
	}
	accepted := s.backlog[0]
	fd := t.attach(t.Inject(unix.SYS_SOCKET, uint64(s.family), uint64(s.kind)|flags), accepted, flags)
	if fd >= 0 {
		s.backlog = s.backlog[1:]
		t.process.expect(int(fd))
		t.storeAddress(accepted.remote, t.args[1], t.args[2])
	}
	if !s.isIP() {
		s.notify(0) // a connect may be waiting for room
	}
	return fd
}

//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A socket is an IP, Unix or netlink socket. Its placeholder is a real socket of the same kind that
// is never connected. That one checks and keeps the options.
type socket struct {
	queue
	buffer // what has arrived
	connection
	options
	machine       *Machine
	family, kind  int
	lite          bool // it is a UDP-Lite socket, which differs only in having its own ports
	local, remote address
	requested     netip.AddrPort // in bind, if that has succeeded
	name          socketName     // of a Unix socket that is bound
	owner         unix.Ucred
	closed        bool
	used          bool       // a program has tried to read or write it
	failed        unix.Errno // not yet reported
}

func (m *Machine) newSocket(family, kind int) *socket {
	s := &socket{machine: m, family: family, kind: kind, local: address{family: family}}
	if s.isIP() {
		s.local.AddrPort = netip.AddrPortFrom(s.wildcard(), 0)
	}
	return s
}

// wildcard returns the address of an IP socket that is not bound.
func (s *socket) wildcard() netip.Addr {
	if s.family == unix.AF_INET6 {
		return netip.IPv6Unspecified()
	}
	return netip.IPv4Unspecified()
}

const socketFlags = unix.SOCK_CLOEXEC | unix.SOCK_NONBLOCK

func (t *thread) newSocket() *socket {
	s := t.machine.newSocket(t.int(0), t.int(1)&^socketFlags)
	s.owner = t.process.ucred()
	return s
}

func (t *thread) socket() int64 {
	s, protocol := t.newSocket(), t.int(2)
	switch {
	case s.family == unix.AF_UNIX, s.family == unix.AF_NETLINK && protocol == unix.NETLINK_ROUTE:
	case s.family != unix.AF_NETLINK && !s.isIP():
		return t.refuse(fmt.Sprint("sockets of family ", s.family), unix.EAFNOSUPPORT)
	case protocol == unix.IPPROTO_MPTCP: // every Go server tries it
		return failure(unix.EPROTONOSUPPORT)
	case !s.isIP(), s.kind != unix.SOCK_STREAM && s.kind != unix.SOCK_DGRAM,
		protocol != 0 && protocol != unix.IPPROTO_TCP && protocol != unix.IPPROTO_UDP && protocol != unix.IPPROTO_UDPLITE:
		return t.refuse(fmt.Sprintf("sockets of family %d, type %d and protocol %d", s.family, s.kind, protocol), unix.EPROTONOSUPPORT)
	}
	s.lite = protocol == unix.IPPROTO_UDPLITE
	return t.attach(t.execute(), s, t.args[1])
}

func (t *thread) socketpair() int64 {
	if t.int(0) != unix.AF_UNIX {
		return failure(unix.EOPNOTSUPP)
	}
	result := t.execute()
	if result == 0 {
		a, b := t.newSocket(), t.newSocket()
		a.peer, a.remote, b.peer, b.remote = b, b.local, a, a.local
		for i, fd := range tracee.ReadAll[int32](t.Thread, t.args[3], 2) {
			t.attach(int64(fd), []*socket{a, b}[i], t.args[1])
		}
	}
	return result
}

// onSocket returns the handler of a call whose first argument is a socket.
func onSocket(handle func(*thread, *socket) int64) func(*thread) int64 {
	return func(t *thread) int64 {
		if s, ok := t.object(0).(*socket); ok {
			return handle(t, s)
		}
		return pass
	}
}

func (s *socket) isIP() bool { return s.family == unix.AF_INET || s.family == unix.AF_INET6 }

func (s *socket) isTCP() bool { return s.isIP() && !s.datagrams() }

// datagrams reports whether the socket has no connections.
func (s *socket) datagrams() bool { return s.kind == unix.SOCK_DGRAM || s.kind == unix.SOCK_RAW }

func (t *thread) bind(s *socket) int64 {
	a := t.loadAddress(t.args[1], t.args[2])
	switch errno := s.check(a); {
	case errno != 0, s.family == unix.AF_NETLINK:
		return failure(errno)
	case s.family == unix.AF_UNIX:
		return failure(t.bindName(s, a.path))
	case s.local.Port() != 0, !s.speaks(a.Addr()):
		return failure(unix.EINVAL)
	case a.Addr().IsMulticast():
		return t.refuse("multicast", unix.EADDRNOTAVAIL)
	case t.machine.route(a.Addr()) != t.machine:
		return failure(unix.EADDRNOTAVAIL)
	}
	errno := s.bindPort(a.AddrPort)
	if s.keepsPort = errno == 0; errno == 0 {
		s.requested = a.AddrPort
	}
	return failure(errno)
}

func (t *thread) connect(s *socket) int64 {
	to := t.loadAddress(t.args[1], t.args[2])
	switch {
	case to.family == unix.AF_UNSPEC && s.datagrams(), s.family == unix.AF_NETLINK:
		s.disconnect()
		return 0
	case to.family == unix.AF_UNSPEC && s.isIP():
		return t.refuse("connect to end a connection", unix.EAFNOSUPPORT)
	case s.family == unix.AF_UNIX:
		return t.outcome(0, t.connectNamed(s, to))
	}
	to, _, errno := s.destination(to)
	switch {
	case errno != 0:
		return failure(errno)
	case s.datagrams():
		return failure(s.aim(to))
	}
	return t.dial(s, to)
}

// aim sets the two addresses of an IP socket.
func (s *socket) aim(to address) unix.Errno {
	from, errno := s.source(to.Addr())
	if errno == 0 {
		s.local, s.remote = from, to
	}
	return errno
}

// disconnect makes a datagram socket forget its peer. A UDP socket also gives up those parts of its
// own address that the program has not chosen.
func (s *socket) disconnect() {
	if s.isIP() {
		if s.requested.Port() == 0 {
			s.unbindPort()
		}
		s.local = s.inet(netip.AddrPortFrom(cmp.Or(s.requested.Addr(), s.wildcard()), s.requested.Port()))
	} else if s.peer != nil {
		s.leavePeer()
	}
	s.remote = address{}
}

// connected reports whether the socket has a peer. TCP has none after a reset, or once both sides
// have received a FIN.
func (s *socket) connected() bool {
	if s.isIP() && s.datagrams() {
		return s.remote.IsValid()
	}
	return s.peer != nil && !s.reset && !(s.finished && s.peer.finished)
}

func (t *thread) socketName(s *socket) int64 {
	a := s.local
	switch {
	case s.family == unix.AF_NETLINK:
		a.path = netlinkName
	case t.nr == unix.SYS_GETSOCKNAME:
	case !s.connected():
		return failure(unix.ENOTCONN)
	default:
		a = s.remote
	}
	t.storeAddress(a, t.args[1], t.args[2])
	return 0
}

// takeError returns and clears the error that has not been reported yet.
func (s *socket) takeError() (errno unix.Errno) {
	errno, s.failed = s.failed, 0
	return errno
}

func (s *socket) events() (events uint32) {
	switch {
	case s.listening && s.isIP():
		return uint32(min(len(s.backlog), unix.POLLIN))
	case s.connecting:
		return 0
	case s.peer == nil && !s.datagrams() && !s.listening, s.ended && s.shut:
		events = unix.POLLHUP
	}
	if !s.listening && s.writable() || s.shut && s.isTCP() {
		events |= unix.POLLOUT
	}
	if s.ended {
		events |= unix.POLLIN | unix.POLLRDHUP
	}
	if len(s.messages)+len(s.backlog) > 0 {
		events |= unix.POLLIN
	}
	if s.failed != 0 {
		events |= unix.POLLERR
	}
	return events
}

// unread returns the length of all data that has arrived, or of the next datagram.
func (s *socket) unread() int {
	if s.datagrams() && len(s.messages) > 0 {
		return len(s.messages[0].data)
	}
	return s.size
}

// read returns data before an error on a stream, and an error first otherwise. After a FIN, it
// reports the end of the stream, and leaves any error to a write.
func (s *socket) read(limit int, peek bool) (message, unix.Errno) {
	switch {
	case s.failed != 0 && s.kind != unix.SOCK_STREAM:
		return message{}, s.takeError()
	case len(s.messages) > 0 && s.datagrams():
		return s.next(limit, peek), 0
	case len(s.messages) > 0:
		return s.readConnection(limit, peek), 0
	case s.datagrams():
		return message{}, unix.EAGAIN
	case s.finished:
		return message{}, 0
	case s.peer == nil && s.family == unix.AF_UNIX && s.kind == unix.SOCK_STREAM:
		return message{}, unix.EINVAL
	case s.listening, s.peer == nil && s.family == unix.AF_UNIX:
		return message{}, unix.ENOTCONN
	case s.failed != 0:
		return message{}, s.takeError()
	case s.ended:
		return message{}, 0
	case s.peer != nil || s.connecting:
		return message{}, unix.EAGAIN
	}
	return message{}, unix.ENOTCONN
}

func (s *socket) room(size int) (int, unix.Errno) {
	switch {
	case s.family == unix.AF_UNIX:
		return s.unixRoom(size)
	case s.datagrams():
		return size, 0
	case s.failed != 0:
		return 0, s.takeError()
	case s.connecting:
		return 0, unix.EAGAIN
	case s.peer == nil || s.shut:
		return 0, unix.EPIPE
	}
	return s.streamRoom(size)
}

func (s *socket) write(m message) unix.Errno {
	switch {
	case s.family == unix.AF_NETLINK:
		s.answerNetlink(m.data)
	case s.datagrams() && s.isIP():
		return s.sendDatagram(m)
	case s.datagrams():
		return s.sendNamed(m)
	default:
		s.writeConnection(m)
	}
	return 0
}

func (t *thread) shutdown(s *socket) int64 {
	how := t.int(1)
	if how < unix.SHUT_RD || how > unix.SHUT_RDWR {
		return failure(unix.EINVAL)
	}
	if s.connecting {
		s.abort(unix.ECONNRESET)
		s.renew(t.file(0)).failed = unix.ECONNRESET
		return 0
	}
	errno := s.shutdown(how != unix.SHUT_WR, how != unix.SHUT_RD)
	s.notify(s.events())
	return failure(errno)
}

// shutdown ends the reading or the writing of a socket, even if it fails with ENOTCONN.
func (s *socket) shutdown(reads, writes bool) unix.Errno {
	connected := s.connected()
	switch {
	case s.listening && s.isIP():
		if reads {
			s.stopListening()
		}
		return 0
	case connected && s.isTCP():
		if s.dialed = false; writes {
			s.shutWrite()
		}
	case connected && s.family == unix.AF_UNIX && !s.datagrams():
		s.hangUp(reads, writes)
	}
	s.ended, s.shut = s.ended || reads, s.shut || writes
	return errnoUnless(connected || !s.isIP(), unix.ENOTCONN)
}

func (s *socket) close() {
	if s.closed = true; s.isIP() {
		s.unbindPort()
	}
	delete(s.machine.names, s.name)
	if !s.datagrams() {
		s.closeConnection()
	}
	s.discard()
}

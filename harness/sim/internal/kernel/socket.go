//go:build linux && amd64

package kernel

import (
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A socket is an IPv4 or a Unix socket. There is no IPv6; programs then use IPv4.
type socket struct {
	queue
	buffer        // what has arrived
	connection    // of all kinds but SOCK_DGRAM
	machine       *Machine
	family, kind  int
	local, remote address
	binding       *binding // under which its machine lists it; may be nil
	receiver      *socket  // of a Unix datagram socket
	owner         unix.Ucred
	closed        bool
	failed        unix.Errno // not yet reported

	options  map[[2]int][]byte // by level and name
	timeouts map[int]time.Duration
}

func (m *Machine) newSocket(family, kind int) *socket {
	s := &socket{machine: m, family: family, kind: kind, local: address{family: family}}
	if family == unix.AF_INET {
		s.local = inet(netip.IPv4Unspecified(), 0)
	}
	return s
}

const socketFlags = unix.SOCK_CLOEXEC | unix.SOCK_NONBLOCK

func (t *thread) newSocket() *socket {
	s := t.machine.newSocket(t.int(0), t.int(1)&^socketFlags)
	s.owner = unix.Ucred{Pid: int32(t.process.id), Uid: t.process.uid, Gid: t.process.gid}
	return s
}

// attachSocket opens a descriptor for a socket. Its placeholder is a real Unix socket.
func (t *thread) attachSocket(s *socket, flags uint64) int64 {
	return t.attach(t.Inject(unix.SYS_SOCKET, unix.AF_UNIX, unix.SOCK_STREAM|flags&socketFlags), s, flags)
}

func (t *thread) socket() int64 {
	switch s, protocol := t.newSocket(), t.int(2); {
	case s.family == unix.AF_NETLINK && protocol == unix.NETLINK_ROUTE:
		return t.attachSocket(s, t.args[1])
	case s.family != unix.AF_INET && s.family != unix.AF_UNIX:
		return failure(unix.EAFNOSUPPORT)
	case s.kind == unix.SOCK_RAW, protocol != 0 && protocol != unix.IPPROTO_TCP && protocol != unix.IPPROTO_UDP:
		return failure(unix.EPROTONOSUPPORT)
	default:
		return t.attachSocket(s, t.args[1])
	}
}

func (t *thread) socketpair() int64 {
	result := t.execute()
	if result == 0 {
		a, b := t.newSocket(), t.newSocket()
		a.peer, a.receiver, a.remote, b.peer, b.receiver, b.remote = b, b, b.local, a, a, a.local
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

// datagrams reports whether the socket has no connections.
func (s *socket) datagrams() bool { return s.kind == unix.SOCK_DGRAM || s.family == unix.AF_NETLINK }

func (t *thread) bind(s *socket) int64 {
	a := t.loadAddress(t.args[1], t.args[2])
	switch {
	case s.family == unix.AF_NETLINK:
		return 0
	case a.family != s.family || s.binding != nil:
		return failure(unix.EINVAL)
	case a.family == unix.AF_INET && t.machine.route(a.Addr()) != t.machine:
		return failure(unix.EADDRNOTAVAIL)
	case a.family == unix.AF_INET:
		return failure(s.bindPort(a.AddrPort))
	case a.path != "" && a.path[0] != 0:
		if result := t.execute(); result != 0 { // it creates the file
			return result
		}
	}
	b, errno := t.binding(s.kind, a)
	if errno != 0 {
		return failure(errno)
	}
	return failure(s.register(b, a))
}

// bindPort binds an IPv4 socket. Port 0 means any.
func (s *socket) bindPort(at netip.AddrPort) unix.Errno {
	if at.Port() == 0 {
		at = netip.AddrPortFrom(at.Addr(), s.machine.freePort(s.kind, at.Addr()))
	}
	return s.register(binding{kind: s.kind, at: at}, inet(at.Addr(), at.Port()))
}

// register lists the socket with its machine. Of several with SO_REUSEPORT, the first gets all.
func (s *socket) register(b binding, a address) unix.Errno {
	if s.machine.find(b) == nil {
		s.machine.bound[b], s.binding = s, &b
	} else if s.options[[2]int{unix.SOL_SOCKET, unix.SO_REUSEPORT}] == nil {
		return unix.EADDRINUSE
	}
	s.local = a
	return 0
}

// source gives an IPv4 socket a port if it has none, and returns its address for a destination.
func (s *socket) source(to netip.Addr) address {
	if s.local.Port() == 0 {
		s.bindPort(s.local.AddrPort) // a free port is always found
	}
	switch {
	case !s.local.Addr().IsUnspecified():
		return s.local
	case to.IsLoopback():
		return inet(loopback, s.local.Port())
	}
	return inet(s.machine.Addresses[0], s.local.Port())
}

func (t *thread) connect(s *socket) int64 {
	to := t.loadAddress(t.args[1], t.args[2])
	if to.family == unix.AF_INET && to.Addr().IsUnspecified() {
		to = inet(loopback, to.Port())
	}
	switch {
	case to.family == unix.AF_UNSPEC || s.family == unix.AF_NETLINK:
		s.remote, s.receiver = address{}, nil
		return 0
	case to.family != s.family:
		return failure(unix.EAFNOSUPPORT)
	case to.family == unix.AF_INET && t.machine.route(to.Addr()) == nil:
		return failure(unix.ENETUNREACH)
	}
	b, errno := t.binding(s.kind, to)
	switch {
	case errno != 0:
		return failure(errno)
	case s.datagrams():
		return failure(s.aim(to, b))
	}
	return t.dial(s, to, b)
}

func (t *thread) socketName(s *socket) int64 {
	a := s.local
	switch {
	case s.family == unix.AF_NETLINK:
		a.path = netlinkName
	case t.nr == unix.SYS_GETSOCKNAME:
	case s.remote.family == unix.AF_UNSPEC || !s.datagrams() && (s.peer == nil || s.reset):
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

// setsockopt remembers an option. Only time limits, SO_LINGER and SO_REUSEPORT have an effect.
func (t *thread) setsockopt(s *socket) int64 {
	const longest = 256
	level, name := t.int(1), t.int(2)
	if s.options == nil {
		s.options, s.timeouts = make(map[[2]int][]byte), make(map[int]time.Duration)
	}
	s.options[[2]int{level, name}] = tracee.ReadAll[byte](t.Thread, t.args[3], int(min(uint32(t.args[4]), longest)))
	switch {
	case level != unix.SOL_SOCKET:
	case name == unix.SO_RCVTIMEO || name == unix.SO_SNDTIMEO:
		v := load[unix.Timeval](t, t.args[3])
		s.timeouts[name] = time.Duration(v.Nano())
	case name == unix.SO_LINGER:
		s.abortive = load[unix.Linger](t, t.args[3]) == unix.Linger{Onoff: 1}
	}
	return 0
}

func (t *thread) getsockopt(s *socket) int64 {
	const longest = 256
	level, name := t.int(1), t.int(2)
	value, set := s.options[[2]int{level, name}]
	room := min(load[uint32](t, t.args[4]), longest)
	number := func(n int) []byte { return tracee.Bytes([]int32{int32(n)}) }
	switch socket := level == unix.SOL_SOCKET; {
	case socket && name == unix.SO_ERROR:
		value = number(int(s.takeError()))
	case socket && name == unix.SO_TYPE:
		value = number(s.kind)
	case socket && name == unix.SO_DOMAIN:
		value = number(s.family)
	case socket && name == unix.SO_ACCEPTCONN && s.listening:
		value = number(1)
	case socket && name == unix.SO_PEERCRED && s.peer != nil:
		value = tracee.Bytes([]unix.Ucred{s.peer.owner})
	case set:
	case socket && (name == unix.SO_RCVBUF || name == unix.SO_SNDBUF):
		value = number(window / 4)
	case level == unix.IPPROTO_IP && name == unix.IP_OPTIONS:
	default:
		value = make([]byte, room)
	}
	value = value[:min(int(room), len(value))]
	t.Store(t.args[3], value)
	store(t, t.args[4], uint32(len(value)))
	return 0
}

func (s *socket) events() uint32 {
	events := uint32(unix.POLLOUT)
	if !s.datagrams() {
		events = s.connectionEvents()
	}
	if len(s.messages) > 0 {
		events |= unix.POLLIN
	}
	if s.failed != 0 {
		events |= unix.POLLERR
	}
	return events
}

func (s *socket) read(limit int, peek bool) (message, unix.Errno) {
	switch {
	case len(s.messages) > 0 && s.datagrams():
		return s.next(limit, peek), 0
	case len(s.messages) > 0:
		return s.readConnection(limit, peek), 0
	case s.failed != 0:
		return message{}, s.takeError()
	case s.ended || limit == 0:
		return message{}, 0
	case s.peer == nil && !s.connecting && !s.datagrams():
		return message{}, unix.ENOTCONN
	}
	return message{}, unix.EAGAIN
}

func (s *socket) room() (int, unix.Errno) {
	switch {
	case s.failed != 0:
		return 0, s.takeError()
	case s.datagrams():
		return unlimited, 0
	case s.connecting:
		return 0, unix.EAGAIN
	case s.peer == nil || s.shut:
		return 0, unix.EPIPE
	case s.unacknowledged >= window:
		return 0, unix.EAGAIN
	case s.kind == unix.SOCK_SEQPACKET:
		return unlimited, 0
	}
	return window - s.unacknowledged, 0
}

func (s *socket) write(m message) unix.Errno {
	switch {
	case s.family == unix.AF_NETLINK:
		s.answerNetlink(m.data)
	case s.datagrams():
		return s.sendDatagram(m)
	default:
		s.writeConnection(m)
	}
	return 0
}

func (s *socket) close() {
	if s.closed = true; s.binding != nil {
		delete(s.machine.bound, *s.binding)
	}
	if !s.datagrams() {
		s.closeConnection()
	}
	s.discard()
}

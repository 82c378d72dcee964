//go:build linux && amd64

package kernel

import "golang.org/x/sys/unix"

const (
	maxDatagram = 65507
	maxQueued   = 1 << 20 // bytes in a socket that nobody reads; further datagrams are lost
)

// aim serves connect for a datagram socket.
func (s *socket) aim(to address, b binding) unix.Errno {
	if s.family == unix.AF_INET {
		s.local = s.source(to.Addr())
	} else if s.receiver = s.machine.find(b); s.receiver == nil {
		return unix.ECONNREFUSED
	}
	s.remote = to
	return 0
}

func (s *socket) sendDatagram(m message) unix.Errno {
	to := m.address
	if to.family == unix.AF_UNSPEC {
		to = s.remote
	}
	switch {
	case to.family != s.family:
		return unix.EDESTADDRREQ
	case s.family == unix.AF_UNIX:
		return s.sendLocally(m)
	case len(m.data) > maxDatagram:
		return unix.EMSGSIZE
	}
	target := s.machine.route(to.Addr())
	if target == nil {
		return unix.ENETUNREACH
	}
	m.address = s.source(to.Addr())
	g := segment{effect: func() {
		if r := target.find(binding{kind: s.kind, at: to.AddrPort}); r != nil {
			r.take(m)
		} else if target == s.machine && s.remote == to { // so that a lookup fails at once without a name server
			s.failed = unix.ECONNREFUSED
			s.notify(unix.POLLERR)
		}
	}}
	deliver := func() {
		if g.arrived && !g.held {
			g.effect()
		}
	}
	p := packet{machine: s.machine, from: m.address, to: to, data: m.data, once: true}
	p.hold = func() (release func()) {
		g.held = true
		return func() {
			g.held = false
			deliver()
		}
	}
	p.carry(func() {
		g.arrived = true
		deliver()
	})
	return 0
}

// sendLocally sends a datagram on a Unix socket.
func (s *socket) sendLocally(m message) unix.Errno {
	r := s.receiver
	if m.address.family != unix.AF_UNSPEC {
		b, errno := s.machine.world.thread.binding(s.kind, m.address)
		if errno != 0 {
			return errno
		}
		r = s.machine.find(b)
	}
	if r == nil || r.closed {
		return unix.ECONNREFUSED
	}
	m.address = s.local
	r.take(m)
	return 0
}

func (s *socket) take(m message) {
	if s.size < maxQueued {
		s.push(m)
		s.notify(unix.POLLIN)
	}
}

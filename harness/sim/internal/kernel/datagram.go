//go:build linux && amd64

package kernel

import (
	"math"

	"golang.org/x/sys/unix"
)

const maxDatagram = 65507

// sendDatagram sends a UDP datagram.
func (s *socket) sendDatagram(m message) unix.Errno {
	if s.local.Port() == 0 && s.bindPort(s.local.AddrPort) != 0 {
		return unix.EAGAIN
	}
	if m.address.family == unix.AF_UNSPEC {
		m.address = s.remote
	}
	to, target, errno := s.destination(m.address)
	switch {
	case len(m.data) > math.MaxUint16:
		return unix.EMSGSIZE
	case m.address.family == unix.AF_UNSPEC:
		return unix.EDESTADDRREQ
	case errno != 0:
		return errno
	case to.Port() == 0:
		return unix.EINVAL
	case len(m.data) > maxDatagram:
		return unix.EMSGSIZE
	case s.failed != 0:
		return s.takeError()
	case s.shut:
		return unix.EPIPE
	}
	from, errno := s.source(to.Addr())
	if errno != 0 {
		return errno
	}
	p := packet{machine: s.machine, from: from, to: to, data: m.data, once: true}
	var g segment
	number := s.machine.world.Tape.Sent(p.flow(), p.data)
	deliver := func() {
		if g.arrived && !g.held {
			s.machine.world.Tape.Arrived(p.flow(), number)
			s.deliverDatagram(p, m.fields, target)
		}
	}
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

// deliverDatagram hands a datagram of the socket to its receiver. If there is none, a connected
// socket gets an error.
func (s *socket) deliverDatagram(p packet, fields ipFields, target *Machine) {
	switch r := target.receiver(s, p.from.AddrPort, p.to.AddrPort); {
	case r != nil:
		r.take(message{data: p.data, address: r.inet(p.from.AddrPort), destination: p.to.Addr(), fields: fields})
	case p.to.AddrPort == nameServer:
		if response := target.world.answerDNS(p.data); response != nil {
			s.take(message{data: response, address: p.to, destination: p.from.Addr()})
		}
	case s.remote == p.to:
		packet{machine: target, from: p.to, to: p.from, once: true}.carry(func() {
			s.failed = unix.ECONNREFUSED
			s.notify(unix.POLLERR)
		})
	}
}

// take queues a datagram, unless the socket's buffer is full.
func (s *socket) take(m message) {
	if _, room := s.buffers(); s.size < room {
		s.push(m)
		s.notify(unix.POLLIN)
	}
}

//go:build linux && amd64

package kernel

import (
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// The ports that sockets get if they ask for none.
const firstEphemeral, ephemeralPorts = 32768, 28232

// timeWait is how long a connection keeps its port, on the side that has closed it first.
const timeWait = time.Minute

// A port is a TCP or UDP port.
type port struct {
	kind   int // SOCK_STREAM or SOCK_DGRAM
	lite   bool
	number uint16
}

// ports holds the IP sockets of a machine.
type ports struct {
	bound    map[port][]*socket // the oldest first; without the sockets from accept
	streams  []*socket          // its open TCP connections
	closing  []*socket          // its connections in TIME_WAIT, the oldest first
	lastPort uint16
	freed    []port // the last few that servers have given up, if the world reuses those
}

func (s *socket) port() port { return s.portOf(s.local.Port()) }

// portOf returns a port of the socket's protocol.
func (s *socket) portOf(number uint16) port { return port{s.kind, s.lite, number} }

// speaks reports whether the socket can use the version of IP that an address has.
func (s *socket) speaks(ip netip.Addr) bool {
	own := s.local.Addr()
	return own.Is4() == ip.Is4() || own == netip.IPv6Unspecified() && !s.onlyIPv6
}

// covers reports whether the socket gets what is sent to an address.
func (s *socket) covers(ip netip.Addr) bool {
	return s.local.Addr() == ip || s.local.Addr().IsUnspecified() && s.speaks(ip)
}

// conflicts reports whether another socket keeps s from having its address; see socket(7).
func (s *socket) conflicts(other *socket) bool {
	switch {
	case other == s, other.port() != s.port(), other.reset:
		return false
	case s.reusePort && other.reusePort, s.reuseAddress && other.reuseAddress && !other.listening:
		return false
	}
	return s.covers(other.local.Addr()) || other.covers(s.local.Addr())
}

// inUse reports whether any other socket conflicts with s.
func (s *socket) inUse() bool {
	m := s.machine
	m.endTimeWait()
	return slices.ContainsFunc(m.bound[s.port()], s.conflicts) ||
		slices.ContainsFunc(m.streams, s.conflicts) || slices.ContainsFunc(m.closing, s.conflicts)
}

// bindPort binds an IP socket. Port 0 means any.
func (s *socket) bindPort(at netip.AddrPort) unix.Errno {
	m, before := s.machine, s.local
	if s.local = s.inet(at); at.Port() == 0 {
		s.local = s.inet(netip.AddrPortFrom(at.Addr(), m.freePort(s)))
	}
	if s.local.Port() == 0 || at.Port() != 0 && s.inUse() {
		s.local = before
		return unix.EADDRINUSE
	}
	m.bound[s.port()] = append(m.bound[s.port()], s)
	return 0
}

// freePort returns the next port for s that no socket is bound to, or 0. Linux picks one at random,
// so it may also be one that has just become free.
func (m *Machine) freePort(s *socket) uint16 {
	for _, p := range slices.Backward(m.freed) {
		has := func(other *socket) bool { return other.port() == p }
		if p == s.portOf(p.number) && m.bound[p] == nil && !slices.ContainsFunc(m.streams, has) && !slices.ContainsFunc(m.closing, has) {
			return p.number
		}
	}
	for range ephemeralPorts {
		if m.lastPort = (m.lastPort + 1) % ephemeralPorts; m.bound[s.portOf(firstEphemeral+m.lastPort)] == nil {
			return firstEphemeral + m.lastPort
		}
	}
	return 0
}

// source gives an IP socket a port if it has none, and returns its address for a destination.
func (s *socket) source(to netip.Addr) (address, unix.Errno) {
	if s.local.Port() == 0 && s.bindPort(s.local.AddrPort) != 0 {
		return address{}, unix.EADDRNOTAVAIL
	}
	ip := s.local.Addr()
	switch {
	case !ip.IsUnspecified():
	case to.IsLoopback():
		ip = loopbackFor(to)
	default:
		ip = s.machine.Addresses[0]
	}
	return s.inet(netip.AddrPortFrom(ip, s.local.Port())), 0
}

// unbindPort frees the port of a socket that is being closed.
func (s *socket) unbindPort() {
	m, p := s.machine, s.port()
	if m.bound[p] = remove(m.bound[p], s); len(m.bound[p]) == 0 {
		delete(m.bound, p)
	}
	const kept = 8
	if m.world.Surroundings.Ports && p.number-firstEphemeral < ephemeralPorts && !s.remote.IsValid() {
		m.freed = append(m.freed[max(0, len(m.freed)+1-kept):], p)
	}
}

// beginTimeWait lets a closed connection keep its port.
func (s *socket) beginTimeWait() {
	m := s.machine
	m.endTimeWait()
	s.closedAt, m.closing = m.world.now, append(m.closing, s)
}

func (m *Machine) endTimeWait() {
	for len(m.closing) > 0 && m.world.now-m.closing[0].closedAt >= timeWait {
		m.closing[0], m.closing = nil, m.closing[1:]
	}
}

// receiver returns the socket that gets a datagram or a new connection, or nil. A connected socket
// comes first, and then one with exactly that address. Sockets with SO_REUSEPORT share the senders.
func (m *Machine) receiver(sender *socket, from, to netip.AddrPort) *socket {
	var best []*socket
	highest := 0
	for _, s := range m.bound[sender.portOf(to.Port())] {
		rank := 1
		switch {
		case !s.covers(to.Addr()), s.kind == unix.SOCK_STREAM && !s.listening, s.remote.IsValid() && s.remote.AddrPort != from:
			continue
		case s.remote.IsValid():
			rank = 3
		case s.local.Addr() == to.Addr():
			rank = 2
		}
		if rank > highest || rank == highest && !s.reusePort {
			best, highest = nil, rank
		}
		if rank == highest {
			best = append(best, s)
		}
	}
	if len(best) == 0 {
		return nil
	}
	return best[int(from.Port())%len(best)]
}

// Listening returns the addresses at which the machine accepts TCP connections, sorted.
func (m *Machine) Listening() (all []netip.AddrPort) {
	for _, sockets := range m.bound {
		for _, s := range sockets {
			if s.listening && s.speaks(loopback) {
				all = append(all, s.local.AddrPort)
			}
		}
	}
	slices.SortFunc(all, netip.AddrPort.Compare)
	return slices.Compact(all)
}

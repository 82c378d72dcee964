//go:build linux && amd64

package kernel

import (
	"encoding/binary"
	"net/netip"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// An address is that of an IP socket or a Unix socket. The zero value is none.
type address struct {
	family         int
	netip.AddrPort        // valid for IP; an IPv4 address is never mapped, whatever the family
	path           string // begins with a zero if it is abstract
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// loopbackFor returns the loopback address of the same version as ip.
func loopbackFor(ip netip.Addr) netip.Addr {
	if ip.Is6() {
		return netip.IPv6Loopback()
	}
	return loopback
}

// inet returns an IP address as the socket reports it.
func (s *socket) inet(at netip.AddrPort) address { return address{family: s.family, AddrPort: at} }

// loadAddress reads a sockaddr. An IP address is not valid if the sockaddr is too short for it.
func (t *thread) loadAddress(at, size uint64) address {
	const shortestIPv6 = 24 // it need not have a scope
	if size = uint64(uint32(size)); at == 0 || size < 2 {
		return address{}
	}
	b := tracee.ReadAll[byte](t.Thread, at, int(min(size, unix.SizeofSockaddrUnix)))
	a := address{family: int(binary.LittleEndian.Uint16(b))}
	switch {
	case a.family == unix.AF_INET && len(b) >= unix.SizeofSockaddrInet4:
		a.AddrPort = netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[4:])), binary.BigEndian.Uint16(b[2:]))
	case a.family == unix.AF_INET6 && len(b) >= shortestIPv6:
		a.AddrPort = netip.AddrPortFrom(netip.AddrFrom16([16]byte(b[8:])).Unmap(), binary.BigEndian.Uint16(b[2:]))
	case a.family == unix.AF_UNIX && len(b) > 2 && b[2] == 0:
		a.path = string(b[2:])
	case a.family == unix.AF_UNIX:
		a.path, _, _ = strings.Cut(string(b[2:]), "\x00")
	}
	return a
}

// bytes returns the address as a sockaddr.
func (a address) bytes() []byte {
	b := binary.LittleEndian.AppendUint16(nil, uint16(a.family))
	switch {
	case a.family == unix.AF_UNSPEC:
		return nil
	case a.family == unix.AF_INET:
		return append(append(binary.BigEndian.AppendUint16(b, a.Port()), a.Addr().AsSlice()...), make([]byte, 8)...)
	case a.family == unix.AF_INET6:
		ip, unused := a.Addr().As16(), make([]byte, 4)
		return append(append(append(binary.BigEndian.AppendUint16(b, a.Port()), unused...), ip[:]...), unused...)
	case a.path != "" && a.path[0] != 0:
		return append(append(b, a.path...), 0)
	}
	return append(b, a.path...)
}

// storeAddress writes a sockaddr, unless at is 0. size points to the room for it, and gets its
// length.
func (t *thread) storeAddress(a address, at, size uint64) {
	if at != 0 {
		b := a.bytes()
		t.Store(at, b[:min(uint32(len(b)), load[uint32](t, size))])
		store(t, size, uint32(len(b)))
	}
}

// check returns the error of a call in which the socket cannot use an address.
func (s *socket) check(a address) unix.Errno {
	switch {
	case a.family == s.family && s.isIP() == a.IsValid():
		return 0
	case s.family == unix.AF_INET && a.family != unix.AF_INET:
		return unix.EAFNOSUPPORT
	}
	return unix.EINVAL
}

// destination returns where an IP socket sends what is addressed to a, and the machine there.
func (s *socket) destination(a address) (address, *Machine, unix.Errno) {
	if a.family == unix.AF_INET && s.kind == unix.SOCK_DGRAM { // an IPv6 socket accepts that too
		a.family = s.family
	}
	if errno := s.check(a); errno != 0 {
		return a, nil, errno
	}
	if a.Addr().IsUnspecified() {
		a.AddrPort = netip.AddrPortFrom(loopbackFor(a.Addr()), a.Port())
	}
	own, target := s.local.Addr(), s.machine.route(a.Addr())
	switch {
	case target == nil, !s.speaks(a.Addr()):
		return a, nil, unix.ENETUNREACH
	case own.IsLoopback() && target != s.machine:
		return a, nil, unix.EINVAL
	}
	return a, target, 0
}

// route returns the machine with an address, as m sees it, or nil.
func (m *Machine) route(ip netip.Addr) *Machine {
	if ip.IsLoopback() || ip.IsUnspecified() {
		return m
	}
	return m.world.hosts[ip]
}

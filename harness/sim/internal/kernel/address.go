//go:build linux && amd64

package kernel

import (
	"encoding/binary"
	"net/netip"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// An address is that of an IPv4 socket or a Unix socket. The zero value is none.
type address struct {
	family int
	netip.AddrPort
	path string // begins with a zero if it is abstract
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

func inet(ip netip.Addr, port uint16) address {
	return address{family: unix.AF_INET, AddrPort: netip.AddrPortFrom(ip, port)}
}

// loadAddress reads a sockaddr.
func (t *thread) loadAddress(at, size uint64) address {
	if at == 0 || size < 2 {
		return address{}
	}
	b := tracee.ReadAll[byte](t.Thread, at, int(min(size, unix.SizeofSockaddrUnix)))
	a := address{family: int(binary.LittleEndian.Uint16(b))}
	switch {
	case a.family == unix.AF_INET && len(b) >= 8:
		return inet(netip.AddrFrom4([4]byte(b[4:])), binary.BigEndian.Uint16(b[2:]))
	case a.family == unix.AF_UNIX && len(b) > 2 && b[2] == 0:
		a.path = string(b[2:])
	case a.family == unix.AF_UNIX:
		a.path, _, _ = strings.Cut(string(b[2:]), "\x00")
	}
	return a
}

// storeAddress writes a sockaddr, unless at is 0. size points to the room for it, and gets its
// length.
func (t *thread) storeAddress(a address, at, size uint64) {
	if at == 0 {
		return
	}
	b := binary.LittleEndian.AppendUint16(nil, uint16(a.family))
	switch {
	case a.family == unix.AF_INET:
		b = append(append(binary.BigEndian.AppendUint16(b, a.Port()), a.Addr().AsSlice()...), make([]byte, 8)...)
	case a.family == unix.AF_UNSPEC:
		b = nil
	case a.path != "" && a.path[0] != 0:
		b = append(append(b, a.path...), 0)
	default:
		b = append(b, a.path...)
	}
	t.Store(at, b[:min(uint32(len(b)), load[uint32](t, size))])
	store(t, size, uint32(len(b)))
}

// A binding is an address at which a socket of a machine is found.
type binding struct {
	kind int // SOCK_STREAM and so on
	at   netip.AddrPort
	name string // of an abstract Unix socket
	file fileID // of any other one
}

// binding returns what an address means to the thread's machine.
func (t *thread) binding(kind int, a address) (binding, unix.Errno) {
	if a.family == unix.AF_INET {
		return binding{kind: kind, at: a.AddrPort}, 0
	}
	if a.path == "" || a.path[0] == 0 {
		return binding{kind: kind, name: a.path}, 0
	}
	id, ok := t.machine.identify(t.locate(unix.AT_FDCWD, a.path, true))
	if !ok {
		return binding{}, unix.ENOENT
	}
	return binding{kind: kind, file: id}, 0
}

// find returns the socket that gets what is sent to a binding, or nil.
func (m *Machine) find(b binding) *socket {
	if s := m.bound[b]; s != nil || !b.at.IsValid() {
		return s
	}
	b.at = netip.AddrPortFrom(netip.IPv4Unspecified(), b.at.Port())
	return m.bound[b]
}

// route returns the machine with an address, as m sees it, or nil.
func (m *Machine) route(ip netip.Addr) *Machine {
	if ip.IsLoopback() || ip.IsUnspecified() {
		return m
	}
	return m.world.hosts[ip]
}

// freePort returns the next port for a socket that has not asked for one.
func (m *Machine) freePort(kind int, ip netip.Addr) uint16 {
	const first, count = 32768, 28232
	for {
		m.lastPort = (m.lastPort + 1) % count
		if port := first + m.lastPort; m.find(binding{kind: kind, at: netip.AddrPortFrom(ip, port)}) == nil {
			return port
		}
	}
}

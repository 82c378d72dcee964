//go:build linux && amd64

package kernel

import (
	"net/netip"

	"golang.org/x/sys/unix"

	"rift/internal/wire"
)

// Tap returns a tap that sees the machine's requests to others, and their responses, until Untap.
func (m *Machine) Tap(services []netip.AddrPort) *wire.Tap {
	m.tap = wire.NewTap(m.Addresses[0], services, m.world.Now)
	return m.tap
}

// Untap removes the machine's tap.
func (m *Machine) Untap() { m.tap = nil }

// passTaps shows the taps at both ends a segment that is being sent. One of them may hold it.
func (s *socket) passTaps(data []byte, hold func() (release func())) {
	w := s.machine.world
	if s.peer == nil || s.peer.machine == s.machine || s.machine.Harness || s.peer.machine.Harness {
		return
	}
	for _, m := range []*Machine{s.machine, s.peer.machine} {
		if m.tap != nil && m.tap.See(s.outgoing(), data, hold) {
			w.changed = true
		}
	}
}

// Reset aborts both ends of the connection between two addresses, as if each had got a reset from
// the network. It returns how many were open.
func (w *World) Reset(one, other netip.AddrPort) (ends int) {
	for _, end := range [][2]netip.AddrPort{{one, other}, {other, one}} {
		for _, s := range w.hosts[end[0].Addr()].streams {
			if s.local.AddrPort == end[0] && s.remote.AddrPort == end[1] && s.connected() {
				s.abort(unix.ECONNRESET)
				ends++
			}
		}
	}
	return ends
}

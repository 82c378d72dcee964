//go:build linux && amd64

package kernel

import (
	"cmp"
	"time"

	"golang.org/x/sys/unix"
)

// This file lets a TCP connection notice that its peer is gone; see tcp(7).

// The defaults of TCP_KEEPIDLE, TCP_KEEPINTVL and TCP_KEEPCNT.
const (
	keepaliveIdle     = 2 * time.Hour
	keepaliveInterval = 75 * time.Second
	keepaliveProbes   = 9
)

// supervise schedules the next look at a connection that has SO_KEEPALIVE or TCP_USER_TIMEOUT.
func (s *socket) supervise() {
	w, next := s.machine.world, never
	w.cancel(s.nextLook)
	if s.nextLook = nil; s.peer == nil || s.reset || !s.isIP() {
		return
	}
	switch {
	case s.keepalive && s.probes > 0:
		next = w.now + cmp.Or(s.keepInterval, keepaliveInterval)
	case s.keepalive:
		next = max(s.heard+cmp.Or(s.keepIdle, keepaliveIdle), w.now+time.Second)
	}
	if s.userTimeout > 0 {
		next = min(next, w.now+max(0, s.userTimeout-s.overdue()))
	}
	if next != never {
		s.nextLook = w.at(next, s.look)
	}
}

// overdue returns for how long the oldest segment that has not arrived has been on its way, or for
// how long the peer has had no room for any.
func (s *socket) overdue() time.Duration {
	if s.stalled() || len(s.underway) > 0 && s.underway[0].arrived && s.peer.machine.off {
		return s.machine.world.now - max(s.underway[0].sent, s.delivered)
	}
	for _, g := range s.underway {
		if !g.arrived {
			return s.machine.world.now - g.sent
		}
	}
	return 0
}

// look gives up a connection whose data does not arrive, and probes one that is idle.
func (s *socket) look() {
	defer s.supervise()
	now, overdue := s.machine.world.now, s.overdue()
	idle, due := now-s.heard, cmp.Or(s.keepIdle, keepaliveIdle)+time.Duration(s.probes)*cmp.Or(s.keepInterval, keepaliveInterval)
	switch {
	case s.reset:
	case s.userTimeout > 0 && overdue >= s.userTimeout:
		s.timeOut()
	case !s.keepalive || overdue > 0 || idle < due:
	case s.userTimeout > 0 && s.probes > 0 && idle >= s.userTimeout, s.userTimeout == 0 && s.probes >= cmp.Or(s.keepProbes, keepaliveProbes):
		s.timeOut()
	case !s.reachesPeer():
		s.probes++
	case s.peer.reset:
		s.abort(unix.ECONNRESET)
	default:
		s.heard, s.probes = now, 0
	}
}

// reachesPeer reports whether the peer's machine would respond to a probe now.
func (s *socket) reachesPeer() bool {
	w, own, other := s.machine.world, s.local.Addr(), s.remote.Addr()
	return s.peer.machine == s.machine || !s.peer.machine.off && !w.Link(own, other).Cut() && !w.Link(other, own).Cut()
}

// timeOut ends the connection without telling the peer.
func (s *socket) timeOut() {
	s.underway = nil
	s.abort(unix.ETIMEDOUT)
}

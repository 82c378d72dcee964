//go:build linux && amd64

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"
)

// This file has flow control. TCP data that the receiver has no room for stays with the sender, and
// so does a FIN behind it. A reset loses both.

// window returns how much the socket may have sent that its peer has not read.
func (s *socket) window() int {
	own, _ := s.buffers()
	if s.peer == nil || !s.isIP() {
		return own
	}
	_, peers := s.peer.buffers()
	return own + peers
}

// writable reports whether the send buffer has enough room for POLLOUT. As on Linux, that takes a
// third of the buffer for TCP, and three quarters for a Unix socket. A write needs less.
func (s *socket) writable() bool {
	own, _ := s.buffers()
	if s.isIP() {
		return 3*(s.window()-s.unacknowledged) >= own
	}
	return 4*s.unacknowledged <= own
}

// streamRoom is like room, for a stream that can be written.
func (s *socket) streamRoom(size int) (int, unix.Errno) {
	free := max(0, s.window()-s.unacknowledged)
	return free, errnoUnless(free > 0 || size == 0, unix.EAGAIN)
}

// acknowledge notes that the receiver has read some bytes of the socket.
func (s *socket) acknowledge(n int) {
	was := s.writable()
	if s.unacknowledged -= n; !was && s.writable() {
		s.notify(unix.POLLOUT)
	}
}

// freeSpace returns the room in the receive buffer. The last segment may have exceeded it.
func (s *socket) freeSpace() int {
	_, size := s.buffers()
	return size - s.size
}

// stalled reports whether the next segment has to wait until the peer reads.
func (s *socket) stalled() bool {
	return len(s.underway) > 0 && s.underway[0].size > 0 && s.peer.freeSpace() <= 0 && !s.peer.reset
}

// probeWindow sends a packet to a peer that has forgotten the connection, which then resets it.
func (s *socket) probeWindow() {
	packet{machine: s.machine, from: s.local, to: s.remote}.carry(s.deliver)
}

// dropUnsent drops the segments from the first one that the peer has no room for.
func (s *socket) dropUnsent() {
	if s.peer == nil {
		return
	}
	free := s.peer.freeSpace()
	for i, g := range s.underway {
		if g.size > 0 && free <= 0 {
			s.underway = slices.Delete(s.underway, i, len(s.underway))
			return
		}
		free -= g.size
	}
}

// queued returns the value of SIOCOUTQ. For TCP, it does not count what the peer has received.
func (s *socket) queued() (n int) {
	switch {
	case !s.isIP():
		return s.unacknowledged
	case s.reset:
		return 0
	}
	for _, g := range s.underway {
		n += g.size
	}
	return n
}

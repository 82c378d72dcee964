//go:build linux && amd64

package kernel

import (
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/wire"
)

const maxSegment = 64 << 10

// connection is the state of a socket towards its peer.
type connection struct {
	listening  bool
	backlog    []*socket // the connections that have not been accepted
	maxBacklog int

	connecting     bool
	dialed         bool       // connect has not reported its success yet
	peer           *socket    // nil until the connection is established, and for UDP
	underway       []*segment // that it has sent, in order
	unacknowledged int        // bytes that its peer has not read
	shut           bool       // it can send no more
	shutFirst      bool       // it has sent a FIN before it received one
	ended          bool       // reads no longer wait
	finished       bool       // it has received a FIN
	reset          bool

	delivered time.Duration // when a segment last took effect
	keepsPort bool          // it goes through TIME_WAIT, if it closes first
	closedAt  time.Duration // only in TIME_WAIT

	heard    time.Duration // when it last had a sign of its peer
	probes   int           // of keepalive, without a response
	nextLook *timer        // see supervise
}

// A segment is something that is sent on a connection. Segments take effect in order.
type segment struct {
	effect  func()
	size    int // of its data
	sent    time.Duration
	arrived bool
	held    bool // by a MessageTrap
}

func (s *socket) outgoing() wire.Flow {
	return wire.Flow{From: s.local.AddrPort, To: s.remote.AddrPort}
}

func (s *socket) incoming() wire.Flow {
	return wire.Flow{From: s.remote.AddrPort, To: s.local.AddrPort}
}

// send sends a segment to the peer.
func (s *socket) send(data []byte, effect func()) {
	w := s.machine.world
	g := &segment{effect: effect, size: len(data), sent: w.now}
	s.underway = append(s.underway, g)
	p := packet{machine: s.machine, from: s.local, to: s.remote, data: data}
	p.hold = func() (release func()) {
		g.held = true
		return func() {
			g.held = false
			s.deliver()
		}
	}
	if len(data) > 0 {
		s.passTaps(data, p.hold)
	}
	p.carry(func() {
		g.arrived, s.heard, s.peer.heard, s.probes, s.peer.probes = true, w.now, w.now, 0, 0
		s.deliver()
	})
}

// deliver lets the segments take effect that have arrived, as far as none before them is missing.
func (s *socket) deliver() {
	for len(s.underway) > 0 && s.underway[0].arrived && !s.underway[0].held && !s.stalled() && !s.peer.machine.postpones(s) {
		g := s.underway[0]
		s.underway[0], s.underway, s.delivered = nil, s.underway[1:], s.machine.world.now
		g.effect()
	}
}

func (s *socket) readConnection(limit int, peek bool) (m message) {
	before, stalled := s.size, s.peer.stalled()
	s.machine.lastRead = s.machine.world.now
	if s.kind == unix.SOCK_SEQPACKET {
		m = s.next(limit, peek)
	} else {
		m = s.stream(limit, peek)
	}
	if s.peer.acknowledge(before - s.size); s.remote.path != "" {
		m.address = s.remote
	}
	if stalled {
		s.peer.deliver()
	}
	return m
}

func (s *socket) writeConnection(m message) {
	s.unacknowledged += len(m.data)
	switch m.address = (address{}); {
	case s.isIP():
		for len(m.data) > 0 {
			part := message{data: m.data[:min(len(m.data), maxSegment)]}
			m.data = m.data[len(part.data):]
			number := s.machine.world.Tape.Sent(s.outgoing(), part.data)
			s.send(part.data, func() {
				if !s.peer.closed && !s.peer.reset {
					s.machine.world.Tape.Arrived(s.outgoing(), number)
				}
				s.peer.arrive(part)
			})
		}
	case len(m.data) > 0 || s.kind == unix.SOCK_SEQPACKET:
		s.peer.arrive(m)
	default:
		m.release()
	}
}

// arrive takes data from the peer. A socket that is closed responds with a reset, and so does one
// that is shut down in both directions.
func (s *socket) arrive(m message) {
	if !s.closed && !s.reset && !(s.ended && s.shut) {
		s.push(m)
		s.notify(unix.POLLIN)
		return
	}
	if m.release(); !s.closed {
		s.abort(unix.ECONNRESET)
	}
	s.sendReset()
}

// sendReset aborts the peer. A reset may overtake data, which is then lost.
func (s *socket) sendReset() {
	s.reset = true
	s.dropUnsent()
	packet{machine: s.machine, from: s.local, to: s.remote}.carry(func() { s.peer.abort(unix.ECONNRESET) })
}

// abort ends a connection, or the attempt to open one, with an error.
func (s *socket) abort(errno unix.Errno) {
	if s.peer != nil && !s.connected() {
		return
	}
	s.machine.world.Tape.Reset(s.incoming())
	if s.dropUnsent(); s.finished && !s.shut && errno == unix.ECONNRESET {
		errno = unix.EPIPE
	}
	s.failed, s.connecting, s.ended, s.shut, s.reset = errno, false, true, true, s.peer != nil
	s.notify(unix.POLLIN | unix.POLLOUT | alwaysReported)
}

// shutWrite tells the peer that no more data will come.
func (s *socket) shutWrite() {
	if s.shut {
		return
	}
	s.shut, s.shutFirst, s.keepsPort = true, !s.finished, s.keepsPort && !s.finished
	s.send(nil, func() {
		if s.peer.reset {
			s.peer.sendReset()
			return
		}
		s.peer.ended, s.peer.finished = true, true
		s.peer.notify(s.peer.events())
	})
}

func (s *socket) closeConnection() {
	s.stopListening()
	s.machine.world.Tape.Closed(s.outgoing())
	s.machine.streams = remove(s.machine.streams, s)
	s.machine.world.cancel(s.nextLook)
	switch abortive := s.abortive || s.size > 0; {
	case s.reset && len(s.peer.underway) > 0 && s.freeSpace() <= 0:
		s.peer.probeWindow()
	case s.peer == nil || s.reset:
	case s.family == unix.AF_UNIX:
		if len(s.messages) > 0 {
			s.peer.failed = unix.ECONNRESET
		}
		s.peer.acknowledge(s.size)
		s.hangUp(true, true)
	case abortive && s.connected():
		s.dropUnsent()
		s.send(nil, func() { s.peer.abort(unix.ECONNRESET) })
	default:
		if s.shutWrite(); s.keepsPort {
			s.beginTimeWait()
		}
	}
}

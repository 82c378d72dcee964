package packets

import (
	"bytes"
	"context"
	"encoding/binary"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"rift/nemesis/netspace"
)

// A Message is a TCP segment or UDP datagram with a payload. One write of a program is usually one
// message, but TCP may join small writes, and splits large ones.
type Message struct {
	From, To netip.AddrPort
	Bytes    int // of the payload
	// the time since the previous message that matched, or since the trap was set
	Quiet time.Duration
}

// A Trap catches the nth message that contains some bytes. It holds that message and its
// retransmissions, so that TCP can deliver nothing that follows it, until the filter with its
// Effect is drained or closed.
type Trap struct {
	contains []byte
	left     int // matches to go
	last     time.Time
	next     map[flow]uint32 // the first sequence number that each connection has not sent yet

	message Message // valid once caught is closed
	flow    flow
	caught  chan struct{}
}

// flow is one direction of a connection.
type flow struct {
	from, to netip.AddrPort
	protocol byte
}

// maxFlows limits how many connections a trap remembers in order to recognize retransmissions.
const maxFlows = 1 << 14

// NewTrap returns a trap for the nth message that contains the bytes. It counts neither
// retransmissions nor the probes of package netspace. An n of 0 means the first.
func NewTrap(contains []byte, n int) *Trap {
	return &Trap{contains: contains, left: max(1, n), last: time.Now(), next: make(map[flow]uint32), caught: make(chan struct{})}
}

// Effect returns the effect that feeds the trap. Only one filter may have it.
func (t *Trap) Effect() Effect {
	const headers = 160 // the longest IPv4 and TCP headers, and the beginning of a probe
	if len(t.contains) > 0 {
		return Effect{Peek: wholePacket, Only: t.contains, Decide: t.decide}
	}
	return Effect{Peek: headers, Decide: t.decide}
}

// Await returns the message once the trap has caught it.
func (t *Trap) Await(ctx context.Context) (Message, error) {
	select {
	case <-t.caught:
		return t.message, nil
	case <-ctx.Done():
		return Message{}, ctx.Err()
	}
}

func (t *Trap) decide(at time.Time, packet []byte) Fate {
	s, ok := parseSegment(packet)
	if ok && t.left > 0 && t.isNew(s) && bytes.Contains(s.payload, t.contains) {
		if t.left--; t.left == 0 {
			t.message, t.flow = Message{s.from, s.to, s.length, at.Sub(t.last)}, s.flow
			close(t.caught)
		}
		t.last = at
	}
	if ok && t.left == 0 && s.flow == t.flow {
		return Fate{Due: at.Add(forever)}
	}
	return Fate{Due: at}
}

// isNew reports whether a segment is a message that the trap has not seen before.
func (t *Trap) isNew(s segment) bool {
	if s.protocol == unix.IPPROTO_UDP {
		return s.length > 0 && !netspace.IsProbe(s.payload)
	}
	if s.opens { // an earlier connection may have had the same ports
		delete(t.next, s.flow)
	}
	end := s.sequence + uint32(s.length)
	if next, known := t.next[s.flow]; s.length == 0 || known && int32(end-next) <= 0 {
		return false
	}
	if len(t.next) >= maxFlows {
		clear(t.next)
	}
	t.next[s.flow] = end
	return true
}

// segment is a TCP or UDP packet.
type segment struct {
	flow
	sequence uint32 // of TCP
	opens    bool   // it is a SYN
	length   int    // of the payload
	payload  []byte // as much of it as the queue has copied
}

// parseSegment returns false for packets of other protocols, and for fragments.
func parseSegment(packet []byte) (s segment, ok bool) {
	start, _, ok := transport(packet)
	if !ok {
		return s, false
	}
	const syn = 2
	header := packet[int(packet[0]&0xf)*4:]
	s.from = netip.AddrPortFrom(netip.AddrFrom4(sender(packet)), binary.BigEndian.Uint16(header))
	s.to = netip.AddrPortFrom(netip.AddrFrom4(destination(packet)), binary.BigEndian.Uint16(header[2:]))
	if s.protocol = packet[9]; s.protocol == unix.IPPROTO_TCP {
		s.sequence, s.opens = binary.BigEndian.Uint32(header[4:]), header[13]&syn != 0
	}
	s.length, s.payload = max(0, length(packet)-start), packet[start:]
	return s, true
}

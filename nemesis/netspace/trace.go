package netspace

import (
	"bytes"
	"context"
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"time"

	"rift/internal/base/lists"
)

// Probe is one attempt to connect over TCP.
type Probe struct {
	From string         // path of the network namespace to connect from
	To   netip.AddrPort // IPv4
}

// Outcome is the result of a probe.
type Outcome struct {
	// the other side responded in time, possibly with a refusal: packets pass in both directions
	Answered bool
	Silent   bool          // no response arrived in time, as with a cut link
	Took     time.Duration // time until the response, or the timeout
	// why the probe failed otherwise: no such namespace, no route, the context ended
	Err error
}

// Stream is a series of UDP packets from one network namespace to another, to measure the link.
type Stream struct {
	From, To string     // paths of the namespaces
	Address  netip.Addr // of the receiver; IPv4
	Packets  int        // how many are sent, back to back
	// size of each packet in bytes, without headers: min 16, max what fits into one packet of the
	// link
	Size  int
	Twice bool // whether to wait for duplicates after all packets have arrived
	// the receiver first sends a packet of its own, for a firewall that lets only answers in
	Greet bool
	Queue Queue `json:"-"` // if not nil, the packets pass through it on the receiver's machine
}

// A Queue passes packets on from a process, which may be late on a busy machine.
type Queue interface {
	// Flush waits until the queue has passed on the UDP packets that have reached it, except those
	// that it delays by more than limit.
	Flush(limit time.Duration)
}

// greeting is the packet that the receiver of a stream sends first; see Stream.Greet.
const greeting = "rift probe"

// fill writes the n-th packet: its number, and a pattern that shows changed bytes.
func fill(b []byte, n int) []byte {
	binary.BigEndian.PutUint64(b, uint64(n))
	for i := 8; i < len(b); i++ {
		b[i] = byte(n*31 + i)
	}
	return b
}

// IsProbe reports whether a UDP payload, or its beginning, belongs to a stream.
func IsProbe(payload []byte) bool {
	var want [16]byte
	if len(payload) < len(want) {
		return string(payload) == greeting
	}
	return bytes.HasPrefix(payload, fill(want[:], int(binary.BigEndian.Uint32(payload[4:]))))
}

// Trace is the result of a stream.
type Trace struct {
	Sent     int
	Arrivals []Arrival // in the order of arrival
	Strange  int       // packets that arrived with changed content
	Err      error     // why nothing was measured: no such namespace, no route, the context ended
}

// Arrival is the arrival of one packet.
type Arrival struct {
	Packet int           // the packet's number, from 0
	Sent   time.Duration // when it was sent, since the stream began
	At     time.Duration // when it arrived, on the same clock
}

// Took returns the packet's latency. It includes the time until this machine noticed the packet, so
// it may be too long, but never too short.
func (a Arrival) Took() time.Duration { return a.At - a.Sent }

// Fastest returns the shortest latency, or 0 if no packet arrived.
func (t Trace) Fastest() time.Duration { return t.quantile(0) }

// Median returns the median latency, or 0 if no packet arrived.
func (t Trace) Median() time.Duration { return t.quantile(0.5) }

// Slowest returns the longest latency, or 0 if no packet arrived.
func (t Trace) Slowest() time.Duration { return t.quantile(1) }

func (t Trace) quantile(q float64) time.Duration {
	if len(t.Arrivals) == 0 {
		return 0
	}
	took := lists.Map(t.Arrivals, Arrival.Took)
	slices.Sort(took)
	return took[int(q*float64(len(took)-1))]
}

// Missing returns how many packets never arrived unchanged.
func (t Trace) Missing() int { return t.Sent - len(t.distinct()) }

// Copies returns how many duplicates arrived.
func (t Trace) Copies() int { return len(t.Arrivals) - len(t.distinct()) }

// Overtaken returns how many packets arrived after one that was sent later.
func (t Trace) Overtaken() (n int) {
	last := -1
	for _, a := range t.Arrivals {
		if a.Packet < last {
			n++
		}
		last = max(last, a.Packet)
	}
	return n
}

// distinct returns the numbers of the packets that have arrived.
func (t Trace) distinct() map[int]bool {
	packets := make(map[int]bool)
	for _, a := range t.Arrivals {
		packets[a.Packet] = true
	}
	return packets
}

// Receiver is the receiving end of a stream that is sent from another machine.
type Receiver struct {
	Port  uint16
	Began time.Time // arrival times are relative to this

	socket  *net.UDPConn
	allSent func() // reports that the sender has finished
	done    chan struct{}
	trace   Trace
}

// Wait returns the trace once no more packets are expected. Call it when the sender has finished.
// The trace's arrivals lack Sent, which only the sender knows.
func (r *Receiver) Wait(ctx context.Context) (Trace, error) {
	r.allSent()
	select {
	case <-r.done:
		return r.trace, nil
	case <-ctx.Done():
		return Trace{}, ctx.Err()
	}
}

// Close stops receiving.
func (r *Receiver) Close() error {
	err := r.socket.Close()
	r.allSent()
	<-r.done
	return err
}

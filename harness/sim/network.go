package sim

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"rift/harness/sim/guest"
	"rift/harness/sim/internal/link"
	"rift/internal/wire"
)

// network simulates TCP connections between hosts. Segments of a connection arrive in order. A lost
// segment is sent again, and delays those after it.
type network struct {
	world *world
	hosts map[string]*host // by IP
	links map[[2]string]*link.Link
	link.Conditions
}

func newNetwork(w *world, c link.Conditions) *network {
	return &network{world: w, Conditions: c, hosts: make(map[string]*host), links: make(map[[2]string]*link.Link)}
}

// host is a machine or client with an address.
type host struct {
	net     *network
	ip      string
	deliver func(frame []byte) // nil while the host is down
	listens map[string]bool    // addresses of the form IP:port
	ends    map[uint32]*end    // its ends of connections, by number
	last    uint32             // the number of the last incoming connection
}

// incoming is the first number for incoming connections. Outgoing ones have lower numbers.
const incoming = 1 << 31

// join adds a host with an address.
func (n *network) join(ip string) *host {
	h := &host{net: n, ip: ip, ends: make(map[uint32]*end)}
	n.hosts[ip] = h
	return h
}

// attach starts a host: deliver gets the frames that arrive.
func (h *host) attach(deliver func(frame []byte)) {
	h.deliver, h.listens = deliver, make(map[string]bool)
}

// detach ends all connections of a host, as a kernel does when a process exits. It notifies the
// peers, if they can be reached.
func (h *host) detach() {
	h.deliver, h.listens = nil, nil
	for _, id := range slices.Sorted(maps.Keys(h.ends)) {
		h.ends[id].send(guest.FrameReset, nil)
	}
	clear(h.ends)
}

// end is one host's end of a connection, with the segments that it has sent.
type end struct {
	host     *host
	id       uint32 // the connection's number at this host
	peer     *end   // nil until the other host has accepted the connection
	link     *link.Link
	flow     wire.Flow  // that it sends
	underway []*segment // segments on their way, in the order of sending
}

// segment is a frame that was sent on a connection.
type segment struct {
	kind    byte
	payload []byte
	arrived bool
	number  int64 // on the tape
}

// take handles a frame from a host.
func (h *host) take(kind byte, id uint32, payload []byte) {
	switch e := h.ends[id]; {
	case kind == guest.FrameListen:
		h.listens[string(payload)] = true
	case kind == guest.FrameDial:
		h.dial(id, string(payload))
	case e == nil:
	default:
		e.send(kind, payload)
		if kind != guest.FrameData {
			delete(h.ends, id)
		}
	}
}

// send sends a segment on a connection. Nothing can be sent before the other host has accepted the
// connection.
func (e *end) send(kind byte, payload []byte) {
	if e.peer == nil {
		return
	}
	s := &segment{kind: kind, payload: payload}
	if tape := e.host.net.world.tape; kind == guest.FrameData {
		s.number = tape.Sent(e.flow, payload)
	} else {
		tape.Closed(e.flow)
	}
	e.underway = append(e.underway, s)
	e.link.Carry(payload, func() {
		s.arrived = true
		for len(e.underway) > 0 && e.underway[0].arrived {
			first := e.underway[0]
			e.underway = e.underway[1:]
			e.peer.receive(first)
		}
	})
}

// receive passes a segment to the host, unless the host has closed its end.
func (e *end) receive(s *segment) {
	if e.host.ends[e.id] != e || e.host.deliver == nil {
		return
	}
	switch tape := e.host.net.world.tape; s.kind {
	case guest.FrameData:
		tape.Arrived(e.peer.flow, s.number)
	case guest.FrameReset:
		tape.Reset(e.peer.flow)
		delete(e.host.ends, e.id)
	}
	e.host.deliver(guest.AppendFrame(nil, s.kind, e.id, s.payload))
}

// dial requests a connection. The reply takes a round trip. If no program listens there, the
// reply is a refusal.
func (h *host) dial(id uint32, to string) {
	ip, _, _ := strings.Cut(to, ":")
	near := &end{host: h, id: id, link: h.net.link(h.ip, ip)}
	h.ends[id] = near
	back := h.net.link(ip, h.ip)
	here := fmt.Sprintf("%s:%d", h.ip, 32768+id%28232)
	near.flow.From, _ = netip.ParseAddrPort(here) // it is valid
	near.flow.To, _ = netip.ParseAddrPort(to)     // or else it is refused
	h.net.world.tape.Dialed(near.flow)
	near.link.Carry(nil, func() {
		peer := h.net.hosts[ip]
		reply, says := byte(guest.FrameRefused), ""
		if peer != nil && peer.listens[to] && h.ends[id] == near {
			peer.last++
			far := &end{host: peer, id: incoming + peer.last, peer: near, link: back, flow: wire.Flow{From: near.flow.To, To: near.flow.From}}
			peer.ends[far.id], near.peer = far, far
			peer.deliver(guest.AppendFrame(nil, guest.FrameAccept, far.id, []byte(to+" "+here)))
			reply, says = guest.FrameOpen, here
		}
		back.Carry(nil, func() {
			if h.ends[id] != near || h.deliver == nil {
				return
			}
			if reply == guest.FrameRefused {
				delete(h.ends, id)
			}
			h.deliver(guest.AppendFrame(nil, reply, id, []byte(says)))
		})
	})
}

// link returns the link between two hosts, which are given by their addresses.
func (n *network) link(from, to string) *link.Link {
	key := [2]string{from, to}
	if n.links[key] == nil {
		n.links[key] = link.New(n.world, n.Conditions, n.world.rand("sim/link/"+from+">"+to))
	}
	return n.links[key]
}

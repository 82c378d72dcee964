//go:build linux && amd64

package kernel

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/link"
	"rift/internal/base/lists"
	"rift/internal/wire"
	"rift/nemesis"
	"rift/nemesis/packets"
)

// network connects the machines of a world.
type network struct {
	hosts map[netip.Addr]*Machine
	links map[[2]netip.Addr]*link.Link
	traps []*MessageTrap
}

// Link returns the link from one address to another. Those of the harness lose nothing by
// themselves.
func (w *World) Link(from, to netip.Addr) *link.Link {
	key := [2]netip.Addr{from, to}
	if w.links[key] == nil {
		c := w.Conditions
		if slices.ContainsFunc(key[:], func(ip netip.Addr) bool { return w.hosts[ip] != nil && w.hosts[ip].Harness }) {
			c.Loss = 0
		}
		w.links[key] = link.New(w, c, w.Rand(fmt.Sprint("sim/link/", from, ">", to)))
	}
	return w.links[key]
}

// A packet is on its way from a machine.
type packet struct {
	machine  *Machine
	from, to address
	data     []byte
	once     bool                    // it is not sent again if it is lost
	hold     func() (release func()) // keeps it from taking effect; needed only with data
}

func (p packet) flow() wire.Flow { return wire.Flow{From: p.from.AddrPort, To: p.to.AddrPort} }

// carry calls arrive when the packet arrives. Within a machine that takes no time.
func (p packet) carry(arrive func()) {
	w := p.machine.world
	if !p.to.IsValid() || p.machine.route(p.to.Addr()) == p.machine {
		arrive()
		return
	}
	resend := func() { p.carry(arrive) }
	if p.machine.misses(p, resend) {
		return
	}
	l := w.Link(p.from.Addr(), p.to.Addr())
	carry := l.Carry
	if p.once {
		carry = l.CarryOnce
	}
	leave := func() {
		carry(p.data, func() {
			if w.hosts[p.to.Addr()].misses(p, resend) {
				return
			}
			p.passTraps(false)
			arrive()
		})
	}
	t := p.passTraps(true)
	if p.passRareTraps(); t == nil {
		leave()
		return
	}
	// The packet waits on its machine, so it meets a cut that is made meanwhile.
	release := t.release
	t.release = func() {
		leave()
		release()
	}
}

// A MessageTrap catches one message of a machine, and holds it and what follows on its connection.
type MessageTrap struct {
	Message packets.Message // valid once Caught is closed
	Caught  chan struct{}

	machine *Machine
	filter  nemesis.MessageFilter
	last    time.Duration // when the previous message matched
	release func()        // nil unless it holds a message
}

// TrapMessage sets a trap, which the caller must release.
func (m *Machine) TrapMessage(f nemesis.MessageFilter) *MessageTrap {
	t := &MessageTrap{Caught: make(chan struct{}), machine: m, filter: f, last: m.world.now}
	m.world.traps = append(m.world.traps, t)
	return t
}

// Holds reports whether the trap holds a message.
func (t *MessageTrap) Holds() bool { return t.release != nil }

// Release removes the trap, and lets its message pass. It may be called again.
func (t *MessageTrap) Release() {
	w, release := t.machine.world, t.release
	if w.traps, t.release = remove(w.traps, t), nil; release != nil {
		release()
	}
}

// passTraps lets the first trap that waits for the packet catch it, and returns that trap or nil.
func (p packet) passTraps(outgoing bool) *MessageTrap {
	w, own, other := p.machine.world, p.to.Addr(), p.from.Addr()
	if outgoing {
		own, other = other, own
	}
	for _, t := range w.traps {
		f := &t.filter
		if len(p.data) == 0 || f.Outgoing != outgoing || w.hosts[own] != t.machine || !slices.Contains(f.Peers, other) || !bytes.Contains(p.data, f.Content) {
			continue
		}
		if disk := t.machine.disk; f.Unsynced && (disk == nil || disk.Unsynced().Files == 0) {
			continue
		}
		t.Message, t.last = packets.Message{From: p.from.AddrPort, To: p.to.AddrPort, Bytes: len(p.data), Quiet: w.now - t.last}, w.now
		if f.Nth--; f.Nth <= 0 {
			w.traps, w.changed, t.release = remove(w.traps, t), true, p.hold()
			close(t.Caught)
			return t
		}
	}
	return nil
}

// Connections are some of a machine's TCP connections.
type Connections []*socket

// ConnectionsTo returns the machine's established connections with an address.
func (m *Machine) ConnectionsTo(peer netip.Addr) Connections {
	return slices.DeleteFunc(slices.Clone(m.streams), func(s *socket) bool { return s.remote.Addr() != peer || s.shut || s.ended })
}

// Close resets the connections, or only closes them for writing if half is set.
func (all Connections) Close(half bool) {
	for _, s := range all {
		switch {
		case s.closed || s.reset:
		case half:
			s.shutWrite()
		default:
			s.abort(unix.ECONNABORTED)
			s.sendReset()
		}
	}
}

// Noticed counts the connections whose other ends are no longer established.
func (all Connections) Noticed() int {
	return lists.Count(all, func(s *socket) bool { return s.peer.ended || s.peer.closed })
}

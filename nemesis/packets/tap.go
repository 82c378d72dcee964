package packets

import (
	"errors"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// A Watcher sees the payload of each new TCP segment. To stop that segment and all that follow it
// in the same direction, it calls hold.
type Watcher func(m Message, payload []byte, hold func() (release func()))

// A Tap shows a watcher the segments that a host sends and receives.
type Tap struct {
	watch   Watcher
	filters []*Filter

	mu    sync.Mutex
	fresh Trap // recognizes retransmissions
	gates map[flow]*gate
}

// NewTap taps the packets of a site in both directions. It also uses the next queue, and a second
// table whose name ends in "o".
func NewTap(s Site, watch Watcher) (*Tap, error) {
	t := &Tap{watch: watch, fresh: Trap{next: make(map[flow]uint32)}, gates: make(map[flow]*gate)}
	out := s
	out.Outgoing, out.Queue, out.Table = true, s.Queue+1, s.Table+"o"
	for _, site := range []Site{s, out} {
		const enough = 4096 // for the headers and the beginning of a request
		f, err := Disturb(site, Effect{Peek: enough, Decide: t.decide})
		if err != nil {
			return nil, errors.Join(err, t.Close())
		}
		t.filters = append(t.filters, f)
	}
	return t, nil
}

func (t *Tap) decide(at time.Time, packet []byte) Fate {
	s, ok := parseSegment(packet)
	if !ok || s.protocol != unix.IPPROTO_TCP {
		return Fate{Due: at}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fresh.isNew(s) {
		t.watch(Message{From: s.from, To: s.to, Bytes: s.length}, s.payload, func() func() { return t.hold(s.flow) })
	}
	return Fate{Due: at, gate: t.gates[s.flow]}
}

// hold closes a gate for a flow. The tap is locked.
func (t *Tap) hold(f flow) (release func()) {
	g := new(gate)
	t.gates[f] = g
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.gates, f)
		g.open()
	}
}

// Close lets all packets pass, and removes the tap.
func (t *Tap) Close() (err error) {
	t.mu.Lock()
	for _, g := range t.gates {
		g.open()
	}
	t.mu.Unlock()
	for _, f := range t.filters { // removing one would drop the packets in the other
		err = errors.Join(err, f.Drain())
	}
	for _, f := range t.filters {
		err = errors.Join(err, f.Close())
	}
	return err
}

// A gate keeps packets until it opens.
type gate struct {
	mu      sync.Mutex
	opened  bool
	waiting []func()
}

// pass calls deliver once the gate is open.
func (g *gate) pass(deliver func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened {
		deliver()
	} else {
		g.waiting = append(g.waiting, deliver)
	}
}

func (g *gate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, deliver := range g.waiting {
		deliver()
	}
	g.opened, g.waiting = true, nil
}

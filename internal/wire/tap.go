// Package wire names the requests that services send to each other, and catches one of them or its
// response. It reads the protocols of PostgreSQL, MySQL, Redis, HTTP and gRPC, and names other
// messages by their shape. Except in HTTP/2, it does not reassemble streams: a request is
// recognized by the TCP segment that begins it.
//
// A [Conversation] describes both directions of a recorded connection for a report.
package wire

import (
	"bytes"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

// Limits of a tap.
const (
	maxNames       = 256     // of requests; further ones are not caught
	maxShapes      = 32      // of those, in protocols that it cannot read
	maxConnections = 1 << 12 // that it remembers
	maxDigests     = 1 << 17
)

// A Flow is one direction of a TCP connection.
type Flow struct{ From, To netip.AddrPort }

func (f Flow) reversed() Flow { return Flow{f.To, f.From} }

// A Tap watches the connections that one node has opened. It is safe for concurrent use.
type Tap struct {
	own      netip.Addr
	services []netip.AddrPort
	now      func() time.Duration

	mu          sync.Mutex
	connections map[Flow]*connection // by the flow of requests
	seen        map[string]*kind     // by name
	shapes      int                  // among those
	sent        map[uint64]int       // how often each request was, by its digest
	traps       []*Trap
}

// A Count says how often a node has sent the requests with one name.
type Count struct {
	Name  string
	Sent  int
	Reads bool // they seem to change nothing
}

// A kind is all requests with the same name.
type kind struct {
	count Count
	last  time.Duration
}

// NewTap returns a tap for the node with an address. services has an entry for each node that
// counts as a peer, with the port on which it is known to listen, if any.
func NewTap(own netip.Addr, services []netip.AddrPort, now func() time.Duration) *Tap {
	return &Tap{
		own: own, services: services, now: now,
		connections: make(map[Flow]*connection), seen: make(map[string]*kind), sent: make(map[uint64]int),
	}
}

// Requests returns the requests that the node has sent, sorted by name.
func (t *Tap) Requests() (all []Count) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(t.seen)) {
		all = append(all, t.seen[name].count)
	}
	return all
}

// Sent returns how often the node has sent the request with a digest; see [Catch].
func (t *Tap) Sent(digest uint64) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sent[digest]
}

// isRequest reports whether a flow leads to a server. Unless a known port decides that, the client
// has the higher one.
func (t *Tap) isRequest(f Flow) bool {
	if from, to := slices.Contains(t.services, f.From), slices.Contains(t.services, f.To); from != to {
		return to
	}
	return f.From.Port() > f.To.Port()
}

// See takes the payload of a segment that the node sends or receives, and reports whether a trap
// has caught it. If so, it has called hold, which must keep the segment and all that follow in its
// flow from arriving until release is called.
func (t *Tap) See(f Flow, payload []byte, hold func() (release func())) bool {
	requests, outgoing := f, t.isRequest(f)
	if !outgoing {
		requests = f.reversed()
	}
	if requests.From.Addr() != t.own || len(payload) == 0 || !slices.ContainsFunc(t.services, func(s netip.AddrPort) bool { return s.Addr() == requests.To.Addr() }) {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.connections[requests]
	if c == nil {
		if len(t.connections) >= maxConnections {
			t.forgetIdle()
		}
		c = new(connection)
		t.connections[requests] = c
	}
	c.used = t.now()
	for _, caught := range t.read(c, payload, outgoing) {
		at := slices.IndexFunc(t.traps, func(trap *Trap) bool { return trap.Response != outgoing && trap.accepts(caught, c.used) })
		if at < 0 || c.held {
			continue
		}
		trap, release := t.traps[at], hold()
		t.traps, c.held = slices.Delete(t.traps, at, at+1), true
		caught.Flow, caught.Bytes = f, len(payload)
		trap.catch, trap.release, trap.held = caught, release, c
		close(trap.caught)
		return true
	}
	return false
}

// read returns the requests that a segment begins, or begins to respond to.
func (t *Tap) read(c *connection, payload []byte, outgoing bool) (all []Catch) {
	if outgoing && bytes.HasPrefix(payload, http2Preface) {
		c.streams = newStreams()
	}
	switch {
	case c.streams.readable() && outgoing:
		return c.streams.requests(payload, t.note)
	case c.streams.readable():
		return c.streams.responses(payload)
	case !outgoing:
		c.response(payload)
		all, c.pending = []Catch{c.pending}, Catch{}
	default:
		if r := c.request(payload); r.name != continues {
			c.pending = t.note(r)
			all = []Catch{c.pending}
		}
	}
	return all
}

// forgetIdle forgets the half of the connections that have been unused for longest.
func (t *Tap) forgetIdle() {
	var times []time.Duration
	for _, c := range t.connections {
		times = append(times, c.used)
	}
	slices.Sort(times)
	maps.DeleteFunc(t.connections, func(_ Flow, c *connection) bool { return c.used <= times[len(times)/2] })
}

// note counts a request, and returns its description. That has no name if it is not to be caught.
func (t *Tap) note(r request) Catch {
	k := t.seen[r.name]
	if k == nil {
		if r.name == "" || len(t.seen) >= maxNames || r.shape && t.shapes >= maxShapes {
			return Catch{}
		}
		if r.shape {
			t.shapes++
		}
		k = &kind{count: Count{Name: r.name, Reads: r.reads}}
		t.seen[r.name] = k
	}
	c := Catch{Name: r.name, alias: r.alias, Quiet: t.now() - k.last}
	k.count.Sent, k.last = k.count.Sent+1, t.now()
	if r.write.digest == 0 {
		return c
	}
	if r.write.name == r.name {
		if len(t.sent) >= maxDigests {
			clear(t.sent)
		}
		t.sent[r.write.digest]++
	}
	c.Write, c.Digest = r.write.name, r.write.digest
	return c
}

// A Filter says what a trap waits for.
type Filter struct {
	Response bool   // the response to a request, in place of the request itself
	Prefix   string // of the request's name
	Nth      int    // 0 means the first
	// Skip holds for how long the trap lets requests pass, by their names.
	Skip map[string]time.Duration
}

// A Catch describes a message that a trap has caught.
type Catch struct {
	Flow
	Name  string        // of the request
	Bytes int           // of the message
	Quiet time.Duration // since the previous request with that name
	// The request itself or, for a COMMIT, the last write of its transaction: its name, and a
	// digest of its text and values. They are zero for a request that seems to change nothing.
	Write  string
	Digest uint64

	alias string // see request
}

// A Trap catches one message, and holds it until Release.
type Trap struct {
	Filter
	tap    *Tap
	since  time.Duration
	caught chan struct{}

	catch   Catch
	release func() // nil unless it holds a message
	held    *connection
}

// Trap sets a trap, which the caller must release.
func (t *Tap) Trap(f Filter) *Trap {
	t.mu.Lock()
	defer t.mu.Unlock()
	trap := &Trap{Filter: f, tap: t, since: t.now(), caught: make(chan struct{})}
	t.traps = append(t.traps, trap)
	return trap
}

func (t *Trap) accepts(c Catch, now time.Duration) bool {
	if c.Name == "" || !strings.HasPrefix(c.Name, t.Prefix) && !strings.HasPrefix(c.alias, t.Prefix) || now-t.since < t.Skip[c.Name] {
		return false
	}
	t.Nth--
	return t.Nth <= 0
}

// Caught returns a channel that is closed when the trap has caught a message.
func (t *Trap) Caught() <-chan struct{} { return t.caught }

// Catch describes the message. It may be called once Caught is closed.
func (t *Trap) Catch() Catch { return t.catch }

// Holds reports whether the trap holds a message.
func (t *Trap) Holds() bool {
	t.tap.mu.Lock()
	defer t.tap.mu.Unlock()
	return t.release != nil
}

// Release removes the trap, and lets its message pass. It may be called again.
func (t *Trap) Release() {
	t.tap.mu.Lock()
	t.tap.traps = slices.DeleteFunc(t.tap.traps, func(other *Trap) bool { return other == t })
	release := t.release
	if t.release = nil; release != nil {
		t.held.held = false
	}
	t.tap.mu.Unlock()
	if release != nil {
		release()
	}
}

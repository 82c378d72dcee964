package tape

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/wire"
)

// Limits on what is decoded.
const (
	shownBytes = 96       // of a message, as they are
	maxText    = 16 << 10 // of a body or a log line, before secrets are removed
	// The parts of a message count as one if they are sent within this time.
	partsWithin = time.Millisecond
)

// A message is one of those that are being decoded.
type message struct {
	history.Message
	hidden bool // one of its machines has no name
	sender int  // a thread

	// Only of a request:
	reader    int           // a thread
	responder int           // likewise
	done      time.Duration // when it got its response, or could get none any more; else Never
	// Its reader has read another request before it was done.
	interleaved bool
}

// A line is a log line that is being decoded.
type line struct {
	history.OutputLine
	thread int
}

// A connection is the state of one while it is being decoded.
type connection struct {
	wire.Conversation
	number   int
	client   endpoint
	dialed   time.Duration       // 0 once the client has sent a message
	requests map[uint32]*message // the latest, by stream
	latest   [2]*message         // from the client, and from the server
	unread   []*message          // requests that have arrived
	reset    *message            // nil unless it has been
}

// A decoder turns events into records.
type decoder struct {
	names       map[[4]byte]string
	connections map[[2]endpoint]*connection // by each of their flows
	count       int                         // of all connections so far
	underway    map[int64][]*message        // by the number of their segment
	unfinished  map[string][]byte           // the beginning of each node's next log line
	servers     servers

	messages []*message
	calls    []history.DiskCall
	lines    []line
}

// Decode returns all that the tape has.
func (t *Tape) Decode() (all Excerpt) {
	d := decoder{
		names: t.Names, connections: make(map[[2]endpoint]*connection),
		underway: make(map[int64][]*message), unfinished: make(map[string][]byte), servers: make(servers),
	}
	for e := range t.events() {
		d.take(e)
	}
	d.servers.attribute(d.messages, d.lines)
	for _, m := range d.messages {
		if !m.hidden {
			all.Messages = append(all.Messages, m.Message)
		}
	}
	for _, l := range d.lines {
		if l.Serves != 0 {
			all.Output = append(all.Output, l.OutputLine)
		}
	}
	all.Calls = d.calls
	return all
}

func (d *decoder) take(e event) {
	switch e.kind {
	case dialed:
		d.open(e.from, e.to).dialed = e.time
	case sent:
		d.send(e)
	case arrived:
		d.arrive(e)
	case read:
		if c := d.connection(e); e.from == c.client {
			for _, m := range c.unread {
				d.servers.of(m.To).read(m, e)
			}
			c.unread = nil
		}
	case reset:
		d.reset(e)
	case closed:
		if c := d.connection(e); e.from != c.client {
			c.abandon(e.time)
		}
	case called:
		size, n := binary.Uvarint(e.Head)
		fields := append(strings.Split(string(e.Head[n:]), "\x00"), "") // a long path may have been cut off
		d.calls = append(d.calls, history.DiskCall{
			Time: e.time, Node: d.names[e.from.ip], Call: fields[0], Error: fields[1], File: fields[2], To: fields[3], Offset: e.number, Bytes: int(size),
		})
	case logged:
		d.log(e)
	}
}

func (d *decoder) open(client, server endpoint) *connection {
	d.count++
	c := &connection{number: d.count, client: client, requests: make(map[uint32]*message)}
	d.connections[[2]endpoint{client, server}], d.connections[[2]endpoint{server, client}] = c, c
	return c
}

// connection returns the connection of an event. If the tape lacks its beginning, the client is
// the end with the higher port.
func (d *decoder) connection(e event) *connection {
	switch c := d.connections[[2]endpoint{e.from, e.to}]; {
	case c != nil:
		return c
	case e.from.port > e.to.port:
		return d.open(e.from, e.to)
	}
	return d.open(e.to, e.from)
}

// add adds the message of an event.
func (d *decoder) add(e event, c *connection) *message {
	m := &message{sender: e.thread, done: history.Never, Message: history.Message{
		ID: len(d.messages) + 1, Connection: c.number, Sent: e.time, Arrived: history.Never, Response: e.from != c.client,
		From: d.names[e.from.ip], To: d.names[e.to.ip], Ports: [2]uint16{e.from.port, e.to.port},
	}}
	if m.hidden = m.From == "" || m.To == ""; !m.Response {
		m.Dialed, c.dialed = c.dialed, 0
	}
	d.messages = append(d.messages, m)
	return m
}

func (d *decoder) send(e event) {
	c := d.connection(e)
	side, describe := 0, c.Request
	if e.from != c.client {
		side, describe = 1, c.Response
	}
	size := e.Size // counts for the first message in the segment
	for _, part := range describe(e.Segment) {
		m, request := c.latest[side], c.requests[part.Stream]
		if !part.Continues || m == nil || request == nil || cmp.Or(m.Request, m.ID) != request.ID || e.time-m.Sent > partsWithin {
			m = d.add(e, c)
			c.latest[side], m.Start = m, e.Head[:min(len(e.Head), shownBytes)]
			c.pair(m, part)
		}
		m.Name, m.Bytes, size = cmp.Or(part.Name, m.Name), m.Bytes+size, 0
		m.Failed, m.InTransaction = m.Failed || part.Failed, m.InTransaction || part.InTransaction
		if len(m.Body) < maxText {
			m.Body = strings.TrimSpace(m.Body + " " + part.Body)
		}
		d.underway[e.number] = append(d.underway[e.number], m)
	}
}

// pair links a message to the latest request on its stream, or else makes it that.
func (c *connection) pair(m *message, part wire.Message) {
	request := c.requests[part.Stream]
	if !m.Response && !part.Continues {
		if c.requests[part.Stream] = m; request != nil {
			request.done = min(request.done, m.Sent)
		}
		return
	}
	if request == nil {
		return
	}
	if m.Request = request.ID; m.Response && request.done == history.Never {
		request.done, request.responder = m.Sent, m.sender
	}
}

// abandon notes that the connection's requests can get no response any more.
func (c *connection) abandon(now time.Duration) {
	for _, request := range c.requests {
		request.done = min(request.done, now)
	}
}

func (d *decoder) arrive(e event) {
	for _, m := range d.underway[e.number] {
		if c := d.connection(e); m.Arrived == history.Never && m.isRequest() {
			c.unread = append(c.unread, m)
			d.servers.of(m.To).receive(m)
		}
		m.Arrived = e.time
	}
	delete(d.underway, e.number)
}

// isRequest reports whether a message asks for a response. Between nodes, that takes a known
// protocol, since many send their responses on another connection.
func (m *message) isRequest() bool {
	return !m.Response && !m.Reset && m.Request == 0 && (m.Name != "" || m.From == Clients || m.hidden)
}

// Clients is the name of the machine on which the clients run.
const Clients = "clients"

// reset adds a message for the first reset of a connection. Of two at once, as from a fault, it
// keeps the one that the client gets.
func (d *decoder) reset(e event) {
	c := d.connection(e)
	if m := c.reset; m != nil && m.Sent == e.time && !m.Response && e.to == c.client {
		m.From, m.To, m.Ports, m.Response = m.To, m.From, [2]uint16{m.Ports[1], m.Ports[0]}, true
	}
	if c.latest == [2]*message{} || c.reset != nil { // without messages, it was probably refused
		return
	}
	m := d.add(e, c)
	m.Reset, m.Arrived, c.reset = true, e.time, m
	if request := c.requests[0]; request != nil && !request.answered(c.latest[1]) {
		m.Request = request.ID
	}
	c.abandon(e.time)
}

// answered reports whether a response to a request has arrived, given the latest one.
func (m *message) answered(latest *message) bool {
	return latest != nil && latest.Request == m.ID && latest.Arrived != history.Never
}

func (d *decoder) log(e event) {
	node := d.names[e.from.ip]
	rest := append(d.unfinished[node], e.Head...)
	for {
		text, after, whole := bytes.Cut(rest, []byte("\n"))
		if !whole {
			break
		}
		if rest = after; len(text) > 0 {
			d.lines = append(d.lines, line{history.OutputLine{Time: e.time, Node: node, Text: strings.TrimSuffix(string(text), "\r")}, e.thread})
		}
	}
	d.unfinished[node] = rest[:min(len(rest), maxText)]
}

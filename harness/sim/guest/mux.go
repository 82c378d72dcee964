// Package guest provides what a program needs to run in a simulation of package sim: network
// connections, and a log for raft. Time, random numbers and files need no special code, since the
// simulation answers the calls of Go's runtime.
//
// A program need not know that it is simulated. It listens, dials and writes files as usual. Only
// the network comes from this package, since Go's port to WebAssembly has none. All connections
// share one device, over which the simulation and the program exchange frames.
package guest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// The kinds of frames. A frame has its length (without these four bytes), its kind, the
// connection's number, and a payload, which depends on the kind.
const (
	FrameListen = 'L' // to the simulation: an address at which this program listens; the number is 0
	// to the simulation: an address to connect to; the program has chosen the number
	FrameDial = 'D'
	// to the program: an incoming connection; the local address, a space, and the remote address
	FrameAccept  = 'A'
	FrameOpen    = 'O' // to the program: its outgoing connection is open; the local address
	FrameRefused = 'R' // to the program: its outgoing connection was refused
	FrameData    = 'd' // both ways: data
	FrameEnd     = 'e' // both ways: the end of the data
	FrameReset   = 'r' // both ways: the connection is lost
	FrameStop    = 't' // to the program: a request to shut down
)

// FrameHeader is the number of bytes before a frame's payload.
const FrameHeader = 9

// AppendFrame appends a frame.
func AppendFrame(b []byte, kind byte, conn uint32, payload []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(5+len(payload)))
	b = append(b, kind)
	b = binary.LittleEndian.AppendUint32(b, conn)
	return append(b, payload...)
}

// mux multiplexes connections over the device.
type mux struct {
	device io.ReadWriter

	mu        sync.Mutex
	last      uint32 // the number of the last outgoing connection
	listeners map[string]*listener
	conns     map[uint32]*conn
	stopped   bool
	stop      chan struct{} // closed when the program must shut down
}

func newMux(device io.ReadWriter) *mux {
	m := &mux{device: device, listeners: make(map[string]*listener), conns: make(map[uint32]*conn), stop: make(chan struct{})}
	go m.receive()
	return m
}

// receive reads and distributes frames. It only ends with the program.
func (m *mux) receive() {
	buffer, kept := make([]byte, 64<<10), 0
	for {
		n, err := m.device.Read(buffer[kept:])
		if err != nil {
			return
		}
		kept += n
		rest := buffer[:kept]
		for len(rest) >= FrameHeader {
			size := int(binary.LittleEndian.Uint32(rest)) + 4
			if len(rest) < size {
				break
			}
			m.take(rest[4], binary.LittleEndian.Uint32(rest[5:]), rest[FrameHeader:size])
			rest = rest[size:]
		}
		kept = copy(buffer, rest)
		if kept == len(buffer) {
			buffer = append(buffer, make([]byte, len(buffer))...)
		}
	}
}

func (m *mux) take(kind byte, id uint32, payload []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if kind == FrameStop && !m.stopped {
		m.stopped = true
		close(m.stop)
	}
	if kind == FrameAccept {
		var at, from string
		if _, err := fmt.Sscan(string(payload), &at, &from); err != nil {
			return
		}
		l := m.listeners[at]
		if l == nil {
			m.send(FrameReset, id, nil)
			return
		}
		c := m.open(id, at, from)
		l.offer(c)
		return
	}
	c := m.conns[id]
	if c == nil {
		return // the program had already closed the connection
	}
	switch kind {
	case FrameOpen:
		c.opened(string(payload), nil)
	case FrameRefused:
		delete(m.conns, id)
		c.opened("", syscall.ECONNREFUSED)
	case FrameData:
		c.arrive(payload, nil)
	case FrameEnd:
		c.arrive(nil, io.EOF)
	case FrameReset:
		c.arrive(nil, syscall.ECONNRESET)
	}
}

// open adds the local end of a connection. The mux is locked.
func (m *mux) open(id uint32, local, remote string) *conn {
	c := &conn{mux: m, id: id, local: address(local), remote: address(remote)}
	c.changed.L = &c.mu
	m.conns[id] = c
	return c
}

// send writes one frame. It never blocks.
func (m *mux) send(kind byte, id uint32, payload []byte) {
	_, _ = m.device.Write(AppendFrame(make([]byte, 0, FrameHeader+len(payload)), kind, id, payload))
}

func (m *mux) listen(at string) (net.Listener, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.listeners[at] != nil {
		return nil, fmt.Errorf("listen at %s: %w", at, syscall.EADDRINUSE)
	}
	l := &listener{mux: m, at: at}
	l.changed.L = &l.mu
	m.listeners[at] = l
	m.send(FrameListen, 0, []byte(at))
	return l, nil
}

func (m *mux) dial(ctx context.Context, to string) (net.Conn, error) {
	m.mu.Lock()
	m.last++
	c := m.open(m.last, "", to)
	c.made = make(chan struct{})
	m.send(FrameDial, c.id, []byte(to))
	m.mu.Unlock()
	select {
	case <-c.made:
	case <-ctx.Done():
		c.Close()
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: address(to), Err: ctx.Err()}
	}
	if c.failed != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: address(to), Err: c.failed}
	}
	return c, nil
}

// address is an address in the simulated network.
type address string

// Network returns "tcp".
func (address) Network() string { return "tcp" }

// String returns the address.
func (a address) String() string { return string(a) }

// listener accepts incoming connections.
type listener struct {
	mux *mux
	at  string

	mu      sync.Mutex
	changed sync.Cond
	waiting []*conn
	closed  bool
}

func (l *listener) offer(c *conn) {
	l.mu.Lock()
	l.waiting = append(l.waiting, c)
	l.mu.Unlock()
	l.changed.Broadcast()
}

// Accept waits for the next connection.
func (l *listener) Accept() (net.Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.waiting) == 0 && !l.closed {
		l.changed.Wait()
	}
	if l.closed {
		return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: address(l.at), Err: net.ErrClosed}
	}
	c := l.waiting[0]
	l.waiting = l.waiting[1:]
	return c, nil
}

// Close ends Accept, and resets the connections in the backlog. Accepted connections stay open.
func (l *listener) Close() error {
	l.mux.mu.Lock()
	delete(l.mux.listeners, l.at)
	l.mu.Lock()
	for _, c := range l.waiting {
		delete(l.mux.conns, c.id)
		l.mux.send(FrameReset, c.id, nil)
	}
	l.waiting, l.closed = nil, true
	l.mu.Unlock()
	l.mux.mu.Unlock()
	l.changed.Broadcast()
	return nil
}

// Addr returns the listener's address.
func (l *listener) Addr() net.Addr { return address(l.at) }

// conn is one end of a connection. Writes never block, since the simulation accepts all data at
// once and delivers them later.
type conn struct {
	mux           *mux
	id            uint32
	local, remote address
	// for an outgoing connection: closed when it is open or refused
	made   chan struct{}
	failed error // why it was refused

	mu       sync.Mutex
	changed  sync.Cond
	in       []byte
	ended    error // what Read returns when in is empty
	closed   bool
	deadline time.Time // for reads; writes never block
}

func (c *conn) opened(local string, err error) {
	c.local, c.failed = address(local), err
	close(c.made)
}

func (c *conn) arrive(b []byte, end error) {
	c.mu.Lock()
	c.in = append(c.in, b...)
	if end != nil && c.ended == nil {
		c.ended = end
	}
	if end == syscall.ECONNRESET {
		c.in = nil
	}
	c.mu.Unlock()
	c.changed.Broadcast()
}

// Read returns data that have arrived, or waits for some.
func (c *conn) Read(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		switch {
		case c.closed:
			return 0, c.failure("read", net.ErrClosed)
		case len(b) == 0:
			return 0, nil
		case len(c.in) > 0:
			n := copy(b, c.in)
			if c.in = c.in[n:]; len(c.in) == 0 {
				c.in = nil
			}
			return n, nil
		case c.ended == io.EOF:
			return 0, io.EOF
		case c.ended != nil:
			return 0, c.failure("read", c.ended)
		}
		if !c.wait() {
			return 0, c.failure("read", os.ErrDeadlineExceeded)
		}
	}
}

// wait waits for a change or the deadline, and reports whether the deadline has passed. The
// connection is locked.
func (c *conn) wait() bool {
	if c.deadline.IsZero() {
		c.changed.Wait()
		return true
	}
	left := time.Until(c.deadline)
	if left <= 0 {
		return false
	}
	alarm := time.AfterFunc(left, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.changed.Broadcast()
	})
	c.changed.Wait()
	alarm.Stop()
	return true
}

func (c *conn) failure(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
}

// Ended reports whether the other side has closed the connection. Check it before you reuse an idle
// connection.
func (c *conn) Ended() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ended != nil
}

// Write sends all of b.
func (c *conn) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return 0, c.failure("write", net.ErrClosed)
	}
	if c.ended != nil && !errors.Is(c.ended, io.EOF) {
		return 0, c.failure("write", syscall.EPIPE)
	}
	if !c.deadline.IsZero() && time.Until(c.deadline) <= 0 {
		return 0, c.failure("write", os.ErrDeadlineExceeded)
	}
	c.mux.send(FrameData, c.id, b)
	return len(b), nil
}

// Close ends the connection.
func (c *conn) Close() error {
	c.mu.Lock()
	closed := c.closed
	c.closed = true
	c.mu.Unlock()
	c.changed.Broadcast()
	if closed {
		return c.failure("close", net.ErrClosed)
	}
	c.mux.mu.Lock()
	delete(c.mux.conns, c.id)
	c.mux.mu.Unlock()
	c.mux.send(FrameEnd, c.id, nil)
	return nil
}

// LocalAddr returns the local address.
func (c *conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr returns the remote address.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline sets the deadline of current and later reads.
func (c *conn) SetDeadline(t time.Time) error {
	c.mu.Lock()
	c.deadline = t
	c.mu.Unlock()
	c.changed.Broadcast()
	return nil
}

// SetReadDeadline is the same as SetDeadline.
func (c *conn) SetReadDeadline(t time.Time) error { return c.SetDeadline(t) }

// SetWriteDeadline does nothing, since writes never block.
func (c *conn) SetWriteDeadline(time.Time) error { return nil }

// ParseFrame splits a complete frame into its parts.
func ParseFrame(frame []byte) (kind byte, conn uint32, payload []byte) {
	return frame[4], binary.LittleEndian.Uint32(frame[5:]), frame[FrameHeader:]
}

package cluster

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/config"
	"rift/node/internal/peers"
)

// helloMagic opens every connection between nodes; its last character is the protocol's version.
const helloMagic = "rift1\n"

// maxHello bounds the length of the line that opens a connection, in bytes.
const maxHello = 4096

// A purpose says what a connection between nodes is for.
type purpose string

const (
	forRaft  purpose = "raft"  // raft's own traffic follows
	forProbe purpose = "probe" // only to learn which node is at an address
	// like forProbe, and the answering node may take part in raft from now on
	forAdmit purpose = "admit"
	// like forProbe, and to learn whether the dialling node is still a member
	forStanding purpose = "standing"
	// like forProbe, and to learn whether the answering node has signed a challenge
	forConfirm purpose = "confirm"
)

// forMembers reports whether only members may connect for this purpose. The others reveal no more
// than the public status does.
func (p purpose) forMembers() bool { return p == forRaft || p == forAdmit }

// A hello is the line that the dialling node sends first. hashicorp/raft knows no cluster id:
// without this exchange, a node of another cluster could join, vote and replicate by accident.
type hello struct {
	Purpose purpose `json:"purpose"`
	Cluster string  `json:"cluster"` // "" if the node belongs to no cluster yet
	ID      string  `json:"id"`
	Format  int     `json:"format"` // the newest log format that the node understands; 0 means 1
	// Proves means that a proof follows the welcome, if that has a challenge; see guard.go.
	Proves bool `json:"proves,omitempty"`
	// for forConfirm: a challenge of the dialing node, and the signature that it got
	Challenge string `json:"challenge,omitempty"`
	Signature string `json:"signature,omitempty"`
}

// A welcome is the line that answers a hello.
type welcome struct {
	Cluster   string `json:"cluster"`
	ID        string `json:"id"`
	Format    int    `json:"format"`              // as in hello
	Fresh     bool   `json:"fresh"`               // the node has no data, and waits to be admitted
	Refused   string `json:"refused,omitempty"`   // why the connection is closed
	Challenge string `json:"challenge,omitempty"` // random; older releases send none
	Confirmed bool   `json:"confirmed,omitempty"` // the response to forConfirm
	standing
}

// A stream is raft's stream layer (raft.StreamLayer): TCP connections that begin with a handshake.
type stream struct {
	host     config.Host
	listener net.Listener
	identity *identity
	timeout  time.Duration // for the two lines that open a connection
	// admitted is closed once the node takes part in raft. A node without data waits for a leader
	// to take it in, whatever an old configuration says of it: it may have forgotten its votes.
	admitted chan struct{}
	admit    func() // closes admitted, once
	// choosing makes founding a cluster and being admitted to one exclude each other.
	choosing sync.Mutex
	// caller is the last hello of a member that took this node for a peer before its admission.
	caller  atomic.Pointer[hello]
	called  chan struct{} // closed once caller is set
	logger  *slog.Logger
	formats sync.Map // the log format in each peer's last handshake, by id
	// answers forStanding; nil until raft runs
	standingOf atomic.Pointer[func(id string) standing]

	token      string // the join token; empty if there is none
	processKey string // random, and never sent
	// check decides whether a connection is from a member; see Node.checkClaim.
	check func(claim) (proven bool, err error)

	accepted chan net.Conn
	closed   chan struct{}
	once     sync.Once
	serving  sync.WaitGroup
	mu       sync.Mutex
	open     map[net.Conn]*claim // with the claim that each has yet to prove, or nil
}

// newStream returns a stream that accepts no connection until start is called.
func newStream(host config.Host, l net.Listener, id *identity, timeout time.Duration, logger *slog.Logger) *stream {
	s := &stream{
		host: host, listener: l, identity: id, timeout: timeout, logger: logger, processKey: rand.Text(),
		admitted: make(chan struct{}), accepted: make(chan net.Conn), closed: make(chan struct{}), open: map[net.Conn]*claim{},
		called: make(chan struct{}),
	}
	s.admit = sync.OnceFunc(func() { close(s.admitted) })
	return s
}

// start begins to accept connections, which check must approve.
func (s *stream) start(check func(claim) (proven bool, err error)) {
	s.check = check
	s.serving.Add(1)
	go s.serve()
}

// serve accepts connections, and runs each handshake in its own goroutine so that a silent peer
// blocks no others.
func (s *stream) serve() {
	defer s.serving.Done()
	for {
		conn, err := s.listener.Accept()
		if err != nil {
			select {
			case <-s.closed:
				return
			case <-time.After(10 * time.Millisecond): // out of descriptors, say: try again
				continue
			}
		}
		s.serving.Add(1)
		go func() {
			defer s.serving.Done()
			if err := s.greet(conn); err != nil {
				conn.Close()
				s.forget(conn)
				s.logger.Warn("refused a connection", "from", conn.RemoteAddr(), "reason", err)
			}
		}()
	}
}

// greet answers a hello, and hands a connection for raft over to Accept.
func (s *stream) greet(conn net.Conn) error {
	tracked, ok := s.track(conn)
	if !ok {
		return net.ErrClosed
	}
	tracked.SetDeadline(time.Now().Add(s.timeout))
	var in hello
	if err := readLine(tracked, &in); err != nil {
		return fmt.Errorf("read hello: %w", err)
	}
	if err := s.handshake(conn, in); err != nil {
		return err
	}
	if in.Purpose == forAdmit {
		if err := s.admitTo(in.Cluster); err != nil {
			return err
		}
	}
	if in.Purpose != forRaft {
		return tracked.Close()
	}
	tracked.SetDeadline(time.Time{})
	select {
	case s.accepted <- tracked:
		return nil
	case <-s.closed:
		return net.ErrClosed
	}
}

// handshake responds to a hello. If only members may connect for its purpose, it checks the claim.
func (s *stream) handshake(conn net.Conn, in hello) error {
	out, c := s.welcome(in), claim{ID: in.ID}
	if out.Refused == "" && in.Purpose.forMembers() && !in.Proves {
		if err := s.letIn(conn, c); err != nil {
			out.Refused = err.Error()
		}
	}
	if err := writeLine(conn, out); err != nil {
		return fmt.Errorf("write welcome: %w", err)
	}
	switch {
	case out.Refused != "":
		return errors.New(out.Refused)
	case !in.Purpose.forMembers():
		return nil
	case in.Proves:
		c.Challenge = out.Challenge
		if err := readLine(conn, &c.proof); err != nil {
			return fmt.Errorf("read proof: %w", err)
		}
		if err := s.letIn(conn, c); err != nil {
			return err
		}
	}
	s.formats.Store(in.ID, in.Format)
	return nil
}

// letIn checks a connection's claim, and records it if it must be checked again.
func (s *stream) letIn(conn net.Conn, c claim) error {
	proven, err := s.check(c)
	if err == nil && !proven {
		s.setClaim(conn, &c)
	}
	return err
}

// welcome returns the response to a hello.
func (s *stream) welcome(in hello) welcome {
	if (in.Purpose == forRaft || in.Purpose == forStanding) && !s.hasAdmission(0) && s.identity.matches(in.Cluster) {
		if s.caller.Swap(&in) == nil {
			close(s.called)
		}
		if in.Purpose == forRaft { // a leader's first messages come before the admission
			s.hasAdmission(s.timeout / 4)
		}
	}
	// The admission decides which cluster this is, so the IDs are compared after it.
	fresh := !s.hasAdmission(0)
	own := s.identity.cluster()
	out := welcome{Format: command.MaxFormat, Cluster: own, ID: s.identity.id, Fresh: fresh, Challenge: rand.Text()}
	switch {
	case !s.identity.matches(in.Cluster):
		out.Refused = fmt.Sprintf("this is cluster %q, not %q", own, in.Cluster)
	case in.Purpose == forConfirm:
		out.Confirmed = peers.Verify(in.Signature, s.processKey, in.Challenge, in.ID)
	case in.Purpose == forStanding:
		if standingOf := s.standingOf.Load(); standingOf != nil {
			out.standing = (*standingOf)(in.ID)
		}
	case in.Purpose == forRaft && fresh:
		out.Refused = "this node has no data and has not been admitted"
	}
	return out
}

// admitTo lets the node take part in the Raft of one cluster, and of no other.
func (s *stream) admitTo(cluster string) error {
	s.choosing.Lock()
	defer s.choosing.Unlock()
	if !s.identity.matches(cluster) {
		return fmt.Errorf("this is cluster %q, not %q", s.identity.cluster(), cluster)
	}
	s.identity.assume(cluster)
	s.admit()
	return nil
}

// hasAdmission reports whether the node takes part in raft, and waits for that for a while.
func (s *stream) hasAdmission(patience time.Duration) bool {
	late := time.NewTimer(patience)
	defer late.Stop()
	select {
	case <-s.admitted:
		return true
	default:
	}
	select {
	case <-s.admitted:
		return true
	case <-late.C:
	case <-s.closed:
	}
	return false
}

// Accept waits for the next connection that is for raft.
func (s *stream) Accept() (net.Conn, error) {
	select {
	case conn := <-s.accepted:
		return conn, nil
	case <-s.closed:
		return nil, net.ErrClosed
	}
}

// Close stops accepting, ends every accepted connection, and waits for the goroutines that greet.
func (s *stream) Close() error {
	var err error
	s.once.Do(func() {
		close(s.closed)
		err = s.listener.Close()
		s.mu.Lock()
		for conn := range s.open {
			conn.Close()
		}
		s.open = nil
		s.mu.Unlock()
	})
	s.serving.Wait()
	return err
}

// Addr is the address that the other members dial.
func (s *stream) Addr() net.Addr { return s.listener.Addr() }

// Dial connects to another member for raft.
func (s *stream) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, _, err := s.greeted(ctx, string(address), hello{Purpose: forRaft})
	return conn, err
}

// ask connects only to learn which node is at an address.
func (s *stream) ask(ctx context.Context, address string, p purpose) (welcome, error) {
	conn, answer, err := s.greeted(ctx, address, hello{Purpose: p})
	if err != nil {
		return answer, err
	}
	return answer, conn.Close()
}

// errRefused marks the error of a peer that answered, and refused.
var errRefused = errors.New("refused")

// greeted connects and performs the handshake. It completes the hello with this node's own fields.
func (s *stream) greeted(ctx context.Context, address string, out hello) (net.Conn, welcome, error) {
	if out.Purpose != forConfirm { // dialBack has its own timeout
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.timeout)
		defer cancel()
	}
	conn, err := s.host.Dial(ctx, address)
	if err != nil {
		return nil, welcome{}, err
	}
	deadline, _ := ctx.Deadline()
	conn.SetDeadline(deadline)
	if out.Purpose == forStanding || out.Purpose == forConfirm { // a silent peer must not hold up a node that stops
		defer context.AfterFunc(ctx, func() { conn.Close() })()
	}
	var answer welcome
	out.Format, out.Cluster, out.ID, out.Proves = command.MaxFormat, s.identity.cluster(), s.identity.id, out.Purpose.forMembers()
	err = writeLine(conn, out)
	if err == nil {
		err = readLine(conn, &answer)
	}
	if err == nil && answer.Refused != "" {
		err = fmt.Errorf("%w by %s: %s", errRefused, address, answer.Refused)
	}
	if err == nil && out.Proves && answer.Challenge != "" {
		err = writeLine(conn, s.prove(answer)) // a refusal closes the connection; waiting would cost a round trip
	}
	if err != nil {
		conn.Close()
		return nil, answer, fmt.Errorf("handshake with %s: %w", address, err)
	}
	conn.SetDeadline(time.Time{})
	s.formats.Store(answer.ID, answer.Format)
	return conn, answer, nil
}

func writeLine(w io.Writer, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = w.Write(append(append([]byte(helloMagic), b...), '\n'))
	return err
}

// readLine reads the magic and one JSON line, byte by byte so as not to swallow what follows it.
func readLine(r io.Reader, v any) error {
	magic := make([]byte, len(helloMagic))
	if _, err := io.ReadFull(r, magic); err != nil {
		return err
	}
	if string(magic) != helloMagic {
		return errors.New("the peer speaks another protocol")
	}
	line := make([]byte, 0, 128)
	for one := make([]byte, 1); len(line) < maxHello; {
		if _, err := io.ReadFull(r, one); err != nil {
			return err
		}
		if one[0] == '\n' {
			return json.Unmarshal(line, v)
		}
		line = append(line, one[0])
	}
	return fmt.Errorf("the peer's handshake is longer than %d bytes", maxHello)
}

// track remembers an accepted connection until it is closed, so that Close can end it.
func (s *stream) track(conn net.Conn) (net.Conn, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil {
		return nil, false
	}
	s.open[conn] = nil
	return &trackedConn{Conn: conn, forget: func() { s.forget(conn) }}, true
}

// forget undoes track.
func (s *stream) forget(conn net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, conn)
}

type trackedConn struct {
	net.Conn
	forget func()
}

func (c *trackedConn) Close() error {
	c.forget()
	return c.Conn.Close()
}

// Package wire is a raft.Transport with a compact binary encoding. It also carries the nodes' own
// requests to each other.
//
// A connection has one exchange at a time: the caller waits on the connection itself, and the
// server reads the next request only after responding. Messages are not handed between goroutines,
// which was the main cost of the library's transport, and there is no pipeline that could deadlock.
// Replication needs none: while a follower writes, new entries gather into the next message.
//
// Connections come from a raft.StreamLayer, which may encrypt them.
package wire

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/idle"
)

// A Transport manages a node's connections to its peers.
type Transport struct {
	layer    raft.StreamLayer
	timeout  time.Duration // of an exchange, or of each part of a snapshot
	logger   *slog.Logger
	requests chan raft.RPC
	answer   atomic.Pointer[func(question []byte) ([]byte, error)]
	skip     atomic.Pointer[skipper]

	closed  context.Context
	close   context.CancelFunc
	serving sync.WaitGroup
	mu      sync.Mutex
	idle    map[raft.ServerAddress][]*connection
	open    map[*connection]struct{} // outgoing connections, idle or not
}

// New returns a transport that serves the connections of a stream layer until Close.
func New(layer raft.StreamLayer, timeout time.Duration, logger *slog.Logger) *Transport {
	t := &Transport{
		layer: layer, timeout: timeout, logger: logger, requests: make(chan raft.RPC),
		idle: make(map[raft.ServerAddress][]*connection), open: make(map[*connection]struct{}),
	}
	t.closed, t.close = context.WithCancel(context.Background())
	t.serving.Go(t.accept)
	return t
}

// Close closes all connections, and waits for their handlers.
func (t *Transport) Close() error {
	t.close()
	err := t.layer.Close()
	t.mu.Lock()
	for c := range t.open {
		c.Close()
	}
	clear(t.open)
	clear(t.idle)
	t.mu.Unlock()
	t.serving.Wait()
	return err
}

func (t *Transport) accept() {
	for t.closed.Err() == nil {
		conn, err := t.layer.Accept()
		if err != nil {
			select {
			case <-t.closed.Done():
			case <-time.After(10 * time.Millisecond): // perhaps out of descriptors; retry
			}
			continue
		}
		t.serving.Go(func() {
			defer conn.Close()
			ended := context.AfterFunc(t.closed, func() { conn.Close() })
			defer ended()
			if err := t.serve(conn); err != nil && !errors.Is(err, io.EOF) && t.closed.Err() == nil {
				t.logger.Debug("a connection closed", "from", conn.RemoteAddr(), "reason", err)
			}
		})
	}
}

// serve handles the requests of a connection in order.
func (t *Transport) serve(conn net.Conn) error {
	in, answers := bufio.NewReaderSize(conn, bufferSize), make(chan raft.RPCResponse, 1)
	for {
		k, b, err := readFrame(in)
		if err != nil {
			return err
		}
		request := raft.RPC{Command: newRequest(k), RespChan: answers}
		if request.Command == nil {
			return errMalformed
		}
		if err := decode(b, request.Command); err != nil {
			return err
		}
		var snapshot *snapshotReader
		switch r := request.Command.(type) {
		case *raft.InstallSnapshotRequest:
			snapshot = &snapshotReader{Reader: io.LimitReader(in, r.Size), request: r, skip: t.skip.Load()}
			request.Reader = snapshot
		case *raft.AppendEntriesRequest:
			if skip := t.skip.Load(); skip != nil {
				skip.skipApplied(r)
			}
		}
		if q, ok := request.Command.(*[]byte); ok {
			answers <- t.own(*q)
		} else {
			select {
			case t.requests <- request:
			case <-t.closed.Done():
				return nil
			}
		}
		select {
		case a := <-answers:
			if snapshot != nil {
				a = snapshot.answer(a)
			}
			if _, err := conn.Write(reply(a)); err != nil {
				return err
			}
		case <-t.closed.Done():
			return nil
		}
	}
}

// reply encodes a response as a frame.
func reply(a raft.RPCResponse) []byte {
	if a.Error != nil {
		return head(failed, append(make([]byte, frameHead), a.Error.Error()...))
	}
	return encode(answered, a.Response)
}

// Answer sets the handler for requests that other nodes send with Ask. It must return promptly once
// the node stops. An error means that the request had no effect.
func (t *Transport) Answer(how func(question []byte) ([]byte, error)) { t.answer.Store(&how) }

func (t *Transport) own(question []byte) raft.RPCResponse {
	how := t.answer.Load()
	if how == nil {
		return raft.RPCResponse{Error: errors.New("this node is starting")}
	}
	b, err := (*how)(question)
	return raft.RPCResponse{Response: &b, Error: err}
}

// Ask sends a request to another node, which may receive it twice.
func (t *Transport) Ask(to raft.ServerAddress, q []byte) (answer []byte, err error) {
	err = t.ask(to, encode(question, &q), &answer)
	return answer, err
}

// AskOnce sends a request to another node at most once, and waits for the response until the
// timeout. Sent reports whether the node may have received it.
func (t *Transport) AskOnce(to raft.ServerAddress, q []byte, within time.Duration) (answer []byte, sent bool, err error) {
	c := t.take(to)
	for c != nil && !idle.Alive(c.Conn) {
		t.drop(c)
		c = t.take(to)
	}
	if c == nil {
		if c, err = t.dial(to); err != nil {
			return nil, false, err
		}
	}
	err = t.askOn(c, to, encode(question, &q), &answer, within)
	return answer, !errors.As(err, new(peerError)), err
}

// Consumer returns the channel of incoming Raft requests.
func (t *Transport) Consumer() <-chan raft.RPC { return t.requests }

// LocalAddr returns the address at which other nodes reach this one.
func (t *Transport) LocalAddr() raft.ServerAddress {
	return raft.ServerAddress(t.layer.Addr().String())
}

// EncodePeer encodes an address for use in messages.
func (t *Transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }

// DecodePeer is the inverse of EncodePeer.
func (t *Transport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

// SetHeartbeatHandler does nothing: heartbeats take raft's main loop like all other messages.
func (t *Transport) SetHeartbeatHandler(func(raft.RPC)) {}

// AppendEntriesPipeline reports that pipelining is not supported.
func (t *Transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// AppendEntries asks a follower to append entries to its log.
func (t *Transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	return t.ask(to, encode(appendEntries, args), resp)
}

// RequestVote asks for a vote.
func (t *Transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.ask(to, encode(requestVote, args), resp)
}

// RequestPreVote asks whether a vote would be given.
func (t *Transport) RequestPreVote(_ raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return t.ask(to, encode(requestPreVote, args), resp)
}

// TimeoutNow asks a follower to start an election at once.
func (t *Transport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.ask(to, encode(timeoutNow, args), resp)
}

// InstallSnapshot sends a follower a snapshot, on a connection of its own.
func (t *Transport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse, data io.Reader,
) error {
	const part = 256 << 10 // bytes per timeout
	c, err := t.dial(to)
	if err != nil {
		return err
	}
	defer t.drop(c)
	c.SetDeadline(time.Now().Add(t.timeout * time.Duration(1+args.Size/part)))
	if _, err := c.Write(encode(installSnapshot, args)); err != nil {
		return err
	}
	if _, err := io.Copy(c, data); err != nil {
		return err
	}
	return c.answer(resp)
}

// ask sends a request and waits for the response. An idle connection may have died silently, as
// when the peer restarted. It then retries on a new one, since a peer may receive any request
// twice.
func (t *Transport) ask(to raft.ServerAddress, request []byte, answer any) error {
	if c := t.take(to); c != nil {
		err := t.askOn(c, to, request, answer, t.timeout)
		if err == nil || errors.As(err, new(peerError)) || errors.Is(err, os.ErrDeadlineExceeded) || t.closed.Err() != nil {
			return err
		}
		t.forget(to)
	}
	c, err := t.dial(to)
	if err != nil {
		return err
	}
	return t.askOn(c, to, request, answer, t.timeout)
}

func (t *Transport) askOn(c *connection, to raft.ServerAddress, request []byte, answer any, within time.Duration) error {
	c.SetDeadline(time.Now().Add(within))
	_, err := c.Write(request)
	if err == nil {
		err = c.answer(answer)
	}
	if err != nil && !errors.As(err, new(peerError)) {
		t.drop(c)
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed.Err() == nil {
		t.idle[to] = append(t.idle[to], c)
	}
	return err
}

package node

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"rift/internal/base/bubble"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
)

// stallingSockets hold up each message that contains some text, until a channel is closed. They
// only affect the connections to one address.
type stallingSockets struct {
	sockets
	address *atomic.Value
	text    []byte
	release <-chan struct{}
}

type stallingConn struct {
	net.Conn
	of      *stallingSockets
	address string
}

func (s *stallingSockets) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := s.sockets.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return &stallingConn{conn, s, address}, nil
}

func (c *stallingConn) Write(b []byte) (int, error) {
	if bytes.Contains(b, c.of.text) && c.address == c.of.address.Load() {
		<-c.of.release
	}
	return c.Conn.Write(b)
}

// The follower responds to heartbeats, but gets no entries. A second transfer to it would block the
// library forever if the leader stepped down meanwhile.
func TestAFailedTransferIsRepeatedOnlyAfterItsTargetHasCaughtUp(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // for the last timeouts of stopped nodes
		var slow atomic.Value
		release := make(chan struct{})
		s := &stallingSockets{newMemorySockets(), &slow, []byte("stalled"), release}
		c := newClusterOn(t, s, 3, nil)
		leader := c.leader()
		follower := c.others(leader)[0]
		slow.Store(c.configs[follower].RaftAddr)
		c.must(leader, "PUT", "/v1/kv/x", "stalled")

		transfer := func() answer { return c.call(leader, "POST", "/v1/leader/transfer?to="+follower, "") }
		if e := transfer().failure(); e.Code != kv.CodeTimeout {
			t.Errorf("the first transfer: %+v", e)
		}
		time.Sleep(time.Millisecond) // until the library has given it up too
		if e := transfer().failure(); e.Code != kv.CodeNoQuorum || !e.Definite {
			t.Errorf("the second transfer: %+v", e)
		}
		close(release)
		nodetest.Await(t, "a transfer succeeds", func() bool { return transfer().status == 200 })
		if now := c.leader(); now != follower {
			t.Errorf("the leader is %s, want %s", now, follower)
		}
	})
}

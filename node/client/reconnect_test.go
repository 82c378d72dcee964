package client

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"

	"rift/node/internal/nodetest"
)

func TestANewLeaderIsDialledWithoutBackoff(t *testing.T) {
	const address = "127.0.0.1:1"
	var dials atomic.Int32
	c, err := New(Options{Endpoints: []string{address}, Dial: []grpc.DialOption{
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: time.Hour, MaxDelay: time.Hour}}),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			dials.Add(1)
			return nil, errors.New("down")
		}),
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	conn, err := c.anyConn(0)
	if err != nil {
		t.Fatal(err)
	}
	conn.Connect()
	nodetest.Await(t, "a failure", func() bool { return conn.GetState() == connectivity.TransientFailure })
	c.updateLeader("another node", &Error{Leader: address})
	nodetest.Await(t, "another attempt", func() bool {
		_, _, err := c.leaderConn(0)
		return err == nil && dials.Load() > 1
	})
}

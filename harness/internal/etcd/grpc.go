package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
)

// window is gRPC's flow control window. It is small and fixed, so that a node soon notices a client
// that does not read.
const window = 64 << 10

// dial returns a gRPC connection to the client's node. Its first call opens it.
func (c *client) dial() (*grpc.ClientConn, error) {
	conn, err := grpc.NewClient("passthrough:///"+strings.TrimPrefix(c.Base, "http://"),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDisableRetry(),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			return attempt.Dial(ctx, c.dialer, address, nil)
		}),
		grpc.WithStaticStreamWindowSize(window), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)))
	return conn, ops.ChangedNothing(err)
}

// overGRPC calls f with the connection for requests. After an error it closes the connection, so
// that the next call connects at once instead of backing off.
func (c *client) overGRPC(ctx context.Context, f func(context.Context, *grpc.ClientConn) error) (err error) {
	if c.conn == nil {
		if c.conn, err = c.dial(); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(ctx, "hasleader", "true"))
	defer cancel()
	if err = f(ctx, c.conn); err != nil {
		c.conn.Close()
		c.conn = nil
	}
	return err
}

// plain returns a gRPC error without its prefix.
func plain(err error) error { return errors.New(status.Convert(err).Message()) }

// maxFlood is the most writes in one flood.
const maxFlood = 10_000

// flood sends many small puts at once, and returns how many were acknowledged.
func (c *client) flood(ctx context.Context, op history.Op) (json.RawMessage, error) {
	n, err := ops.Argument[int](op)
	if err != nil || n < 1 || n > maxFlood {
		return nil, ops.Unusable(op, fmt.Sprintf("a number from 1 to %d", maxFlood))
	}
	var acknowledged atomic.Int64
	err = c.overGRPC(ctx, func(ctx context.Context, conn *grpc.ClientConn) error {
		var puts sync.WaitGroup
		errs := make([]error, n)
		for i := range n {
			puts.Go(func() {
				if _, errs[i] = pb.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: fmt.Appendf(nil, "flood/%d", i), Value: []byte("1")}); errs[i] == nil {
					acknowledged.Add(1)
				}
			})
		}
		if puts.Wait(); acknowledged.Load() == 0 {
			return plain(errs[0])
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return json.Marshal(acknowledged.Load())
}

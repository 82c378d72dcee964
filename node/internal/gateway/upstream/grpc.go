//go:build !wasip1

package upstream

import (
	"context"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"rift/node/internal/kv"
	"rift/node/internal/peers"
	"rift/node/rpc"
)

// A GRPCClient speaks gRPC with nodes, over one connection to each.
type GRPCClient struct {
	id   string
	dial func(address string, check Check) (*grpc.ClientConn, error)

	mu    sync.Mutex
	conns map[string]*grpc.ClientConn
}

// A Call is a unary call.
type Call struct {
	Method         string
	Request, Reply any
	ReadOnly       bool // it may be sent again after an unknown outcome
}

// NewGRPCClient returns a client for the gateway with an ID. Dial must apply the check to each
// network connection that it makes.
func NewGRPCClient(id string, dial func(address string, check Check) (*grpc.ClientConn, error)) *GRPCClient {
	return &GRPCClient{id: id, dial: dial, conns: map[string]*grpc.ClientConn{}}
}

// Close closes all connections.
func (c *GRPCClient) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		conn.Close()
	}
}

func (c *GRPCClient) conn(address string, check Check) (*grpc.ClientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conns[address] == nil {
		conn, err := c.dial(address, check)
		if err != nil {
			return nil, notSent(address, err)
		}
		c.conns[address] = conn
	}
	return c.conns[address], nil
}

// outgoing adds the caller, and further pairs, to the metadata of a call.
func outgoing(ctx context.Context, pairs ...string) context.Context {
	caller := CallerOf(ctx)
	if caller.Authorization != "" {
		pairs = append(pairs, "authorization", caller.Authorization)
	}
	return metadata.AppendToOutgoingContext(ctx, append(pairs, peers.HeaderClient, caller.Address)...)
}

// Invoke makes a call by the rules of Group.Try. Its errors are the node's own, also for a method
// of etcd.
func (c *GRPCClient) Invoke(ctx context.Context, g *Group, call Call) error {
	return g.Try(outgoing(ctx, rpc.LocalKey, c.id), call.ReadOnly, func(ctx context.Context, address string) error {
		conn, err := c.conn(address, g.verify)
		if err != nil {
			return err
		}
		var reached peer.Peer
		if err = conn.Invoke(ctx, call.Method, call.Request, call.Reply, grpc.Peer(&reached)); err == nil {
			return nil
		}
		switch f, s := rpc.FailureOf(err), status.Convert(err); {
		case f != nil:
			return &kv.Error{Code: kv.Code(f.Code), Message: s.Message(), Definite: f.Definite}
		case reached.Addr == nil:
			return notSent(address, err)
		case s.Code() == codes.ResourceExhausted:
			return kv.Indefinite(kv.CodeTooLarge, "%s", s.Message())
		}
		return noAnswer(ctx, address, err)
	})
}

// Stream opens a stream to a group's leader. It ends with ctx.
func (c *GRPCClient) Stream(ctx context.Context, g *Group, method string) (stream grpc.ClientStream, err error) {
	err = g.Try(outgoing(ctx), false, func(ctx context.Context, address string) error {
		conn, err := c.conn(address, g.verify)
		if err != nil {
			return err
		}
		if stream, err = conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method); err != nil {
			return notSent(address, err)
		}
		return nil
	})
	return stream, err
}

//go:build !wasip1

package gateway

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"rift/node/internal/api/grpccodec"
	"rift/node/internal/api/portmux"
	"rift/node/internal/etcdapi"
	"rift/node/internal/gateway/upstream"
	"rift/node/internal/kv"
)

// A method serves the calls of one gRPC method.
type method func(grpc.ServerStream) error

// A grpcProxy serves gRPC. It picks its handlers by method, not by service, since it has to
// understand only some methods of each.
type grpcProxy struct {
	*Gateway
	nodes   *upstream.GRPCClient
	methods map[string]method // by full name
}

// serveGRPC serves the connections of a listener that speak HTTP/2, and returns the listener for
// all others. Stop waits for calls in flight until its context ends.
func (g *Gateway) serveGRPC(l net.Listener) (rest net.Listener, stop func(context.Context)) {
	p := &grpcProxy{Gateway: g}
	p.nodes = upstream.NewGRPCClient(g.config.ID, g.dialGRPC)
	p.methods = p.nodeMethods()
	if g.sharded() {
		p.addBroadcastMethods()
	} else {
		p.addEtcdMethods()
	}
	server := grpccodec.NewServer(grpc.UnknownServiceHandler(p.handle))
	healthpb.RegisterHealthServer(server, health.NewServer())
	rest, l = portmux.Split(l, func(conn net.Conn, err error) { portmux.Refuse(conn, err, g.logger) })
	g.running.Go(func() { g.fail(fmt.Errorf("serve gRPC: %w", server.Serve(l))) })
	return rest, func(ctx context.Context) {
		defer p.nodes.Close()
		defer context.AfterFunc(ctx, server.Stop)()
		server.GracefulStop()
	}
}

// dialGRPC returns a channel to a node. Each of its connections must pass the check.
func (g *Gateway) dialGRPC(address string, check upstream.Check) (*grpc.ClientConn, error) {
	return grpccodec.Dial(address, func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := g.dial(ctx, address)
		if err != nil || check == nil {
			return conn, err
		}
		if err := check(ctx, address); err != nil {
			conn.Close()
			return nil, err
		}
		return conn, nil
	})
}

// handle serves any call, counts it, and translates its error.
func (p *grpcProxy) handle(_ any, stream grpc.ServerStream) error {
	began := time.Now()
	name, _ := grpc.Method(stream.Context())
	route, serve := name, p.methods[name]
	if serve == nil {
		route, serve = "other gRPC", p.pipe // clients must not choose a label
	}
	ctx := upstream.WithCaller(stream.Context(), callerOf(stream.Context(), name))
	err := p.admit(ctx, 1)
	if err == nil {
		err = serve(callerStream{stream, ctx})
	}
	p.metrics.request(route, err, began)
	if _, ok := status.FromError(err); ok {
		return err
	}
	if etcdapi.Serves(name) {
		return etcdapi.Status(ctx, kv.ErrorOf(err))
	}
	return grpccodec.StatusError(kv.ErrorOf(err))
}

func callerOf(ctx context.Context, method string) upstream.Caller {
	from, _ := peer.FromContext(ctx) // there always is one
	caller := upstream.Caller{Address: from.Addr.String()}
	if !etcdapi.Serves(method) {
		caller.Authorization = strings.Join(metadata.ValueFromIncomingContext(ctx, "authorization"), ",")
	} else if token := etcdapi.Token(ctx); token != "" {
		caller.Authorization = "Bearer " + token
	}
	return caller
}

// A callerStream is a stream whose context has its caller.
type callerStream struct {
	grpc.ServerStream
	ctx context.Context
}

func (s callerStream) Context() context.Context { return s.ctx }

// unary returns a method with one request and one reply, within the limits on load and time.
func unary[Request, Reply any](p *grpcProxy, serve func(context.Context, *Request) (*Reply, error)) method {
	return func(stream grpc.ServerStream) error {
		request := new(Request)
		if err := stream.RecvMsg(request); err != nil {
			return err
		}
		release, err := p.load.Accept(proto.Size(any(request).(proto.Message)))
		if err != nil {
			return err
		}
		defer release()
		ctx := stream.Context()
		if _, ok := ctx.Deadline(); !ok {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, kv.DefaultTimeout)
			defer cancel()
		}
		reply, err := serve(ctx, request)
		if err != nil {
			return err
		}
		return stream.SendMsg(reply)
	}
}

// flushingCall empties the cache after a method, which may change the result of any read.
func (p *grpcProxy) flushingCall(serve method) method {
	return func(stream grpc.ServerStream) error {
		defer p.cache.Invalidate(allKeys)
		return serve(stream)
	}
}

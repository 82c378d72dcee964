//go:build !wasip1

package api

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/reflection"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"rift/node/internal/etcdapi"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
	"rift/node/internal/shard"
	"rift/node/internal/state"
	"rift/node/rpc"
)

const (
	// maxMessage bounds the length of a request. It is the limit of etcd's clients.
	maxMessage = 2 << 20
	// minPingInterval is how often a client may check its connection, as in etcd.
	minPingInterval = 5 * time.Second
	// streamWorkers is the number of goroutines that are reused for requests, with their stacks.
	streamWorkers = 256
)

// grpcServer serves the services of package rpc and of etcd, with the limits and the forwarding of
// the HTTP interface.
type grpcServer struct {
	srv     *Server
	server  *grpc.Server
	etcd    *etcdapi.Server
	gateway http.Handler     // etcd's JSON interface
	self    *grpc.ClientConn // from the gateway to server

	mu    sync.Mutex
	conns map[string]*grpc.ClientConn // to leaders, by address
}

// serveGRPC serves those connections of a listener that speak HTTP/2, and returns the listener for
// all others.
func (srv *Server) serveGRPC(web net.Listener) net.Listener {
	port, s := sharePort(web, srv.notBegun), newGRPC(srv)
	srv.rpc = s
	s.serve(port.two)
	if err := s.openGateway(); err != nil {
		srv.Failed(fmt.Errorf("open the JSON gateway: %w", err))
	}
	return port.one
}

// serve answers the connections of a listener in the background.
func (s *grpcServer) serve(l net.Listener) {
	s.srv.serving.Go(func() {
		if err := s.server.Serve(l); err != nil && !errors.Is(err, net.ErrClosed) && !errors.Is(err, grpc.ErrServerStopped) {
			s.srv.Failed(fmt.Errorf("serve gRPC: %w", err))
		}
	})
}

// NewGRPCServer returns a server with the limits of a node, and further options.
func NewGRPCServer(options ...grpc.ServerOption) *grpc.Server {
	return grpc.NewServer(append(options,
		grpc.MaxRecvMsgSize(maxMessage), grpc.MaxSendMsgSize(peers.MaxAnswer),
		grpc.InitialWindowSize(rpc.StreamWindow), grpc.InitialConnWindowSize(rpc.ConnectionWindow), grpc.WaitForHandlers(true),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: minPingInterval, PermitWithoutStream: true}),
		grpc.NumStreamWorkers(streamWorkers),
	)...)
}

func newGRPC(srv *Server) *grpcServer {
	s := &grpcServer{srv: srv, conns: map[string]*grpc.ClientConn{}}
	s.server = NewGRPCServer(grpc.UnaryInterceptor(s.unary), grpc.StreamInterceptor(s.stream))
	rpc.RegisterKVServer(s.server, kvService{srv: srv})
	rpc.RegisterBulkServer(s.server, bulkService{srv: srv})
	rpc.RegisterWatchServer(s.server, watchService{srv: srv})
	rpc.RegisterClusterServer(s.server, clusterService{srv: srv})
	rpc.RegisterAuthServer(s.server, authService{srv: srv})
	rpc.RegisterLeasesServer(s.server, leaseService{srv: srv})
	rpc.RegisterSessionsServer(s.server, sessionService{srv: srv})
	s.etcd = &etcdapi.Server{Node: srv.node, Config: srv.config, Backend: etcdBackend{s}, Closing: srv.closing}
	s.etcd.Register(s.server)
	reflection.Register(s.server)
	healthpb.RegisterHealthServer(s.server, health.NewServer())
	return s
}

// drain lets requests that are under way end, as long as ctx allows.
func (s *grpcServer) drain(ctx context.Context) {
	stopped := make(chan struct{})
	go func() { s.server.GracefulStop(); close(stopped) }() // ends at the latest with stop
	select {
	case <-stopped:
	case <-ctx.Done():
	}
}

func (s *grpcServer) stop() {
	s.server.Stop()
	if s.self != nil {
		s.self.Close()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, conn := range s.conns {
		conn.Close()
	}
}

// unary has the right node carry out a request, counts it, and translates its error.
func (s *grpcServer) unary(ctx context.Context, request any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (answer any, err error) {
	began, method := time.Now(), info.FullMethod
	if ctx, err = s.begin(ctx, method); err == nil {
		answer, err = s.carryOut(ctx, call{Method: method, Request: request, Reply: changing[method], Handler: handler})
	}
	outcome := "ok"
	if err != nil {
		outcome, err = string(kv.ErrorOf(err).Code), s.fail(ctx, method, err)
	}
	s.srv.metrics.request(method, outcome, time.Since(began))
	return answer, err
}

// carryOut serves a request within the limits on load and time. Neither applies to one that waits
// for a lock, which must not keep the holder from releasing it.
func (s *grpcServer) carryOut(ctx context.Context, c call) (any, error) {
	accept := s.srv.Load.Accept
	if etcdapi.Blocks(c.Method) {
		accept = s.srv.Load.Weigh
	} else if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultTimeout)
		defer cancel()
	}
	release, err := accept(proto.Size(c.Request.(proto.Message)))
	if err != nil {
		return nil, err
	}
	defer release()
	if c.Reply != nil {
		return s.onLeader(ctx, c)
	}
	return c.Handler(ctx, c.Request)
}

func (s *grpcServer) stream(service any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	ctx, err := s.begin(stream.Context(), info.FullMethod)
	if err == nil {
		err = handler(service, &begunStream{stream, ctx})
	}
	if err != nil {
		return s.fail(ctx, info.FullMethod, err)
	}
	return nil
}

// begin reads who asks, and from where, into the context of a request.
func (s *grpcServer) begin(ctx context.Context, method string) (context.Context, error) {
	if s.srv.Audit != nil {
		ctx = s.srv.originOfCall(ctx).within(ctx)
	}
	if !etcdapi.Serves(method) {
		ctx, err := shard.WithLimit(ctx, shown(ctx, shard.Header))
		if err != nil {
			return ctx, err
		}
		return withBearer(ctx, shown(ctx, authorization))
	}
	if token := etcdapi.Token(ctx); token != "" {
		ctx = state.WithToken(ctx, token)
	}
	return ctx, s.etcd.Admit(ctx)
}

// fail audits an error, and returns it as the caller expects it. A node that has forwarded a
// request of etcd gets the node's own error, which says whether it may try again.
func (s *grpcServer) fail(ctx context.Context, method string, err error) error {
	s.srv.auditRefusal(ctx, method, "", err)
	e := s.srv.explained(err)
	if !etcdapi.Serves(method) || shown(ctx, rpc.LocalKey) != "" {
		return statusError(e)
	}
	if e.Code == kv.CodeUpgradeNeeded { // etcd's error has no room for the member's name
		s.srv.Logger.Warn("refused a request", "method", method, "reason", e.Message)
	}
	return etcdapi.Status(ctx, e)
}

// explained is an error with what the node knows about its leader.
func (srv *Server) explained(err error) *kv.Error {
	e := *kv.ErrorOf(err)
	if leader := srv.node.Leader(); e.Leader == nil && leader.ID != "" {
		e.Leader = &leader.Peer
	}
	return &e
}

// statusError returns an error as gRPC has it.
func statusError(e *kv.Error) error {
	plain := status.New(codeOf[statusOf[e.Code]], e.Message)
	if detailed, err := plain.WithDetails(failureOf(e)); err == nil {
		return detailed.Err()
	}
	return plain.Err()
}

func failureOf(e *kv.Error) *rpc.Failure {
	f := &rpc.Failure{Code: string(e.Code), Definite: e.Definite}
	if e.Leader != nil {
		f.Leader = &rpc.Peer{Id: e.Leader.ID, Address: e.Leader.HTTP}
	}
	return f
}

// codeOf are gRPC's codes for those of HTTP.
var codeOf = map[int]codes.Code{
	http.StatusBadRequest: codes.InvalidArgument, http.StatusRequestEntityTooLarge: codes.InvalidArgument,
	http.StatusUnauthorized: codes.Unauthenticated, http.StatusForbidden: codes.PermissionDenied,
	http.StatusNotFound: codes.NotFound, http.StatusConflict: codes.FailedPrecondition, http.StatusGone: codes.OutOfRange,
	http.StatusTooManyRequests: codes.ResourceExhausted, http.StatusInsufficientStorage: codes.ResourceExhausted, http.StatusInternalServerError: codes.Internal,
	http.StatusMisdirectedRequest: codes.Unavailable, http.StatusServiceUnavailable: codes.Unavailable,
	http.StatusGatewayTimeout: codes.DeadlineExceeded,
}

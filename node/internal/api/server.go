// Package api is a node's server. It serves the HTTP API (see routes.go) and shares its port with
// gRPC. A request that only the leader can handle is forwarded to it. Every error says whether the
// operation definitely did not happen.
//
// Its subpackages, from the top down:
//
//	grpcapi    the gRPC server
//	service    the operations behind both protocols, with auditing
//	httpcodec  HTTP requests and responses; shared with the gateway
//	grpccodec  gRPC messages; shared with the gateway
//	request    limits and validation for both protocols
//	portmux    HTTP/1 and HTTP/2 on one port
package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"rift/node/internal/api/grpcapi"
	"rift/node/internal/api/portmux"
	"rift/node/internal/api/service"
	"rift/node/internal/cluster"
	"rift/node/internal/peers"
)

// A Server serves the requests of clients, and those that other nodes forward.
type Server struct {
	*service.Service
	ctx     context.Context // cancels all requests
	http    *http.Server
	rpc     *grpcapi.Server
	serving sync.WaitGroup

	challenges peers.Challenges

	// ask sends a message to another node; see cluster.Node.AskNode.
	ask     func(to string, message []byte, timeout time.Duration) (answer []byte, sent bool, err error)
	forward func(w http.ResponseWriter, r *http.Request, body []byte, leader cluster.LeaderInfo) error
}

// New returns a server for a node's service. Its requests are cancelled when ctx ends.
func New(ctx context.Context, svc *service.Service) *Server {
	srv := &Server{Service: svc, ctx: ctx, rpc: grpcapi.New(svc)}
	srv.ask, srv.forward = svc.Node.AskNode, srv.forwardOnce
	if slices.Contains(svc.Config.Bugs, doubleApply) {
		srv.forward = srv.forwardAgain
	}
	srv.http = &http.Server{
		Handler:           srv.routes(),
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       2 * time.Minute,
		// Cancel requests when the node stops. Closing the connection is not enough: net/http does
		// not notice that once the client has pipelined another request.
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: markNode,
		ErrorLog:    slog.NewLogLogger(svc.Logger.Handler(), slog.LevelDebug),
	}
	return srv
}

// Serve serves the connections of a listener in the background, until Stop.
func (srv *Server) Serve(web net.Listener) {
	web = srv.rpc.Serve(web)
	srv.serving.Go(func() {
		if err := srv.http.Serve(web); !errors.Is(err, http.ErrServerClosed) {
			srv.Failed(fmt.Errorf("serve HTTP: %w", err))
		}
	})
}

// Drain stops accepting requests, and waits until those in flight have finished or ctx ends.
func (srv *Server) Drain(ctx context.Context) {
	srv.Close()
	var draining sync.WaitGroup
	draining.Go(func() { srv.rpc.Drain(ctx) }) // gRPC clients must not wait for HTTP clients
	if err := srv.http.Shutdown(ctx); err != nil {
		srv.Logger.Warn("requests were still in flight", "error", err)
	}
	draining.Wait()
}

// Stop closes all connections.
func (srv *Server) Stop() error {
	srv.Close()
	err := srv.http.Close()
	srv.rpc.Stop()
	return err
}

// Wait blocks until the server has stopped.
func (srv *Server) Wait() {
	srv.serving.Wait()
	srv.rpc.Wait()
}

type nodeConnKey struct{}

// markNode records in a connection's context that it comes from another node.
func markNode(ctx context.Context, conn net.Conn) context.Context {
	if _, ok := conn.RemoteAddr().(portmux.NodeAddr); ok {
		return context.WithValue(ctx, nodeConnKey{}, true)
	}
	return ctx
}

// originOf returns the origin of a request. With TLS, only a node may speak for another client.
func (srv *Server) originOf(r *http.Request) service.Origin {
	via, client := r.Header.Get(peers.HeaderForwardedBy), r.Header.Get(peers.HeaderClient)
	if via == "" || client == "" || srv.Encrypted() && r.Context().Value(nodeConnKey{}) == nil {
		return service.Origin{From: r.RemoteAddr}
	}
	return service.Origin{From: client, Via: via}
}

// Package api turns requests, over HTTP and gRPC, into calls of a node.
//
// routes.go has the whole HTTP interface. A request that only the leader can carry out is sent on
// to it. Errors say whether the operation certainly did not happen.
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

	"rift/node/audit"
	"rift/node/internal/cluster"
	"rift/node/internal/config"
	"rift/node/internal/kv"
	"rift/node/internal/load"
)

// Parts are what a server needs besides its node.
type Parts struct {
	Audit   *audit.Log // nil: nobody wants to know
	Load    *load.Load
	Logger  *slog.Logger
	Expires func() uint64 // when the first certificate expires, in seconds since 1970; 0: there is none
	Failed  func(error)   // is told why the server cannot go on
}

// A Server turns the requests of clients, and of other nodes, into calls of its node.
type Server struct {
	Parts
	config  *config.Config
	node    *cluster.Node
	ctx     context.Context // requests end with it
	metrics *requestMetrics
	http    *http.Server
	rpc     rpcServer
	serving sync.WaitGroup
	logins  chan struct{} // held, by sending, while a password is checked
	closing chan struct{} // closed when the server takes no more requests
	Close   func()        // closes it, once
	// asks another node: cluster.Node.AskNode
	ask     func(to string, question []byte, patience time.Duration) (answer []byte, sent bool, err error)
	forward func(w http.ResponseWriter, r *http.Request, body []byte, leader cluster.LeaderInfo) error
}

// An rpcServer serves clients that do not speak HTTP/1.
type rpcServer interface {
	// takes no more requests, and returns when those under way have ended, or ctx
	drain(ctx context.Context)
	stop()
}

// New returns a server for a node. Its requests end with ctx.
func New(ctx context.Context, config *config.Config, n *cluster.Node, p Parts) *Server {
	srv := &Server{Parts: p, config: config, node: n, ctx: ctx, metrics: newRequestMetrics(), logins: newLogins(), closing: make(chan struct{})}
	srv.Close = sync.OnceFunc(func() { close(srv.closing) })
	srv.ask, srv.forward = n.AskNode, srv.forwardOnce
	if slices.Contains(config.Bugs, doubleApply) {
		srv.forward = srv.forwardAgain
	}
	srv.http = &http.Server{
		Handler:           srv.routes(),
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       2 * time.Minute,
		// requests end with the node, also those whose clients have sent more behind them: the
		// library does not notice then that the connection is closed
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: markNode,
		ErrorLog:    slog.NewLogLogger(p.Logger.Handler(), slog.LevelDebug),
	}
	return srv
}

// Serve answers the connections of a listener, until Stop.
func (srv *Server) Serve(web net.Listener) {
	web = srv.serveGRPC(web)
	srv.serving.Go(func() {
		if err := srv.http.Serve(web); !errors.Is(err, http.ErrServerClosed) {
			srv.Failed(fmt.Errorf("serve HTTP: %w", err))
		}
	})
}

// Drain takes no more requests, and returns when those under way have ended, or ctx.
func (srv *Server) Drain(ctx context.Context) {
	srv.Close()
	var draining sync.WaitGroup
	draining.Go(func() { srv.rpc.drain(ctx) }) // its clients must not wait for those of HTTP
	if err := srv.http.Shutdown(ctx); err != nil {
		srv.Logger.Warn("requests were still under way", "error", err)
	}
	draining.Wait()
}

// Stop ends all connections.
func (srv *Server) Stop() error {
	srv.Close()
	err := srv.http.Close()
	srv.rpc.stop()
	return err
}

// Wait returns when the server has stopped.
func (srv *Server) Wait() { srv.serving.Wait() }

// shuttingDown returns an error once the server takes no more requests.
func (srv *Server) shuttingDown() error {
	select {
	case <-srv.closing:
		return kv.Definite(kv.CodeShuttingDown, "the node is shutting down")
	default:
		return nil
	}
}

// encrypted reports whether nodes have certificates.
func (srv *Server) encrypted() bool { return srv.config.TLS != (config.TLS{}) }

//go:build !wasip1

package api

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/test/bufconn"

	"rift/node/internal/etcdapi"
	"rift/node/internal/state"
)

// gatewayBuffer is the size of the in-memory connection from the gateway to the gRPC server.
const gatewayBuffer = 64 << 10

// openGateway connects etcd's JSON interface to the gRPC server.
func (s *grpcServer) openGateway() (err error) {
	l := bufconn.Listen(gatewayBuffer)
	s.serve(gatewayListener{l})
	s.self, err = dialGRPC("gateway", func(ctx context.Context, _ string) (net.Conn, error) { return l.DialContext(ctx) })
	s.gateway = etcdapi.Gateway(s.self, func(_ context.Context, r *http.Request) metadata.MD {
		return metadata.Pairs(headerClient, r.RemoteAddr)
	})
	return err
}

// A gatewayListener marks its connections as a node's, so that the audit log believes the client
// addresses that they pass on.
type gatewayListener struct{ net.Listener }

func (l gatewayListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return gatewayConn{conn}, err
}

type gatewayConn struct{ net.Conn }

func (c gatewayConn) RemoteAddr() net.Addr { return nodeAddr{c.Conn.RemoteAddr()} }

// addEtcdRoutes adds what clients of etcd expect over HTTP.
func (srv *Server) addEtcdRoutes(mux *http.ServeMux) {
	mux.Handle("POST /v3/", http.NewCrossOriginProtection().Handler(http.HandlerFunc(srv.etcdGateway)))
	mux.HandleFunc("GET /health", srv.etcdHealth)
	mux.HandleFunc("GET /version", func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, http.StatusOK, etcdapi.Versions())
	})
}

// etcdGateway serves POST /v3/. The gRPC server limits, counts and audits these requests.
func (srv *Server) etcdGateway(w http.ResponseWriter, r *http.Request) {
	// The body is read first, since net/http closes it when a stream's first response is sent.
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxMessage))
	if err != nil {
		writeJSON(w, http.StatusBadRequest, map[string]any{"code": codes.InvalidArgument, "message": err.Error()})
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	srv.rpc.(*grpcServer).gateway.ServeHTTP(w, r)
}

// etcdHealth serves GET /health: whether a read succeeds, a linearizable one by default.
func (srv *Server) etcdHealth(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), defaultTimeout)
	defer cancel()
	if _, _, err := srv.node.Read(ctx, state.Reading{Serializable: r.URL.Query().Get("serializable") == "true"}); err != nil {
		writeJSON(w, http.StatusServiceUnavailable, map[string]string{"health": "false", "reason": err.Error()})
		return
	}
	writeJSON(w, http.StatusOK, map[string]string{"health": "true", "reason": ""})
}

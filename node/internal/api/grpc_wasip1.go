package api

import (
	"context"
	"net"
	"net/http"
)

// serveGRPC leaves all connections to HTTP: clients in the simulated world speak nothing else.
func (srv *Server) serveGRPC(web net.Listener) net.Listener {
	srv.rpc = noRPC{}
	return web
}

func (*Server) addEtcdRoutes(*http.ServeMux) {}

type noRPC struct{}

func (noRPC) drain(context.Context) {}
func (noRPC) stop()                 {}

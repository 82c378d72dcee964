package gateway

import (
	"context"
	"net"
	"net/http"
)

// The simulation has neither gRPC nor browsers.

func (*Gateway) serveGRPC(l net.Listener) (net.Listener, func(context.Context)) {
	return l, func(context.Context) {}
}

func (*Gateway) addConsole(*http.ServeMux) {}

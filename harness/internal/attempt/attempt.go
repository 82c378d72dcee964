// Package attempt makes HTTP requests that are sent once at most, and reports whether any part of a
// request was sent.
package attempt

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"

	"rift/harness"
)

// attempts is an HTTP transport that knows whether any part of a request was sent. After a timeout,
// Go's own transport does not say whether the node was slow or there never was a connection.
type attempts struct{ *http.Transport }

// requestKey is the key under which a request's context has the context itself. The transport dials
// with the values of that context, but does not stop dialing when the request ends. Without the
// key, the next request would wait for that connection, which the kernel may retry only after many
// seconds.
type requestKey struct{}

// Transport returns a transport with one connection at a time to each address, which it opens with
// the dialer. An error of a request wraps harness.ErrDidNotHappen if no part of it was sent.
func Transport(dialer *net.Dialer) http.RoundTripper {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if request, ok := ctx.Value(requestKey{}).(context.Context); ok {
			ctx = request
		}
		conn, err := dialer.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &wire{Conn: conn}, nil
	}
	return attempts{&http.Transport{DialContext: dial, MaxConnsPerHost: 1, DisableCompression: true}}
}

// RoundTrip makes a request. An error wraps harness.ErrDidNotHappen if no part of the request was
// sent, or will be.
func (a attempts) RoundTrip(req *http.Request) (*http.Response, error) {
	var used []*wire // more than one if the first had ended before anything was sent
	ctx := httptrace.WithClientTrace(context.WithValue(req.Context(), requestKey{}, req.Context()), &httptrace.ClientTrace{
		GotConn: func(got httptrace.GotConnInfo) {
			w := got.Conn.(*wire)
			w.begin()
			used = append(used, w)
		},
	})
	answer, err := a.Transport.RoundTrip(req.WithContext(ctx))
	if err == nil {
		return answer, nil
	}
	for _, w := range used {
		if !w.unused() {
			return nil, err
		}
	}
	return nil, fmt.Errorf("nothing was sent: %w (%w)", err, harness.ErrDidNotHappen)
}

// wire is a connection that knows whether any part of a request was written to it.
type wire struct {
	net.Conn

	mu      sync.Mutex
	writing bool
	written bool // whether any part of the request was written
	closed  bool // whether further writes must fail
}

// begin begins a request.
func (w *wire) begin() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.written = false
}

// Write writes, unless unused has closed the connection for writing.
func (w *wire) Write(b []byte) (int, error) {
	w.mu.Lock()
	if w.closed {
		w.mu.Unlock()
		return 0, net.ErrClosed
	}
	w.writing = true
	w.mu.Unlock()
	n, err := w.Conn.Write(b)
	w.mu.Lock()
	w.writing, w.written = false, w.written || n > 0
	w.mu.Unlock()
	return n, err
}

// unused reports whether no part of the request was written. If so, later writes will fail, since
// the transport may still be about to write when it gives a request up.
func (w *wire) unused() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.writing || w.written {
		return false
	}
	w.closed = true
	return true
}

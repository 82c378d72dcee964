// Package attempt sends HTTP requests at most once, and reports whether any part of a request was
// sent.
package attempt

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"slices"
	"sync"

	"rift/harness/internal/ops"
)

// attempts is an HTTP transport that knows whether any part of a request was sent. After a timeout,
// Go's transport does not distinguish a slow node from a connection that never opened.
type attempts struct{ *http.Transport }

// trip is the state of one request.
type trip struct {
	// The transport dials with the values of this context, but does not stop dialing when it ends.
	// The next request would wait for that connection, which the kernel may retry only after many
	// seconds.
	ctx context.Context

	mu   sync.Mutex
	used []*wire // more than one if the first closed before anything was sent
}

type tripKey struct{}

// errBroken stops the transport from sending a request again. It does so by itself for a GET, but
// some stores take writes by GET.
var errBroken = errors.New("the connection broke before the response")

// sent reports whether any part of the request was sent. If not, none will be on the connections
// that it has had so far.
func (t *trip) sent() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.used, func(w *wire) bool { return !w.unused() })
}

// use begins the request on a connection.
func (t *trip) use(w *wire) {
	again := t.sent()
	w.begin()
	if again {
		w.unused() // closes it for writing
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.used = append(t.used, w)
}

// Transport returns a transport with one connection at a time to each address, which it opens with
// the dialer. It uses config for HTTPS. An error of a request wraps ops.ErrDidNotHappen if no
// part of it was sent.
func Transport(dialer *net.Dialer, config *tls.Config) http.RoundTripper {
	dial := func(ctx context.Context, _, address string) (net.Conn, error) {
		if t, ok := ctx.Value(tripKey{}).(*trip); ok {
			if t.sent() {
				return nil, errBroken
			}
			ctx = t.ctx
		}
		conn, err := Dial(ctx, dialer, address, config)
		if err != nil {
			return nil, err
		}
		return &wire{Conn: conn}, nil
	}
	return attempts{&http.Transport{DialContext: dial, DialTLSContext: dial, MaxConnsPerHost: 1, DisableCompression: true}}
}

// RoundTrip sends a request at most once. An error wraps ops.ErrDidNotHappen if no part of the
// request was sent, or will be.
func (a attempts) RoundTrip(req *http.Request) (*http.Response, error) {
	t := &trip{ctx: req.Context()}
	ctx := httptrace.WithClientTrace(context.WithValue(req.Context(), tripKey{}, t), &httptrace.ClientTrace{
		GotConn: func(got httptrace.GotConnInfo) { t.use(got.Conn.(*wire)) },
	})
	response, err := a.Transport.RoundTrip(req.WithContext(ctx))
	switch {
	case err == nil || t.sent():
		return response, err
	case errors.As(err, new(connectError)):
		return nil, fmt.Errorf("%w (%w)", err, ops.ErrDidNotHappen)
	}
	return nil, fmt.Errorf("nothing was sent: %w (%w)", err, ops.ErrDidNotHappen)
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

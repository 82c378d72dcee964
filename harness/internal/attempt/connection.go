package attempt

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"

	"rift/harness/internal/host"
	"rift/internal/history/exchange"
)

// Connection is one HTTP connection to one node. It never retries a request.
type Connection struct {
	Base string // URL without a path
	HTTP *http.Client
}

// Request is an HTTP request to a node.
type Request struct {
	Method string
	Path   string
	Query  url.Values
	Header http.Header
	Body   []byte
}

// Connect returns a connection to a node's port. The first request opens it.
func Connect(n host.Node, port uint16) Connection {
	return Connection{
		Base: "http://" + net.JoinHostPort(n.IP.String(), fmt.Sprint(port)),
		HTTP: &http.Client{Transport: Transport(Dialer(n), nil)},
	}
}

// Close closes the connection.
func (c Connection) Close() error {
	c.HTTP.CloseIdleConnections()
	return nil
}

// Send sends one request, and returns the response whatever its status. An error wraps
// ops.ErrDidNotHappen if the request was not sent.
func (c Connection) Send(ctx context.Context, r Request) (status int, answer []byte, err error) {
	got, err := c.start(ctx, r)
	if err != nil {
		return 0, nil, err
	}
	if answer, err = readBody(got); err != nil {
		return 0, nil, err
	}
	return got.StatusCode, answer, nil
}

// Stream is like Send, but the caller reads and closes the response body.
func (c Connection) Stream(ctx context.Context, r Request) (*http.Response, error) {
	got, err := c.start(ctx, r)
	if err == nil && exchange.From(ctx) != nil {
		got.Body = &recordedBody{ReadCloser: got.Body, of: got}
	}
	return got, err
}

func (c Connection) start(ctx context.Context, r Request) (*http.Response, error) {
	path := r.Path
	if len(r.Query) > 0 {
		path += "?" + r.Query.Encode()
	}
	return send(ctx, c.HTTP, c.Base+path, r)
}

// Metrics asks a node for its metrics at the standard path.
func Metrics(ctx context.Context, n host.Node, port uint16) ([]byte, error) {
	c := Connect(n, port)
	defer c.Close()
	status, text, err := c.Send(ctx, Request{Method: http.MethodGet, Path: "/metrics"})
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("metrics: status %d", status)
	}
	return text, err
}

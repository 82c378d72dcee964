package attempt

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	"rift/harness/internal/host"
	"rift/harness/internal/ops"
)

// MaxAnswer is the maximum length of a response, in bytes.
const MaxAnswer = 64 << 20

// Dialer returns a dialer that uses this machine's address in the nodes' network.
func Dialer(n host.Node) *net.Dialer {
	d := &net.Dialer{}
	if n.From.IsValid() {
		d.LocalAddr = &net.TCPAddr{IP: n.From.AsSlice()}
	}
	return d
}

// Do sends a request to a URL, once, through a client with a Transport. The URL takes the place of
// the request's path and query. It returns the response and its body, and records both in the
// operation's exchange.Log.
func Do(ctx context.Context, client *http.Client, to *url.URL, r Request) (*http.Response, []byte, error) {
	got, err := send(ctx, client, to.String(), r)
	if err != nil {
		return nil, nil, err
	}
	body, err := readBody(got)
	return got, body, err
}

// send sends a request. The caller reads and closes the body of the response.
func send(ctx context.Context, client *http.Client, to string, r Request) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, r.Method, to, bytes.NewReader(r.Body))
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", err, ops.ErrDidNotHappen)
	}
	req.Header, req.Host = r.Header, cmp.Or(r.Header.Get("Host"), req.Host)
	req.GetBody = nil // so that the client never sends a body twice
	recordRequest(req, r.Body)
	got, err := client.Do(req)
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err // the history has the method and the address
	}
	return got, err
}

// readBody reads and closes the body of a response.
func readBody(got *http.Response) ([]byte, error) {
	defer got.Body.Close()
	body, err := io.ReadAll(io.LimitReader(got.Body, MaxAnswer+1))
	if got.Request != nil {
		recordResponse(got.Request, got, body)
	}
	if len(body) > MaxAnswer {
		return nil, fmt.Errorf("the response is larger than %d MiB", MaxAnswer>>20)
	}
	return body, err
}

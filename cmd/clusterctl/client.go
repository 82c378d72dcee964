package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"rift/node"
)

const (
	dialTimeout = time.Second
	// responseGrace is how much longer the client waits than the node, so that the node can still
	// report whether an operation that timed out may have happened.
	responseGrace = 500 * time.Millisecond
	maxResponse   = 64 << 20 // bytes
	// maxRequestTimeout is the longest timeout that a node accepts.
	maxRequestTimeout = time.Minute
)

// A client sends requests to nodes.
type client struct {
	http    http.Client
	timeout time.Duration // for one node's response
	scheme  string
	token   string // from login; "": none
}

// client returns a client for the cluster. It uses its certificates, and the token from login.
func (c *config) client(timeout time.Duration) *client {
	k := newClient(timeout)
	k.token = c.token()
	if c.tls != nil {
		k.scheme = "https"
		k.http.Transport.(*http.Transport).TLSClientConfig = c.tls
	}
	return k
}

// newClient returns a client that sends each request at most once. It does not reuse connections:
// if a reused connection breaks, the standard library repeats PUT and DELETE requests.
func newClient(timeout time.Duration) *client {
	dialer := net.Dialer{Timeout: dialTimeout}
	return &client{timeout: timeout, scheme: "http", http: http.Client{
		Transport:     &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// A request is a request to a node.
type request struct {
	method, path string
	query        url.Values
	body         string
	changes      bool // whether it may change data
}

// A requestError is the failure of a request to one node: either no response, or an error status.
type requestError struct {
	alias  string
	status int         // of the response; 0: no response
	answer *node.Error // from the node; nil: none
	sent   bool        // whether the request may have reached the node
	cause  error
}

func (e *requestError) Error() string { return fmt.Sprintf("%s: %v", e.alias, e.cause) }
func (e *requestError) Unwrap() error { return e.cause }

// definite reports whether the request certainly has no effect, now and later.
func (e *requestError) definite() bool { return !e.sent || e.answer != nil && e.answer.Definite }

// tryNext reports whether the request may succeed with another node.
func (e *requestError) tryNext() bool {
	return e.status == 0 || e.status >= http.StatusInternalServerError || e.status == http.StatusMisdirectedRequest
}

// ask sends a request to one node after another, until one carries it out. It sends a change to the
// next node only if the change has certainly not happened.
func (c *client) ask(ctx context.Context, nodes []replica, r request) ([]byte, error) {
	var failed []error
	for _, to := range nodes {
		answer, err := c.askOne(ctx, to, r)
		if err == nil {
			return answer, nil
		}
		if r.changes && !err.definite() {
			return nil, unknown(err)
		}
		if !err.tryNext() || ctx.Err() != nil {
			return nil, err
		}
		failed = append(failed, err)
	}
	if r.changes {
		return nil, fmt.Errorf("the change failed on every node, and definitely did not happen:\n%w", errors.Join(failed...))
	}
	return nil, fmt.Errorf("the request failed on every node:\n%w", errors.Join(failed...))
}

// unknown returns the error for a change that may have happened.
func unknown(err error) error {
	err = fmt.Errorf("outcome unknown (the change may have happened, or may still happen; read before you retry): %w", err)
	return codedError{err, exitUnknown}
}

// askOne asks one node once.
func (c *client) askOne(ctx context.Context, to replica, r request) ([]byte, *requestError) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout+responseGrace)
	defer cancel()
	response, failure := c.send(ctx, to, r)
	if failure != nil {
		return nil, failure
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err != nil {
		return nil, &requestError{alias: to.alias, sent: true, cause: fmt.Errorf("read the response: %w", simplify(err, c.timeout))}
	}
	return answer, nil
}

// send sends a request to one node. It returns the response if its status is a success. The caller
// must read and close the body.
func (c *client) send(ctx context.Context, to replica, r request) (*http.Response, *requestError) {
	var sent atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent.Store(true) }})
	fail := func(status int, cause error) *requestError {
		return &requestError{alias: to.alias, status: status, sent: sent.Load(), cause: cause}
	}
	query := url.Values{"timeout": {c.timeout.String()}}
	maps.Copy(query, r.query)
	target := c.scheme + "://" + to.http + r.path + "?" + query.Encode()
	outgoing, err := http.NewRequestWithContext(ctx, r.method, target, strings.NewReader(r.body))
	if err != nil {
		return nil, fail(0, err)
	}
	if c.token != "" {
		outgoing.Header.Set("Authorization", "Bearer "+c.token)
	}
	response, err := c.http.Do(outgoing)
	if err != nil {
		return nil, fail(0, simplify(err, c.timeout))
	}
	if response.StatusCode < 300 {
		return response, nil
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err != nil {
		return nil, fail(0, fmt.Errorf("read the response: %w", simplify(err, c.timeout)))
	}
	failure := fail(response.StatusCode, nil)
	failure.parse(response.Status, answer)
	if e := failure.answer; e != nil && (e.Code == node.CodeUnauthenticated || e.Code == node.CodeTokenExpired) && r.path != loginPath {
		failure.cause = fmt.Errorf("%w\n(run \"clusterctl login USER\" to get a token)", failure.cause)
	}
	return nil, failure
}

// parse sets the answer and the cause from the body of an answer.
func (e *requestError) parse(status string, answer []byte) {
	var body struct{ Error *node.Error }
	if json.Unmarshal(answer, &body) != nil || body.Error == nil {
		e.cause = fmt.Errorf("responded with %s: %s", status, clip(string(bytes.TrimSpace(answer))))
		return
	}
	e.answer, e.cause = body.Error, errors.New(body.Error.Message)
}

// clip truncates a string for an error message.
func clip(s string) string {
	const limit = 70 // bytes
	if len(s) > limit {
		return s[:limit] + "..."
	}
	return s
}

// simplify removes the method and the URL from an error of the HTTP client, and describes a
// timeout.
func simplify(err error, timeout time.Duration) error {
	if wrapped := new(url.Error); errors.As(err, &wrapped) {
		err = wrapped.Err
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no response within %s", timeout)
	}
	return err
}

// keyPath returns the path of a key. It escapes all bytes with a meaning in paths, and also the
// keys "." and "..", which would otherwise mean directories.
func keyPath(key string) string {
	escaped := url.PathEscape(key)
	if key == "." || key == ".." {
		escaped = strings.ReplaceAll(key, ".", "%2E")
	}
	return "/v1/kv/" + escaped
}

// status returns the status of a node.
func (c *client) status(ctx context.Context, r replica) (node.Status, error) {
	if r.gateway {
		return node.Status{ID: r.alias, State: "gateway"}, c.ready(ctx, r)
	}
	var s node.Status
	answer, failed := c.askOne(ctx, r, request{method: http.MethodGet, path: "/v1/status"})
	if failed != nil {
		return s, failed.cause
	}
	if err := json.Unmarshal(answer, &s); err != nil {
		return s, fmt.Errorf("read its status: %w", err)
	}
	if s.ID != r.alias {
		return s, fmt.Errorf("a different node, %q, responded at %s", clip(s.ID), r.http)
	}
	return s, nil
}

// ready returns nil if a node can serve requests now, otherwise an error with the reason.
func (c *client) ready(ctx context.Context, r replica) error {
	_, failed := c.askOne(ctx, r, request{method: http.MethodGet, path: "/readyz"})
	if failed != nil {
		return failed.cause
	}
	return nil
}

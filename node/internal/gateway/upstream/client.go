// Package upstream sends a gateway's requests to the leaders of Raft groups. Its errors are
// *kv.Error, and say whether the request may have been applied.
package upstream

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"rift/node/internal/idle"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
)

const (
	dialTimeout = time.Second
	maxIdle     = 256         // connections to one node
	maxIdleTime = time.Minute // a node closes them after two
)

// A Caller is the client for whom a request is made.
type Caller struct {
	Address       string // for the audit log of the nodes
	Authorization string // the header of that name
}

type callerKey struct{}

// WithCaller returns a context whose requests are made with the caller's permissions.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns the caller of a context. By default it has no token.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// A Request is an HTTP request for a node.
type Request struct {
	Method   string
	Target   string // the escaped path and query
	Header   http.Header
	Body     []byte
	ReadOnly bool          // it may be sent again after an unknown outcome
	Timeout  time.Duration // for the node; the default is a little less than the context's
}

// Get returns a request that reads a target.
func Get(target string) *Request {
	return &Request{Method: http.MethodGet, Target: target, ReadOnly: true}
}

// A Response is the response to a successful request.
type Response struct {
	Header http.Header
	Body   []byte
}

// A Client speaks HTTP with nodes. Unlike http.Transport, it never repeats a request, and does all
// I/O in the caller's goroutine.
type Client struct {
	id   string
	dial func(context.Context, string) (net.Conn, error)

	mu   sync.Mutex
	idle map[string][]*conn // by address; nil after Close
}

type conn struct {
	net.Conn
	in       *bufio.Reader
	out      *bufio.Writer
	lastUsed time.Time
	checked  bool // the node has passed a Check
}

// NewClient returns a client for the gateway with an ID.
func NewClient(id string, dial func(context.Context, string) (net.Conn, error)) *Client {
	return &Client{id: id, dial: dial, idle: map[string][]*conn{}}
}

// Close closes each connection as soon as it is idle.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for address := range c.idle {
		c.closeIdle(address)
	}
	c.idle = nil
}

// closeIdle closes the idle connections to a node. The caller holds c.mu.
func (c *Client) closeIdle(address string) {
	for _, cn := range c.idle[address] {
		cn.Close()
	}
	delete(c.idle, address)
}

// forget drops the connections to a node that has failed. After a power failure they look alive.
func (c *Client) forget(address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closeIdle(address)
}

// do sends a request to one node, once.
func (c *Client) do(ctx context.Context, address string, r *Request, check Check) (*Response, error) {
	cn, err := c.connectChecked(ctx, address, check)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { cn.Close() })
	x := peers.Exchange{Address: address}
	response, err := c.send(ctx, cn, r)
	if err == nil {
		x.Status = response.StatusCode
		x.Answer, err = io.ReadAll(io.LimitReader(response.Body, peers.MaxAnswer))
	}
	whole := err == nil && len(x.Answer) < peers.MaxAnswer
	if stop() && whole && !response.Close {
		c.put(address, cn)
	} else {
		cn.Close()
	}
	switch {
	case err != nil:
		return nil, noAnswer(ctx, address, err)
	case !whole:
		return nil, kv.Indefinite(kv.CodeTooLarge, "the response is longer than %d bytes; request fewer keys", peers.MaxAnswer)
	}
	if e := x.Failure(); e != nil {
		e.Leader = nil // a client that learned it would bypass the gateway
		return nil, e
	}
	return &Response{response.Header, x.Answer}, nil
}

// open is like do, but returns any response with its body unread. The connection ends with ctx.
func (c *Client) open(ctx context.Context, address string, r *Request, check Check) (*http.Response, error) {
	cn, err := c.connectChecked(ctx, address, check)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { cn.Close() })
	response, err := c.send(ctx, cn, r)
	if err != nil {
		return nil, noAnswer(ctx, address, err)
	}
	return response, nil
}

// send writes a request, and reads the header of the response.
func (c *Client) send(ctx context.Context, cn *conn, r *Request) (*http.Response, error) {
	caller := CallerOf(ctx)
	header := http.Header{peers.HeaderForwardedBy: {c.id}, peers.HeaderClient: {caller.Address}, "User-Agent": nil}
	maps.Copy(header, r.Header)
	if caller.Authorization != "" {
		header.Set("Authorization", caller.Authorization)
	}
	if deadline, ok := ctx.Deadline(); ok {
		// The node gives up first, since only it knows whether its timeout is definite.
		timeout := cmp.Or(r.Timeout, time.Until(deadline)/20*19)
		header.Set(peers.HeaderTimeout, strconv.FormatInt(max(1, timeout.Milliseconds()), 10))
	}
	out := &http.Request{Method: r.Method, URL: &url.URL{Opaque: r.Target}, Host: peers.Host, Header: header}
	if len(r.Body) > 0 {
		out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(r.Body)), int64(len(r.Body))
	}
	if err := cmp.Or(out.Write(cn.out), cn.out.Flush()); err != nil {
		return nil, err
	}
	return http.ReadResponse(cn.in, out)
}

// connectChecked is like connect, but checks the node once for each connection.
func (c *Client) connectChecked(ctx context.Context, address string, check Check) (*conn, error) {
	cn, err := c.connect(ctx, address)
	if err != nil || check == nil || cn.checked {
		return cn, err
	}
	if err := check(ctx, address); err != nil {
		cn.Close()
		return nil, kv.Definite(kv.CodeNoLeader, "the node at %s has not shown that it has the group's data: %v", address, err)
	}
	cn.checked = true
	return cn, nil
}

// connect returns an idle connection to a node, or a new one.
func (c *Client) connect(ctx context.Context, address string) (*conn, error) {
	for cn := c.take(address); cn != nil; cn = c.take(address) {
		if time.Since(cn.lastUsed) < maxIdleTime && idle.Alive(cn.Conn) {
			return cn, nil
		}
		cn.Close()
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	raw, err := c.dial(ctx, address)
	if err != nil {
		return nil, notSent(address, err)
	}
	return &conn{Conn: raw, in: bufio.NewReader(raw), out: bufio.NewWriter(raw)}, nil
}

func (c *Client) take(address string) *conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := c.idle[address]
	if len(list) == 0 {
		return nil
	}
	c.idle[address] = list[:len(list)-1]
	return list[len(list)-1]
}

func (c *Client) put(address string, cn *conn) {
	cn.lastUsed = time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.idle == nil || len(c.idle[address]) == maxIdle {
		cn.Close()
		return
	}
	c.idle[address] = append(c.idle[address], cn)
}

// notSent returns the error for a request that did not reach a node.
func notSent(address string, cause error) *kv.Error {
	return kv.Definite(kv.CodeNoLeader, "the node at %s cannot be reached: %v", address, cause)
}

// noAnswer returns the error for a request that may have reached a node.
func noAnswer(ctx context.Context, address string, cause error) *kv.Error {
	if ctx.Err() == context.DeadlineExceeded {
		return kv.Indefinite(kv.CodeTimeout, "the node at %s did not respond in time", address)
	}
	return kv.Indefinite(kv.CodeLeadershipLost, "the connection to the node at %s broke: %v", address, cause)
}

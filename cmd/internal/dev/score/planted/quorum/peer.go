package main

import (
	"bufio"
	"context"
	"net"
	"time"
)

// maxCalls limits the calls in flight to one peer, and so the connections to it.
const maxCalls = 32

// A peer is another node's acceptor. A connection carries one request at a time.
type peer struct {
	addr  string
	calls chan struct{}
	idle  chan *conn
}

type conn struct {
	net.Conn
	r *bufio.Reader
}

func newPeer(addr string) *peer {
	return &peer{addr, make(chan struct{}, maxCalls), make(chan *conn, maxCalls)}
}

// call sends a request, and waits for the response until the deadline of ctx.
func (p *peer) call(ctx context.Context, req request) (response, error) {
	select {
	case p.calls <- struct{}{}:
	case <-ctx.Done():
		return response{}, ctx.Err()
	}
	resp, err := p.send(ctx, req)
	if err == nil || planted != callLeak {
		<-p.calls
	}
	return resp, err
}

// send makes a call over an idle connection, or else over a new one.
func (p *peer) send(ctx context.Context, req request) (response, error) {
	select {
	case c := <-p.idle:
		// The peer may have restarted since c was last used. A request is safe to repeat.
		if resp, err := p.exchange(ctx, c, req); err == nil {
			return resp, nil
		}
	default:
	}
	c, err := new(net.Dialer).DialContext(ctx, "tcp", p.addr)
	if err != nil {
		return response{}, err
	}
	return p.exchange(ctx, &conn{c, bufio.NewReader(c)}, req)
}

// exchange makes a call over c. It then keeps c for reuse, or closes it if the call failed.
func (p *peer) exchange(ctx context.Context, c *conn, req request) (resp response, err error) {
	deadline, _ := ctx.Deadline()
	c.SetDeadline(deadline)
	if _, err = c.Write(appendRecord(nil, req)); err == nil {
		err = readRecord(c.r, &resp)
	}
	if err != nil {
		c.Close()
		return response{}, err
	}
	p.idle <- c
	return resp, nil
}

// servePeers passes the requests of other nodes to a. It never returns.
func servePeers(l net.Listener, a *acceptor) {
	for {
		if c, err := l.Accept(); err == nil {
			go servePeer(c, a)
		} else {
			time.Sleep(50 * time.Millisecond) // Descriptors may have run out.
		}
	}
}

func servePeer(c net.Conn, a *acceptor) {
	defer c.Close()
	for r := bufio.NewReader(c); ; {
		var req request
		if readRecord(r, &req) != nil {
			return
		}
		resp, _ := a.call(context.Background(), req)
		if _, err := c.Write(appendRecord(nil, resp)); err != nil {
			return
		}
	}
}

// Package peers has the requests that nodes send each other besides Raft's messages: their own, and
// those forwarded for clients.
package peers

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strconv"
	"sync/atomic"
	"time"

	"rift/node/internal/codec"
	"rift/node/internal/config"
	"rift/node/internal/kv"
)

// The headers of requests between nodes.
const (
	// the ID of the forwarding node; such a request is not forwarded again
	HeaderForwardedBy = "Rift-Forwarded-By"
	// the time left until the client's deadline, in milliseconds
	HeaderTimeout = "Rift-Timeout"
	// the address of the client whose request is forwarded
	HeaderClient = "Rift-Client"
	// the join token itself, as operators send it
	HeaderJoinToken = "Rift-Join-Token"
	// a proof of the join token that is valid for one request; see Prove
	HeaderJoinProof = "Rift-Join-Proof"
)

// Host is the Host header of requests from nodes and gateways. Every node accepts it, whichever
// name it was dialed by. No web site can have this name.
const Host = "node"

// MaxAnswer limits the size of another node's response.
const MaxAnswer = 64 << 20

// Peers is a node's HTTP client for the other members.
type Peers struct {
	self   string
	client http.Client
}

// NewPeers returns the client with which the node self calls other nodes.
func NewPeers(self string, host config.Host, heartbeat time.Duration) *Peers {
	dial := func(ctx context.Context, _, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, heartbeat)
		defer cancel()
		return host.Dial(ctx, address)
	}
	return &Peers{self: self, client: http.Client{Transport: &http.Transport{
		DialContext:         dial,
		MaxIdleConnsPerHost: 256,
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
	}}}
}

// Close closes idle connections.
func (p *Peers) Close() { p.client.CloseIdleConnections() }

// An Exchange is a request to another node, and its response.
type Exchange struct {
	Method, Address, Target string // the target is the path with the query
	Body                    []byte
	Header                  http.Header

	Status int
	Answer []byte
	Sent   bool // whether any part of the request may have reached the other node
}

// do performs an exchange. On failure, x.Sent reports whether the other node may have received the
// request.
func (p *Peers) do(ctx context.Context, x *Exchange) error {
	var sent atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent.Store(true) }})
	defer func() { x.Sent = sent.Load() }()
	r, err := http.NewRequestWithContext(ctx, x.Method, "http://"+x.Address+x.Target, bytes.NewReader(x.Body))
	if err != nil {
		return err
	}
	for name, values := range x.Header {
		r.Header[name] = values
	}
	r.Host = Host
	r.Header.Set(HeaderForwardedBy, p.self)
	if deadline, ok := ctx.Deadline(); ok {
		r.Header.Set(HeaderTimeout, strconv.FormatInt(max(1, time.Until(deadline).Milliseconds()), 10))
	}
	response, err := p.client.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	x.Status, x.Header = response.StatusCode, response.Header
	if x.Answer, err = io.ReadAll(io.LimitReader(response.Body, MaxAnswer)); err != nil {
		return fmt.Errorf("read the response: %w", err)
	}
	return nil
}

// Call sends in as JSON, if it is not nil, and decodes the answer into out. An error that the other
// node answered with comes back as an *Error.
func (p *Peers) Call(ctx context.Context, method, address, target string, in, out any) error {
	return p.CallWithToken(ctx, "", Exchange{Method: method, Address: address, Target: target}, in, out)
}

// CallWithToken is like Call, and proves that the caller knows a join token, unless that is empty.
func (p *Peers) CallWithToken(ctx context.Context, token string, x Exchange, in, out any) error {
	if x.Address == "" {
		return errors.New("its HTTP address is not known yet")
	}
	x.Header = http.Header{}
	if in != nil {
		var err error
		if x.Body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	if err := Prove(ctx, &p.client, token, &x); err != nil {
		return err
	}
	if err := p.do(ctx, &x); err != nil {
		return err
	}
	if e := x.Failure(); e != nil {
		return e
	}
	if out == nil {
		return nil
	}
	return json.Unmarshal(x.Answer, out)
}

// Failure returns the error in the other node's response, or nil on success.
func (x *Exchange) Failure() *kv.Error {
	if x.Status < 300 {
		return nil
	}
	var body ErrorBody
	if err := json.Unmarshal(x.Answer, &body); err != nil || body.Error == nil {
		return kv.Indefinite(kv.CodeInternal, "%s responded with status %d", x.Address, x.Status)
	}
	return body.Error
}

// ErrorBody is the body of every error response.
type ErrorBody struct {
	Error *kv.Error `json:"error"`
}

// AppendTo appends the encoded request.
func (x *Exchange) AppendTo(b []byte) []byte {
	b = codec.AppendString(codec.AppendString(b, x.Method), x.Target)
	return append(AppendHeader(b, x.Header), x.Body...)
}

// AppendHeader appends the first value of each field; forwarded requests have no others.
func AppendHeader(b []byte, h http.Header) []byte {
	b = binary.AppendUvarint(b, uint64(len(h)))
	for name, values := range h {
		b = codec.AppendString(codec.AppendString(b, name), values[0])
	}
	return b
}

// ReadHeader reads what AppendHeader wrote.
func ReadHeader(d *codec.Decoder) http.Header {
	h := make(http.Header)
	for range d.Uvarint() {
		name, value := d.String(), d.String()
		if d.Failed() {
			break
		}
		h[name] = []string{value}
	}
	return h
}

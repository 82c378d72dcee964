// Package unary makes gRPC calls at most once.
//
// gRPC's own client repeats some calls even with retries turned off, and gives a broken connection
// the same status as a server's refusal. A verdict depends on both, so this package uses HTTP/2
// directly.
package unary

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strconv"

	"google.golang.org/genproto/googleapis/rpc/code"
	"google.golang.org/protobuf/proto"

	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
	"rift/internal/history/exchange"
	"rift/internal/protofile"
)

// A Status is an error that a server has returned.
type Status struct {
	Code    code.Code
	Message string
}

// Error implements error.
func (s *Status) Error() string { return fmt.Sprintf("gRPC %s: %.400s", s.Code, s.Message) }

// HasCode reports whether an error is a status with some code.
func HasCode(err error, c code.Code) bool {
	s, ok := errors.AsType[*Status](err)
	return ok && s.Code == c
}

// A Conn is a connection to one server. A call opens it if necessary. It is not safe for concurrent
// use.
type Conn struct {
	Address string
	Dialer  *net.Dialer
	TLS     *tls.Config // may be nil

	open *http.ClientConn
}

// Close closes the connection. It may be used again.
func (c *Conn) Close() {
	if c.open != nil {
		c.open.Close()
		c.open = nil
	}
}

func (c *Conn) connect(ctx context.Context) (err error) {
	if c.open != nil && c.open.Err() == nil && c.open.Available() > 0 {
		return nil
	}
	c.Close()
	config := c.TLS.Clone()
	if config != nil {
		config.NextProtos = []string{"h2"}
	}
	t := http.Transport{Protocols: new(http.Protocols), DisableCompression: true}
	t.Protocols.SetUnencryptedHTTP2(true) // as far as it knows
	t.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) {
		return attempt.Dial(ctx, c.Dialer, address, config)
	}
	c.open, err = t.NewClientConn(ctx, "http", c.Address)
	return err
}

// prefixSize is that of the flag and the length before each message.
const prefixSize = 5

// Call sends one message to the method with a path, and reads the only response into out. The error
// is a [*Status] if the server has returned it, and wraps harness.ErrDidNotHappen if nothing was
// sent.
func (c *Conn) Call(ctx context.Context, path string, metadata http.Header, in, out proto.Message) error {
	body, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(make([]byte, prefixSize), in)
	if err == nil {
		err = c.connect(ctx)
	}
	if err != nil {
		return ops.ChangedNothing(err)
	}
	binary.BigEndian.PutUint32(body[1:], uint32(len(body)-prefixSize))
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+c.Address+path, bytes.NewReader(body))
	if err != nil {
		return ops.ChangedNothing(err)
	}
	maps.Copy(request.Header, metadata)
	request.Header.Set("Content-Type", "application/grpc")
	request.Header.Set("Te", "trailers")
	request.GetBody, request.Host = nil, cmp.Or(metadata.Get("Host"), request.Host)
	response, err := c.open.RoundTrip(request)
	if err == nil {
		err = read(response, out)
	}
	if err != nil && !errors.As(err, new(*Status)) {
		c.Close()
	}
	return err
}

// Invoke is like Call, and also records the messages in the operation's [exchange.Log].
func (c *Conn) Invoke(ctx context.Context, path string, metadata http.Header, in, out proto.Message) error {
	log := exchange.From(ctx)
	if log == nil {
		return c.Call(ctx, path, metadata, in, out)
	}
	log.Sent(attempt.Describe("gRPC "+path, metadata, protofile.ToJSON(in)))
	err := c.Call(ctx, path, metadata, in, out)
	if err == nil {
		log.Received(attempt.Describe(code.Code_OK.String(), nil, protofile.ToJSON(out)))
	} else if errors.As(err, new(*Status)) {
		log.Received(err.Error())
	}
	return err
}

func read(response *http.Response, out proto.Message) error {
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, attempt.MaxAnswer))
	trailer := func(name string) string { return cmp.Or(response.Trailer.Get(name), response.Header.Get(name)) }
	status, noStatus := strconv.ParseInt(trailer("Grpc-Status"), 10, 32)
	switch {
	case err != nil:
		return err
	case len(body) == attempt.MaxAnswer:
		return fmt.Errorf("the response is larger than %d MiB", attempt.MaxAnswer>>20)
	case noStatus != nil:
		return fmt.Errorf("the response has no gRPC status: HTTP %s", response.Status)
	case status != 0:
		message, _ := url.PathUnescape(trailer("Grpc-Message"))
		return &Status{code.Code(status), cmp.Or(message, trailer("Grpc-Message"))}
	case len(body) < prefixSize || body[0] != 0 || int(binary.BigEndian.Uint32(body[1:])) != len(body)-prefixSize:
		return errors.New("the response is not one uncompressed message")
	}
	return proto.Unmarshal(body[prefixSize:], out)
}

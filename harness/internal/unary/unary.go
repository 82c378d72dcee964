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
	"maps"
	"net"
	"net/http"
	"time"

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
// is a [*Status] if the server has returned it, and wraps ops.ErrDidNotHappen if nothing was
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
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.origin()+path, bytes.NewReader(body))
	if err != nil {
		return ops.ChangedNothing(err)
	}
	maps.Copy(request.Header, metadata)
	request.Header.Set("Content-Type", "application/grpc")
	request.Header.Set("Te", "trailers")
	request.Header.Set("Grpc-Accept-Encoding", "identity")
	deadline, hasDeadline := ctx.Deadline()
	if hasDeadline {
		request.Header.Set("Grpc-Timeout", formatTimeout(time.Until(deadline)))
	}
	request.GetBody, request.Host = nil, cmp.Or(metadata.Get("Host"), request.Host)
	response, err := c.open.RoundTrip(request)
	if err == nil {
		err = read(response, out)
	}
	if errors.As(err, new(*Status)) && hasDeadline && !time.Now().Before(deadline) {
		err = context.DeadlineExceeded // the server may have only stopped waiting, whatever its code
	}
	if err != nil && !errors.As(err, new(*Status)) {
		c.Close()
	}
	return err
}

// origin returns the scheme and the authority of calls. Some servers reject those that do not agree
// with the connection.
func (c *Conn) origin() string {
	if c.TLS == nil {
		return "http://" + c.Address
	}
	host, port, _ := net.SplitHostPort(c.Address) // it has been dialed
	return "https://" + net.JoinHostPort(cmp.Or(c.TLS.ServerName, host), port)
}

// formatTimeout returns the value of grpc-timeout, which has at most eight digits. It rounds up, so
// that the server does not give up before the client.
func formatTimeout(d time.Duration) string {
	const limit = 99_999_999
	if milliseconds := max(0, d.Milliseconds()) + 1; milliseconds <= limit {
		return fmt.Sprint(milliseconds, "m")
	}
	return fmt.Sprint(min(int64(d/time.Second)+1, limit), "S")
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

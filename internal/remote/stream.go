package remote

import (
	"cmp"
	"context"
	"io"
	"net"
	"time"
)

// Stream is a function on an agent that exchanges raw bytes with its caller.
type Stream[A any] struct{ name string }

// NewStream declares a stream. Its connection is closed when f returns, and fails when the agent
// ends. Call NewStream only to initialize a package variable.
func NewStream[A any](name string, f func(ctx context.Context, arg A, conn net.Conn) error) Stream[A] {
	register(name, func(ctx context.Context, _ request, arg A, conn net.Conn) (any, error) {
		defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()
		return None{}, f(ctx, arg, conn)
	})
	return Stream[A]{name}
}

// Open starts the function on another machine, and returns the connection to it. Closing that ends
// only the caller's direction. The function's error is not reported.
func (s Stream[A]) Open(m *Machine, arg A) (net.Conn, error) {
	return m.open(request{Name: s.name, Mode: modeRaw}, arg)
}

// Send runs the function on another machine with all of r as its input, and returns its error. The
// function must not write.
func (s Stream[A]) Send(ctx context.Context, m *Machine, arg A, r io.Reader) error {
	stream, err := m.open(request{Name: s.name, Mode: modeSend}, arg)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { stream.Close() })()
	_, err = io.Copy(stream, r)
	stream.Close()
	failed := m.await(stream, &None{})
	return cmp.Or(ctx.Err(), m.Err(), err, failed)
}

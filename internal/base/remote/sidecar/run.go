package sidecar

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"

	"github.com/hashicorp/yamux"
)

// Side holds what a command needs from the user's machine, besides its files.
type Side struct {
	Output, Errors io.Writer
	Engine         func(ctx context.Context) (net.Conn, error) // a connection to the container engine
}

// Run runs a command at the other end of conn, and returns its exit code. If ctx is canceled, the
// command gets SIGTERM, and Run still waits for it to exit.
func Run(ctx context.Context, conn io.ReadWriteCloser, c Command, here Side) (exit int, err error) {
	session, err := yamux.Client(conn, settings())
	if err != nil {
		return 0, err
	}
	defer session.Close()
	control, err := session.Open()
	if err != nil {
		return 0, fmt.Errorf("connect to the agent: %w", err)
	}
	orders := json.NewEncoder(control)
	if err := orders.Encode(c); err != nil {
		return 0, fmt.Errorf("send the command to the agent: %w", err)
	}
	stop := context.AfterFunc(ctx, func() {
		_ = orders.Encode(order{int(syscall.SIGTERM)}) // harmless: the command may have just exited
	})
	defer stop()
	var written sync.WaitGroup
	go here.answer(session, &written)
	var o outcome
	if err := json.NewDecoder(control).Decode(&o); err != nil {
		return 0, fmt.Errorf("lost the agent: %w", err)
	}
	if o.Error != "" {
		return 0, errors.New(o.Error)
	}
	written.Wait()
	return o.Exit, nil
}

// answer serves the streams that the other side opens, until the session ends. written counts the
// streams with the command's output, which are opened before the command starts.
func (here Side) answer(session *yamux.Session, written *sync.WaitGroup) {
	for {
		stream, err := session.Accept()
		if err != nil {
			return
		}
		var name [1]byte
		if _, err := io.ReadFull(stream, name[:]); err != nil {
			stream.Close()
			continue
		}
		switch name[0] {
		case outputStream:
			written.Go(func() { _, _ = io.Copy(here.Output, stream) })
		case errorsStream:
			written.Go(func() { _, _ = io.Copy(here.Errors, stream) })
		case filesStream:
			go serveFiles(stream)
		case engineStream:
			go here.reachEngine(stream)
		default:
			stream.Close()
		}
	}
}

// reachEngine connects a stream to the container engine.
func (here Side) reachEngine(stream net.Conn) {
	engine, err := here.Engine(context.Background())
	if err != nil {
		stream.Close() // for the command, the engine closes the connection
		return
	}
	join(stream, engine)
}

// join copies data in both directions until both are closed. It closes each direction separately,
// since a client may half-close and still wait for the response.
func join(a, b net.Conn) {
	var ways sync.WaitGroup
	for _, way := range [][2]net.Conn{{a, b}, {b, a}} {
		ways.Go(func() {
			_, _ = io.Copy(way[0], way[1]) // any error also ends this direction
			endWriting(way[0])
		})
	}
	ways.Wait()
	a.Close()
	b.Close()
}

// endWriting half-closes a connection. For a session's stream, Close does that.
func endWriting(c net.Conn) {
	if half, ok := c.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
		return
	}
	if _, ok := c.(*yamux.Stream); ok {
		c.Close()
	}
}

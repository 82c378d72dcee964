package remote

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/yamux"
)

// Each call has a stream of its own (yamux). The caller writes a request, and the agent a response.
// Both are JSON after a length of four bytes. Closing the stream cancels the call.

type request struct {
	Name string
	Mode mode   `json:",omitempty"`
	Ref  uint64 `json:",omitempty"` // the receiver of a method
	Arg  json.RawMessage
}

// mode selects what follows a request on its stream.
type mode int

const (
	modeCall mode = iota // the response
	modeSend             // the caller's bytes, then the response
	modeRaw              // bytes in both directions
	modeEnd              // the response, once the agent has released everything
)

type response struct {
	Result json.RawMessage `json:",omitempty"`
	Error  *callError      `json:",omitempty"`
}

// maxMessage is the maximum size of a request or response.
const maxMessage = 64 << 20

func writeMessage(w io.Writer, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...))
	return err
}

func readMessage(r io.Reader, v any) error {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return err
	}
	if size > maxMessage {
		return fmt.Errorf("a message has %d bytes; the limit is %d", size, maxMessage)
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(r, b); err != nil {
		return err
	}
	return json.Unmarshal(b, v)
}

func muxConfig() *yamux.Config {
	c := yamux.DefaultConfig()
	c.EnableKeepAlive = false // see watchedConn
	c.ConnectionWriteTimeout = time.Minute
	c.MaxStreamWindowSize = 2 << 20
	c.LogOutput = io.Discard // problems are returned as errors
	return c
}

// Silence is how long the harness and an agent wait for data before they consider the other gone.
const Silence = 10 * time.Second

// pingInterval is how often the harness pings an agent.
const pingInterval = time.Second

// watchedConn is a connection that closes itself after Silence.
type watchedConn struct {
	io.ReadWriteCloser
	timer  *time.Timer
	silent atomic.Bool
	close  func() error
}

func watch(conn io.ReadWriteCloser) *watchedConn {
	c := &watchedConn{ReadWriteCloser: conn, close: sync.OnceValue(conn.Close)}
	c.timer = time.AfterFunc(Silence, func() {
		c.silent.Store(true)
		_ = c.close()
	})
	return c
}

func (c *watchedConn) Read(b []byte) (int, error) {
	n, err := c.ReadWriteCloser.Read(b)
	if err == nil {
		c.timer.Reset(Silence)
	}
	return n, err
}

func (c *watchedConn) Close() error {
	c.timer.Stop()
	return c.close()
}

// Pipes is a connection made of a file for each direction.
type Pipes struct{ In, Out *os.File }

// Stdio returns standard input and output as a connection for Serve.
func Stdio() (Pipes, error) {
	// Close interrupts only files that do not block.
	err := errors.Join(syscall.SetNonblock(syscall.Stdin, true), syscall.SetNonblock(syscall.Stdout, true))
	return Pipes{os.NewFile(uintptr(syscall.Stdin), "stdin"), os.NewFile(uintptr(syscall.Stdout), "stdout")}, err
}

// Read reads from In.
func (p Pipes) Read(b []byte) (int, error) { return p.In.Read(b) }

// Write writes to Out.
func (p Pipes) Write(b []byte) (int, error) { return p.Out.Write(b) }

// Close closes both files.
func (p Pipes) Close() error { return errors.Join(p.Out.Close(), p.In.Close()) }

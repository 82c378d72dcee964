package echo

import (
	"bytes"
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// exhausted is a listener whose process has no free descriptor at the first Accept.
type exhausted struct {
	net.Listener
	failed bool
}

func (l *exhausted) Accept() (net.Conn, error) {
	if !l.failed {
		l.failed = true
		return nil, &net.OpError{Op: "accept", Err: syscall.EMFILE}
	}
	return l.Listener.Accept()
}

func TestServe(t *testing.T) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	served, ended := make(chan error, 1), make(chan error, 1)
	go func() { served <- serve(ctx, &exhausted{Listener: l}) }()
	c, err := net.Dial("tcp4", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	go func() { // otherwise a server that has exited would leave the read below waiting
		err := <-served
		c.Close()
		ended <- err
	}()
	if _, err := io.WriteString(c, "hello"); err != nil {
		t.Fatal(err)
	}
	answer := make([]byte, 5)
	if _, err := io.ReadFull(c, answer); err != nil || string(answer) != "hello" {
		t.Errorf("got %q, %v", answer, err)
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// A write that changes nothing cannot be lost, so bad-write would find nothing to undo.
func TestARestartedNodeChangesItsLog(t *testing.T) {
	dir := t.TempDir()
	stopped, stop := context.WithCancel(t.Context())
	stop()
	var logs [2][]byte
	for i := range logs {
		err := KeepWriting(stopped, dir)
		if err != nil {
			t.Fatal(err)
		}
		if logs[i], err = os.ReadFile(filepath.Join(dir, "log")); err != nil {
			t.Fatal(err)
		}
	}
	if bytes.Equal(logs[0][:64], logs[1][:64]) {
		t.Errorf("both starts wrote the record %q", logs[0][:64])
	}
}

func TestWriteAndRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	for _, content := range [][]byte{[]byte("a longer text"), []byte("short")} {
		if err := writeAndRead(path, content); err != nil {
			t.Fatal(err)
		}
		if b, err := os.ReadFile(path); err != nil || !bytes.Equal(b, content) {
			t.Errorf("got %q, %v, want %q", b, err, content)
		}
	}
	if err := writeAndRead(filepath.Join(path, "below a file"), nil); err == nil {
		t.Error("a file was made below a file")
	}
}

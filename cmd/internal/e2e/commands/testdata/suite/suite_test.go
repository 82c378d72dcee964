// Package suite has a test of each kind that a soak tells apart.
package suite

import (
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// The server counts a request after it has responded, unless the variable FIXED is set.
func TestFlaky(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var served atomic.Int64
	fixed := os.Getenv("FIXED") != ""
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			if fixed {
				served.Add(1)
			}
			if c.Close(); !fixed {
				served.Add(1)
			}
		}
	}()
	for i := range int64(3) {
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		io.Copy(io.Discard, c)
		c.Close()
		if time.Sleep(time.Millisecond); served.Load() != i+1 {
			t.Fatalf("served %d, want %d", served.Load(), i+1)
		}
	}
}

// It ends the program, and so hides the tests after it.
func TestBroken(t *testing.T) { panic("always") }

func TestUnsupported(t *testing.T) {
	if err := syscall.Mknod(t.TempDir()+"/file", syscall.S_IFREG, 0); err != nil {
		t.Fatal(err)
	}
}

func TestSteady(t *testing.T) {
	time.Sleep(time.Millisecond)
	if err := os.WriteFile("suite_test.go", nil, 0o644); err != nil {
		t.Fatal(err)
	}
}

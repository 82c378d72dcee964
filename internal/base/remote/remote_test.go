package remote

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"rift/internal/base/bubble"
)

// released receives the values of keepName as they are released.
var released = make(chan string, 10)

// begun tells that keepName waits to keep the value "late".
var begun = make(chan None)

var (
	keepName = NewFunc("test.keep", func(ctx context.Context, name string) (Ref[string], error) {
		if name == "late" {
			begun <- None{}
			<-ctx.Done()
		}
		return Keep(ctx, name, func() error {
			released <- name
			if name == "stuck" {
				return syscall.EBUSY
			}
			return nil
		}), nil
	})
	length        = NewGetter("test.length", func(s string) (int, error) { return len(s), nil })
	untilCanceled = NewFunc("test.wait", func(ctx context.Context, n int) (int, error) {
		<-ctx.Done()
		return n + 1, fmt.Errorf("%w, and %w", ctx.Err(), syscall.ENOENT)
	})
	divide    = NewFunc("test.divide", func(_ context.Context, n int) (int, error) { return 6 / n, nil })
	readBytes = NewStream("test.read", func(_ context.Context, n int64, conn net.Conn) error {
		_, err := io.CopyN(io.Discard, conn, n)
		return err
	})
)

// pair is a harness and its agent.
type pair struct {
	*Machine
	conn   net.Conn
	stop   context.CancelFunc // of the agent
	served chan error
}

func connect(t *testing.T) pair {
	t.Helper()
	ours, theirs := net.Pipe()
	ctx, stop := context.WithCancel(t.Context())
	p := pair{conn: ours, stop: stop, served: make(chan error, 1)}
	go func() { p.served <- Serve(ctx, theirs) }()
	var err error
	if p.Machine, err = Connect(t.Context(), "m1", p.conn); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	return p
}

func keep(t *testing.T, m *Machine, name string) Ref[string] {
	t.Helper()
	ref, err := keepName.Call(t.Context(), m, name)
	if err != nil {
		t.Fatal(err)
	}
	return ref
}

func checkReleased(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for len(released) > 0 {
		got = append(got, <-released)
	}
	if !slices.Equal(got, want) {
		t.Errorf("released %v, want %v", got, want)
	}
}

func TestCallsAreTheSameHereAndThere(t *testing.T) {
	for _, m := range []*Machine{nil, connect(t).Machine} {
		ref := keep(t, m, "four")
		if n, err := length.Get(ref); n != 4 || err != nil || ref.Machine() != m {
			t.Errorf("length: %d, %v", n, err)
		}
		if err := errors.Join(ref.Close(), ref.Close()); err != nil {
			t.Error(err)
		}
		checkReleased(t, "four")

		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		n, err := untilCanceled.Call(ctx, m, 1)
		for _, want := range []error{context.Canceled, syscall.ENOENT, fs.ErrNotExist} {
			if n != 2 || !errors.Is(err, want) || errors.Is(err, ErrLost) {
				t.Errorf("canceled call: %d, %v; want 2, %v", n, err, want)
			}
		}
	}
}

func TestAgentReleasesNewestFirst(t *testing.T) {
	for name, end := range map[string]func(pair){
		"closed":  func(p pair) { p.Close() },
		"broken":  func(p pair) { p.conn.Close() },
		"stopped": func(p pair) { p.stop() },
	} {
		t.Run(name, func(t *testing.T) {
			p := connect(t)
			first := keep(t, p.Machine, "first")
			keep(t, p.Machine, "stuck")
			end(p)
			if err := <-p.served; !errors.Is(err, syscall.EBUSY) {
				t.Errorf("Serve: %v, want the error of the release", err)
			}
			checkReleased(t, "stuck", "first")
			if _, err := length.Get(first); !errors.Is(err, ErrLost) {
				t.Errorf("call after the end: %v", err)
			}
		})
	}
}

func TestAgentWaitsForCallsThatKeepSomething(t *testing.T) {
	p := connect(t)
	keep(t, p.Machine, "first")
	var wg sync.WaitGroup
	wg.Go(func() { _, _ = keepName.Call(t.Context(), p.Machine, "late") })
	<-begun
	p.conn.Close()
	wg.Wait()
	<-p.served
	checkReleased(t, "late", "first")
}

func TestSilenceClosesAConnection(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		conn, began := watch(ours), time.Now()
		go func() {
			for range 60 {
				time.Sleep(time.Second)
				theirs.Write([]byte{0})
			}
		}()
		n, _ := io.Copy(io.Discard, conn)
		if took := time.Since(began); n != 60 || took != time.Minute+Silence || !conn.silent.Load() {
			t.Errorf("closed after %d bytes and %v", n, took)
		}
	})
}

func TestAgentSurvivesBadCalls(t *testing.T) {
	m := connect(t).Machine
	if _, err := divide.Call(t.Context(), m, 0); err == nil || !strings.Contains(err.Error(), "m1: test.divide panicked") {
		t.Errorf("panic: %v", err)
	}
	ref := keep(t, m, "gone")
	ref.Close()
	checkReleased(t, "gone")
	if _, err := length.Get(ref); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("released value: %v", err)
	}
	if n, err := divide.Call(t.Context(), m, 2); n != 3 || err != nil {
		t.Errorf("next call: %d, %v", n, err)
	}
}

func TestSendReportsTheReceiversError(t *testing.T) {
	const size = 5 << 20 // more than a stream's window
	m := connect(t).Machine
	for _, n := range []int64{1, size, size + 1} {
		if err := readBytes.Send(t.Context(), m, n, bytes.NewReader(make([]byte, size))); (err != nil) != (n > size) {
			t.Errorf("read %d of %d bytes: %v", n, size, err)
		}
	}
}

// Package nodetest has test helpers that several of the node's packages share.
package nodetest

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/config"
	"rift/node/internal/storage"
	"rift/node/wire"
)

// Patience bounds every wait in tests. No test passes or fails because of how long something takes.
const Patience = 30 * time.Second

// Await polls until a condition holds.
func Await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	deadline := time.Now().Add(Patience)
	for !condition() {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// Found founds a cluster with the Init method of a node.
func Found[Result any](t testing.TB, init func(context.Context) (Result, error)) {
	t.Helper()
	if _, err := init(t.Context()); err != nil {
		t.Fatalf("found a cluster: %v", err)
	}
}

// Logger writes to the test's log, until the test has ended.
func Logger(t *testing.T) *slog.Logger {
	w := &logWriter{t: t}
	t.Cleanup(func() { w.mu.Lock(); defer w.mu.Unlock(); w.t = nil })
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelInfo}))
}

type logWriter struct {
	mu sync.Mutex
	t  *testing.T
}

func (w *logWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.t != nil {
		w.t.Log(strings.TrimSpace(string(b)))
	}
	return len(b), nil
}

// plainLayer connects nodes without a handshake.
type plainLayer struct{ net.Listener }

// Dial connects.
func (plainLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", string(to), timeout)
}

// Wire opens a node transport on a free port.
func Wire(t *testing.T) *wire.Transport {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	w := wire.New(plainLayer{l}, Patience, slog.New(slog.DiscardHandler))
	t.Cleanup(func() { w.Close() })
	return w
}

// Host returns this machine, with storage in memory.
func Host() config.Host {
	var dialer net.Dialer
	return config.Host{
		Listen: func(address string) (net.Listener, error) { return net.Listen("tcp", address) },
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return dialer.DialContext(ctx, "tcp", address)
		},
		OpenStorage: func(storage.Options) (*storage.Storage, error) { return storage.InMemory(), nil },
	}
}

// Config returns the configuration of a node with short timeouts, which are still long enough for a
// busy machine.
func Config(id string) config.Config {
	c := config.DefaultConfig()
	c.ID, c.HTTPAddr, c.RaftAddr, c.DataDir = id, "127.0.0.1:0", "127.0.0.1:0", id
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout = 100*time.Millisecond, 100*time.Millisecond, 100*time.Millisecond
	c.PasswordCost = 4 // the fastest
	return c
}

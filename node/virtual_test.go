package node

import (
	"context"
	"fmt"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc/test/bufconn"

	"rift/internal/base/bubble"
)

// inVirtualTime runs a test of three nodes whose time passes only while all of them wait. So a busy
// machine causes no elections, and no request times out that would otherwise succeed.
func inVirtualTime(t *testing.T, tune func(*Config), test func(*testCluster)) {
	t.Helper()
	bubble.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // for the last timeouts of stopped nodes
		test(newClusterOn(t, newMemorySockets(), 3, tune))
	})
}

// sockets are what a testNetwork is made of.
type sockets interface {
	listen(address string) (net.Listener, error)
	dial(ctx context.Context, address string) (net.Conn, error)
}

type loopback struct{}

func (loopback) listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

func (loopback) dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// memorySockets need no kernel, which virtual time cannot wait for. Each listener gets a new port.
type memorySockets struct {
	mu        sync.Mutex
	listeners map[string]*bufconn.Listener
}

func newMemorySockets() *memorySockets {
	return &memorySockets{listeners: make(map[string]*bufconn.Listener)}
}

func (m *memorySockets) listen(string) (net.Listener, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	l := memoryListener{bufconn.Listen(64 << 10), &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1 + len(m.listeners)}}
	m.listeners[l.address.String()] = l.Listener
	return l, nil
}

func (m *memorySockets) dial(ctx context.Context, address string) (net.Conn, error) {
	m.mu.Lock()
	l := m.listeners[address]
	m.mu.Unlock()
	if l == nil {
		return nil, fmt.Errorf("dial %s: %w", address, syscall.ECONNREFUSED)
	}
	conn, err := l.DialContext(ctx)
	if err != nil {
		return nil, err
	}
	return delayedConn{conn}, nil
}

type memoryListener struct {
	*bufconn.Listener
	address net.Addr
}

func (l memoryListener) Addr() net.Addr { return l.address }

// A delayedConn takes time to receive, so that requests overlap, and a loop of them lets time pass.
type delayedConn struct{ net.Conn }

func (c delayedConn) Read(b []byte) (int, error) {
	defer time.Sleep(300 * time.Microsecond)
	return c.Conn.Read(b)
}

package lock_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"rift/node"
	"rift/node/client"
	"rift/node/internal/nodetest"
	"rift/node/lock"
	"rift/node/rpc"
)

// startCluster starts a cluster of one node. It returns a client, and a function that makes more.
func startCluster(t *testing.T) (c lock.Cluster, newClient func(...grpc.DialOption) lock.Cluster) {
	t.Helper()
	config := node.DefaultConfig()
	config.ID, config.HTTPAddr, config.RaftAddr, config.DataDir = "n1", "127.0.0.1:0", "127.0.0.1:0", t.TempDir()
	n, err := node.Start(config, node.LocalHost(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	nodetest.Found(t, n.Init)
	t.Cleanup(func() {
		if err := n.Shutdown(); err != nil {
			t.Error(err)
		}
	})
	newClient = func(options ...grpc.DialOption) lock.Cluster {
		c, err := client.New(client.Options{Endpoints: []string{n.HTTPAddr()}, Dial: options})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return lock.Cluster{Client: c}
	}
	return newClient(), newClient
}

// Several clients acquire the same lock several times. Only one holds it at a time.
func TestMutualExclusion(t *testing.T) {
	c, _ := startCluster(t)
	var mu sync.Mutex // always free for the holder of the lock
	var latest uint64
	var all sync.WaitGroup
	for range 5 {
		all.Go(func() {
			for range 3 {
				l, err := c.Acquire(t.Context(), "a/b c", lock.Options{})
				if err != nil {
					t.Error(err)
					return
				}
				if !mu.TryLock() {
					t.Error("two clients hold the lock")
					return
				}
				if l.Token <= latest {
					t.Errorf("token %d after %d", l.Token, latest)
				}
				latest = l.Token
				mu.Unlock()
				if err := l.Release(t.Context()); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
}

// Candidates are elected in the order in which they called Acquire.
func TestElectionOrder(t *testing.T) {
	c, newClient := startCluster(t)
	if name, token, err := c.Holder(t.Context(), "leader"); name != "" || token != 0 || err != nil {
		t.Errorf("without candidates, the leader is %q with token %d, error %v", name, token, err)
	}
	first, err := c.Acquire(t.Context(), "leader", lock.Options{Value: "0"})
	if err != nil {
		t.Fatal(err)
	}
	elected := make(chan *lock.Lock)
	for i := 1; i <= 3; i++ {
		waiting := make(chan struct{})
		watched := newClient(onWatch(sync.OnceFunc(func() { close(waiting) })))
		go func() {
			l, err := watched.Acquire(t.Context(), "leader", lock.Options{Value: fmt.Sprint(i)})
			if err != nil {
				t.Error(err)
			}
			elected <- l
		}()
		<-waiting
	}
	for i := 1; i <= 3; i++ {
		if err := first.Release(t.Context()); err != nil {
			t.Fatal(err)
		}
		next := <-elected
		if name, token, err := c.Holder(t.Context(), "leader"); name != fmt.Sprint(i) || token != next.Token || token <= first.Token || err != nil {
			t.Errorf("leader %d is %q with token %d, error %v", i, name, token, err)
		}
		first = next
	}
	if err := first.Release(t.Context()); err != nil {
		t.Error(err)
	}
}

// onWatch returns an option that calls f when the client starts a watch.
func onWatch(f func()) grpc.DialOption {
	return grpc.WithChainStreamInterceptor(func(ctx context.Context, d *grpc.StreamDesc, c *grpc.ClientConn, method string, open grpc.Streamer, o ...grpc.CallOption) (grpc.ClientStream, error) {
		if method == rpc.Watch_Watch_FullMethodName {
			f()
		}
		return open(ctx, d, c, method, o...)
	})
}

// A holder that cannot reach the cluster loses the lock after its TTL.
func TestUnreachableHolderLosesTheLock(t *testing.T) {
	c, newClient := startCluster(t)
	cut := make(chan struct{})
	unreachable := newClient(failAfter(cut))
	began := time.Now()
	l, err := unreachable.Acquire(t.Context(), "x", lock.Options{TTL: 3 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	close(cut)
	next, err := c.Acquire(t.Context(), "x", lock.Options{})
	if err != nil {
		t.Fatal(err)
	}
	select {
	case <-l.Lost():
	case <-time.After(30 * time.Second):
		t.Error("another client has the lock, but Lost was not closed")
	}
	if held := time.Since(began); held < 3*time.Second || next.Token <= l.Token {
		t.Errorf("the next client got the lock after %s; token %d after %d", held, next.Token, l.Token)
	}
	if err := next.Release(t.Context()); err != nil {
		t.Error(err)
	}
	brief, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if err := l.Release(brief); !errors.Is(err, context.DeadlineExceeded) { // the cluster is unreachable
		t.Errorf("Release without a connection: %v", err)
	}
}

// failAfter returns an option that makes all calls fail after the channel was closed.
func failAfter(cut <-chan struct{}) grpc.DialOption {
	return grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, r, answer any, c *grpc.ClientConn, invoke grpc.UnaryInvoker, o ...grpc.CallOption) error {
		select {
		case <-cut:
			return status.Error(codes.Unavailable, "cut off")
		default:
			return invoke(ctx, method, r, answer, c, o...)
		}
	})
}

package client_test

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/node/client"
	"rift/node/rpc"
)

func TestEveryOperation(t *testing.T) {
	c := newCluster(t, 1)
	k, ctx := c.client(c.addresses...), t.Context()
	if kv, err := k.Get(ctx, "a"); kv != nil || err != nil {
		t.Errorf("%v, %v for a key that does not exist", kv, err)
	}
	value := []byte{0xff, 0, 1}
	first, err := k.Put(ctx, "a", value)
	if err != nil {
		t.Fatal(err)
	}
	kv, err := k.Get(ctx, "a")
	if err != nil || string(kv.Value) != string(value) || kv.ModRevision != first || kv.CreateRevision != first || kv.Version != 1 {
		t.Errorf("%v, %v after a put at revision %d", kv, err, first)
	}
	second, err := k.Put(ctx, "a", []byte("[1]"))
	if err != nil || second != first+1 {
		t.Errorf("revision %d after %d, %v", second, first, err)
	}
	if old, err := k.Range(ctx, &rpc.RangeRequest{Key: "a", Revision: first}); err != nil || len(old.Kvs) != 1 || string(old.Kvs[0].Value) != string(value) {
		t.Errorf("%v, %v at an old revision", old, err)
	}
	done, err := k.Txn(ctx, &rpc.TxnRequest{
		Compare: []*rpc.Compare{{Key: "a", Target: rpc.Compare_VERSION, Relation: rpc.Compare_GREATER, Number: 1}, {Key: "b", Target: rpc.Compare_MOD_REVISION}},
		Then:    []*rpc.Operation{{Kind: rpc.Operation_APPEND, Key: "a", Value: []byte("2")}, {Kind: rpc.Operation_PUT, Key: "b"}, {Kind: rpc.Operation_GET, Key: "a"}},
	})
	if err != nil || !done.Succeeded || len(done.Results) != 3 || string(done.Results[2].Value) != "[1,2]" {
		t.Errorf("%v, %v", done, err)
	}
	all, err := k.Range(ctx, client.Prefix(""))
	if err != nil || len(all.Kvs) != 2 || all.Revision != done.Revision {
		t.Errorf("%v, %v", all, err)
	}
	if some, err := k.Range(ctx, &rpc.RangeRequest{Key: "a", RangeEnd: []byte("b")}); err != nil || len(some.Kvs) != 1 {
		t.Errorf("%v, %v for keys from a to b", some, err)
	}
	if existed, err := k.Delete(ctx, "b"); !existed || err != nil {
		t.Errorf("%v, %v", existed, err)
	}
	if err := k.Compact(ctx, second); err != nil {
		t.Error(err)
	}
	if _, err := k.Range(ctx, &rpc.RangeRequest{Key: "a", Revision: first}); err == nil || !strings.HasPrefix(err.Error(), "revision_compacted: ") {
		t.Errorf("%v for a compacted revision", err)
	}
	if s, err := k.Status(ctx); err != nil || s.State != "leader" || s.Leader.Address != c.addresses[0] {
		t.Errorf("%v, %v", s, err)
	}
}

func TestBadRequestsAreDefinite(t *testing.T) {
	c := newCluster(t, 1)
	k, ctx := c.client(c.addresses...), t.Context()
	for want, call := range map[string]func() error{
		"bad_request: invalid key: must not be empty": func() error { _, err := k.Put(ctx, "", nil); return err },
		"too_large: invalid key of 1048577 bytes":     func() error { _, err := k.Get(ctx, strings.Repeat("k", 1<<20+1)); return err },
		"too_large: invalid value of 1048577 bytes":   func() error { _, err := k.Put(ctx, "k", make([]byte, 1<<20+1)); return err },
		"revision_future: revision 1000000000":        func() error { return k.Compact(ctx, 1e9) },
		"bad_request: then[0]: invalid value \"x\"": func() error {
			_, err := k.Txn(ctx, &rpc.TxnRequest{Then: []*rpc.Operation{{Kind: rpc.Operation_ADD, Key: "k", Value: []byte("x")}}})
			return err
		},
	} {
		err := call()
		if _, definite := codeOf(err); !definite || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	if _, err := client.New(client.Options{}); err == nil {
		t.Error("New accepted options without endpoints")
	}
}

// A client that knows only a follower finds the leader, and the next one when it stops.
func TestClientFollowsTheLeader(t *testing.T) {
	c := newCluster(t, 3)
	k, ctx := c.client(c.addresses[2]), t.Context()
	var last uint64
	for round := range 2 {
		for i := range 20 {
			revision, err := k.Put(ctx, "k", fmt.Append(nil, i))
			if err != nil || revision <= last {
				t.Fatalf("round %d: revision %d after %d, %v", round, revision, last, err)
			}
			last = revision
		}
		if round == 0 {
			if err := c.stops[0](); err != nil { // it transfers its leadership
				t.Fatal(err)
			}
		}
	}
	if kv, err := k.Get(ctx, "k"); err != nil || kv.ModRevision != last {
		t.Errorf("%v, %v after revision %d", kv, err, last)
	}
}

// Followers pass on writes of gRPC clients that do not know the leader.
func TestAnyNodeAcceptsWrites(t *testing.T) {
	c := newCluster(t, 2)
	for i, address := range c.addresses {
		k := rpc.NewKVClient(dial(t, address))
		if _, err := k.Put(t.Context(), &rpc.PutRequest{Key: "k", Value: fmt.Append(nil, i)}); err != nil {
			t.Errorf("node %d: %v", i, err)
		}
		if _, err := k.Put(t.Context(), &rpc.PutRequest{}); rpc.FailureOf(err).GetCode() != "bad_request" || !rpc.FailureOf(err).GetDefinite() {
			t.Errorf("node %d: %v for a put without a key", i, err)
		}
	}
}

// If the connection breaks after a request was sent, the client repeats reads, but not writes.
func TestOnlySafeRequestsAreRepeated(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	requests := 0
	server := newBreaker(func() int { mu.Lock(); defer mu.Unlock(); requests++; return requests })
	go server.Serve(l) // ends with Stop
	t.Cleanup(server.Stop)
	k, err := client.New(client.Options{Endpoints: []string{l.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	defer k.Close()
	if _, definite := codeOf(second(k.Put(t.Context(), "k", nil))); definite {
		t.Error("the error is definite, but the put may have happened")
	}
	mu.Lock()
	if requests != 1 {
		t.Errorf("the put was sent %d times", requests)
	}
	mu.Unlock()
	if _, err := k.Get(t.Context(), "k"); err != nil {
		t.Errorf("the read was not repeated: %v", err)
	}
}

func TestAClosedClientDoesNotReconnect(t *testing.T) {
	c := newCluster(t, 1)
	k := c.client(c.addresses...)
	begun, ended := make(chan struct{}), make(chan error)
	go func() {
		ended <- k.Watch(t.Context(), &rpc.WatchRequest{Key: "k"}, func() { close(begun) }, func(*rpc.Event) error { return nil })
	}()
	<-begun
	k.Close()
	if code, definite := codeOf(second(k.Put(t.Context(), "k", nil))); code != "closed" || !definite {
		t.Fatalf("a put after Close: %s (definite: %t)", code, definite)
	}
	if code, _ := codeOf(<-ended); code != "closed" {
		t.Errorf("the running watch ended with %s", code)
	}
}

func TestAnEmptyRequestInABatchFailsAlone(t *testing.T) {
	stream, err := rpc.NewKVClient(dial(t, newCluster(t, 1).addresses[0])).Many(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	read := &rpc.Request{Id: 2, What: &rpc.Request_Range{Range: &rpc.RangeRequest{Key: "k"}}}
	if err := stream.Send(&rpc.Requests{Requests: []*rpc.Request{{Id: 1}, read}}); err != nil {
		t.Fatal(err)
	}
	got, err := stream.Recv()
	if err != nil || len(got.Answers) != 2 || got.Answers[0].GetFailure().GetCode() != "bad_request" || got.Answers[1].GetRange() == nil {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestUnreachableNode(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	k, err := client.New(client.Options{Endpoints: []string{l.Addr().String()}, Timeout: 200 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer k.Close()
	if _, definite := codeOf(second(k.Put(t.Context(), "k", nil))); !definite {
		t.Error("the error is not definite, but the put reached no node")
	}
}

// second returns the second of two results.
func second[T any](_ T, err error) error { return err }

// A watch gets every change once and in order, even if its node stops.
func TestWatchContinuesOnAnotherNode(t *testing.T) {
	c := newCluster(t, 3)
	k, writer := c.client(c.addresses...), c.client(c.addresses...)
	const changes = 40
	begun, ended := make(chan struct{}), make(chan error, 1)
	done := errors.New("all changes received")
	go func() {
		next := 0
		ended <- k.Watch(t.Context(), &rpc.WatchRequest{Key: "w"}, func() { close(begun) }, func(e *rpc.Event) error {
			if string(e.Kv.Value) != fmt.Sprint(next) {
				return fmt.Errorf("got %q, want %d", e.Kv.Value, next)
			}
			if next++; next == changes {
				return done
			}
			return nil
		})
	}()
	<-begun
	for i := range changes {
		if _, err := writer.Put(t.Context(), "w", fmt.Append(nil, i)); err != nil {
			t.Fatal(err)
		}
		if i == changes/2 {
			if err := c.stops[0](); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := <-ended; !errors.Is(err, done) {
		t.Error(err)
	}
}

package gateway_test

import (
	"errors"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

func (s server) etcd(user string) *clientv3.Client {
	c := must(clientv3.New(clientv3.Config{Endpoints: []string{s.address}, Username: user, Password: "pw", Logger: zap.NewNop()}))
	s.t.Cleanup(func() { c.Close() })
	return c
}

func TestEtcdWatches(t *testing.T) {
	t.Parallel()
	g := startGateway(t, inFrontOf(startNode(t, "n1")))
	c, ctx := g.etcd(""), testContext(t)
	var watches []clientv3.WatchChan
	for range 3 {
		watches = append(watches, c.Watch(ctx, "k"))
	}
	g.await("/v1/watches", `"watchers":1}`)
	g.expect("GET /metrics", "rift_gateway_upstream_watches 1\n")
	var last int64
	for range 3 {
		put := must(c.Put(ctx, "k", "v")).Header
		last = must(c.Put(ctx, "other", "v")).Header.Revision
		if err := c.RequestProgress(ctx); err != nil {
			t.Fatal(err)
		}
		for _, w := range watches {
			if r := <-w; len(r.Events) != 1 || r.Events[0].Kv.ModRevision != put.Revision {
				t.Fatalf("got %v, want the event of revision %d", r.Events, put.Revision)
			}
			if r := <-w; !r.IsProgressNotify() || r.Header.Revision != last {
				t.Fatalf("got revision %d, want progress to %d", r.Header.Revision, last)
			}
		}
	}
	must(c.Compact(ctx, last))
	if r := <-c.Watch(ctx, "other", clientv3.WithRev(2)); r.CompactRevision != last {
		t.Errorf("compacted to %d, want %d: %v", r.CompactRevision, last, r.Err())
	}
}

func TestEtcdCalls(t *testing.T) {
	t.Parallel()
	n := startNode(t, "n1")
	g := startGateway(t, inFrontOf(n))
	g.expect(`POST /v3/kv/put {"key":"eg==","value":"b25l"}`)
	root, _ := n.enableAuth()
	c, ctx := g.etcd("root"), testContext(t)
	expect := func(want string, options ...clientv3.OpOption) {
		t.Helper()
		if got := must(c.Get(ctx, "z", options...)).Kvs[0].Value; string(got) != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	expect("one", clientv3.WithSerializable())
	root.expect("PUT /v1/kv/z two")
	expect("one", clientv3.WithSerializable())
	expect("two")
	if _, err := g.etcd("ann").Get(ctx, "z", clientv3.WithSerializable()); !errors.Is(err, rpctypes.ErrPermissionDenied) {
		t.Errorf("ann reads: %v", err)
	}
	must(c.Txn(ctx).Then(clientv3.OpPut("z", "three")).Commit())
	expect("three", clientv3.WithSerializable())

	session := must(concurrency.NewSession(c))
	must(c.KeepAliveOnce(ctx, session.Lease()))
	if err := errors.Join(concurrency.NewMutex(session, "lock").Lock(ctx), session.Close()); err != nil {
		t.Error(err)
	}
	if _, err := c.UserGet(ctx, "bob"); !errors.Is(err, rpctypes.ErrUserNotFound) {
		t.Errorf("an unknown user: %v", err)
	}
}

package etcdapi_test

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func events(r clientv3.WatchResponse) (all []string) {
	for _, e := range r.Events {
		all = append(all, fmt.Sprintf("%v %s %d", e.Type, e.Kv.Key, e.Kv.ModRevision))
	}
	return all
}

func TestWatchesAndCompaction(t *testing.T) {
	ctx := parallel(t)
	_, c := pair(t)
	must(c.Put(ctx, "k", "1"))(t)
	must(c.Delete(ctx, "k"))(t)
	must(c.Put(ctx, "k", "2"))(t)
	prints(t, "[PUT k 2 PUT k 4]", events(<-c.Watch(ctx, "k", clientv3.WithRev(1), clientv3.WithFilterDelete())))
	must(c.Compact(ctx, 3))(t)
	fails(c.Get(ctx, "k", clientv3.WithRev(2)))(t, rpctypes.ErrCompacted)
	prints(t, "[DELETE k 3 PUT k 4]", events(<-c.Watch(ctx, "k", clientv3.WithRev(3))))
	late := <-c.Watch(ctx, "k", clientv3.WithRev(2))
	prints(t, "true 3", late.Canceled, late.CompactRevision)
	empty := <-c.Watch(ctx, "z", clientv3.WithRange("a"))
	fails(nil, empty.Err())(t, errors.New("mvcc: watcher range is empty"))
	idle := <-c.Watch(ctx, "other", clientv3.WithProgressNotify())
	prints(t, "true 4", idle.IsProgressNotify(), idle.Header.Revision)
}

// A client resumes behind a progress notification. One that is ahead of the events would lose
// some, and one that is behind would repeat some.
func TestProgressIsInOrderWithEvents(t *testing.T) {
	ctx := parallel(t)
	_, c := start(t, "n1", steady)
	const writers, writes = 4, 100
	watches := []clientv3.WatchChan{c.Watch(ctx, "k"), c.Watch(ctx, "k"), c.Watch(ctx, "", clientv3.WithPrefix())}
	var writing sync.WaitGroup
	for range writers {
		writing.Go(func() {
			for range writes {
				if _, err := c.Put(ctx, "k", ""); cmp.Or(err, c.RequestProgress(ctx)) != nil {
					t.Error("put or request progress:", err)
				}
			}
		})
	}
	writing.Wait()
	for _, w := range watches {
		for last, notified := int64(1), 0; notified < writers*writes; {
			r := <-w
			for _, e := range r.Events {
				if last++; e.Kv.ModRevision != last {
					t.Fatalf("event %d follows %d", e.Kv.ModRevision, last-1)
				}
			}
			if len(r.Events) == 0 {
				if notified++; r.Header.GetRevision() != last {
					t.Fatalf("progress %d follows event %d", r.Header.GetRevision(), last)
				}
			}
		}
	}
}

func TestLargeRevisionsComeInFragments(t *testing.T) {
	ctx := parallel(t)
	n, c := start(t, "n1", steady)
	for _, key := range []string{"a", "b", "c"} {
		must(c.Put(ctx, key, strings.Repeat("v", 700<<10)))(t)
	}
	small := connect(t, clientv3.Config{Endpoints: []string{n.HTTPAddr()}, MaxCallRecvMsgSize: 3 << 19})
	w := small.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithFragment())
	must(c.Delete(ctx, "", clientv3.WithPrefix()))(t)
	prints(t, "[DELETE a 5 DELETE b 5 DELETE c 5]", events(<-w))
}

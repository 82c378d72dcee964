package etcdapi_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"

	"rift/node/internal/nodetest"
)

func TestLocksExcludeThoseOfTheClientLibrary(t *testing.T) {
	ctx := parallel(t)
	_, c := pair(t)
	locks := v3lockpb.NewLockClient(c.ActiveConnection())
	mutex := concurrency.NewMutex(must(concurrency.NewSession(c, concurrency.WithTTL(600)))(t), "l")
	must(0, mutex.Lock(ctx))(t)
	queued := func(n int64) {
		t.Helper()
		nodetest.Await(t, fmt.Sprint(n, " keys"), func() bool { return must(c.Get(ctx, "l/", clientv3.WithPrefix()))(t).Count == n })
	}
	wait := func(ctx context.Context, lease clientv3.LeaseID) <-chan error {
		done := make(chan error, 1)
		go func() {
			_, err := locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte("l"), Lease: int64(lease)})
			done <- err
		}()
		return done
	}
	impatient, giveUp := context.WithCancel(ctx)
	wait(impatient, must(c.Grant(ctx, 600))(t).ID)
	queued(2)
	giveUp()
	queued(1)

	lost, kept := must(c.Grant(ctx, 600))(t).ID, must(c.Grant(ctx, 600))(t).ID
	first := wait(ctx, lost)
	queued(2)
	second := wait(ctx, kept)
	queued(3)
	must(c.Revoke(ctx, lost))(t)
	queued(2)
	if len(second) > 0 {
		t.Fatal("the lock has two holders")
	}
	must(0, mutex.Unlock(ctx))(t)
	fails(nil, <-first)(t, concurrency.ErrSessionExpired)
	must(0, <-second)(t)
	fails(nil, mutex.TryLock(ctx))(t, concurrency.ErrLocked)
	must(locks.Unlock(ctx, &v3lockpb.UnlockRequest{Key: fmt.Appendf(nil, "l/%x", kept)}))(t)
	must(0, mutex.TryLock(ctx))(t)
}

func TestContendersThatGiveUpAtOnceLeaveNoKeys(t *testing.T) {
	ctx := parallel(t)
	_, c := pair(t)
	locks := v3lockpb.NewLockClient(c.ActiveConnection())
	var requests []*v3lockpb.LockRequest
	for range 50 {
		requests = append(requests, &v3lockpb.LockRequest{Name: []byte("l"), Lease: int64(must(c.Grant(ctx, 600))(t).ID)})
	}
	must(locks.Lock(ctx, requests[0]))(t)
	queue := c.Watch(ctx, "l/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	<-queue
	impatient, giveUp := context.WithCancel(ctx)
	var waiting sync.WaitGroup
	for _, r := range requests[1:] {
		waiting.Go(func() { _, _ = locks.Lock(impatient, r) })
	}
	<-queue // the keys of others are still being put
	giveUp()
	waiting.Wait()
	nodetest.Await(t, "the holder's key alone", func() bool { return must(c.Get(ctx, "l/", clientv3.WithPrefix()))(t).Count == 1 })
}

func TestElections(t *testing.T) {
	ctx := parallel(t)
	_, c := pair(t)
	elections, which := v3electionpb.NewElectionClient(c.ActiveConnection()), &v3electionpb.LeaderRequest{Name: []byte("e")}
	fails(elections.Leader(ctx, which))(t, concurrency.ErrElectionNoLeader)
	observer := must(elections.Observe(ctx, which))(t)
	next := func() string { return string(must(observer.Recv())(t).Kv.Value) }
	ann := must(elections.Campaign(ctx, &v3electionpb.CampaignRequest{Name: which.Name, Value: []byte("ann")}))(t).Leader
	prints(t, "ann", next())
	go elections.Campaign(ctx, &v3electionpb.CampaignRequest{Name: which.Name, Value: []byte("bob")})
	must(elections.Proclaim(ctx, &v3electionpb.ProclaimRequest{Leader: ann, Value: []byte("anna")}))(t)
	must(elections.Resign(ctx, &v3electionpb.ResignRequest{Leader: ann}))(t)
	prints(t, "anna bob bob", next(), next(), string(must(elections.Leader(ctx, which))(t).Kv.Value))
	fails(elections.Proclaim(ctx, &v3electionpb.ProclaimRequest{Leader: ann}))(t, concurrency.ErrElectionNotLeader)
}

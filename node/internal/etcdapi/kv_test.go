package etcdapi_test

import (
	"bufio"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	reflectionpb "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/protobuf/proto"
)

func TestAFollowerForwardsWrites(t *testing.T) {
	ctx := parallel(t)
	leader, c := pair(t)
	own := must(c.Get(ctx, "k"))(t).Header.MemberId
	for i := range 20 {
		put := must(c.Put(ctx, "k", fmt.Sprint(i)))(t)
		got := must(c.Get(ctx, "k", clientv3.WithSerializable()))(t)
		prints(t, fmt.Sprint(i+2, i+2, own), put.Header.Revision, got.Header.Revision, put.Header.MemberId)
	}
	fails(c.Put(ctx, "k", "", clientv3.WithLease(7)))(t, rpctypes.ErrLeaseNotFound)
	fails(c.Compact(ctx, 100))(t, rpctypes.ErrFutureRev)
	prints(t, "1 0", must(c.Delete(ctx, "", clientv3.WithPrefix()))(t).Deleted, must(leader.Get(ctx, "k"))(t).Count)
}

func TestLimits(t *testing.T) {
	ctx := parallel(t)
	_, c := start(t, "n1", steady)
	fails(c.Put(ctx, "", "v"))(t, rpctypes.ErrEmptyKey)
	fails(c.Put(ctx, "k", strings.Repeat("v", 1<<20+1)))(t, rpctypes.ErrRequestTooLarge)
	fails(c.Grant(ctx, math.MaxInt64))(t, rpctypes.ErrLeaseTTLTooLarge)
	must(c.Put(ctx, strings.Repeat("\xff", 1<<20), "v"))(t)

	// The deepest transaction that is accepted must be one that the log can hold.
	deep := clientv3.OpTxn(nil, nil, nil)
	for range 126 {
		deep = clientv3.OpTxn(nil, []clientv3.Op{deep}, nil)
	}
	must(c.Txn(ctx).Then(clientv3.OpTxn(nil, []clientv3.Op{deep}, nil)).Else(clientv3.OpPut("k", "v")).Commit())(t)
	fails(c.Txn(ctx).Then(deep, deep, deep).Commit())(t, rpctypes.ErrTooManyOps)
}

func TestRangeStreamAddsUpToRange(t *testing.T) {
	ctx := parallel(t)
	_, c := start(t, "n1", steady)
	for i := range 150 {
		must(c.Put(ctx, fmt.Sprint("k", i%100), fmt.Sprint(i)))(t)
	}
	keys := pb.NewKVClient(c.ActiveConnection())
	for _, r := range []*pb.RangeRequest{{}, {Limit: 40, Revision: 120}, {KeysOnly: true}, {CountOnly: true}} {
		r.Key, r.RangeEnd = []byte("k"), []byte("l")
		got, stream := &pb.RangeResponse{}, must(keys.RangeStream(ctx, r))(t)
		for part, err := stream.Recv(); err != io.EOF; part, err = stream.Recv() {
			proto.Merge(got, must(part, err)(t).RangeResponse)
		}
		if want := must(keys.Range(ctx, r))(t); !proto.Equal(got, want) || got.Count != 100 {
			t.Errorf("%v: got %v, want %v", r, got, want)
		}
	}
}

func TestLeases(t *testing.T) {
	ctx := parallel(t)
	_, c := pair(t)
	long := must(c.Grant(ctx, 600))(t).ID
	must(c.Put(ctx, "long", "", clientv3.WithLease(long)))(t)
	prints(t, "600", must(c.KeepAliveOnce(ctx, long))(t).TTL)
	left := must(c.TimeToLive(ctx, long, clientv3.WithAttachedKeys()))(t)
	prints(t, "600 true [long]", left.GrantedTTL, left.TTL > 400, fmt.Sprintf("%s", left.Keys))
	prints(t, fmt.Sprintf("[{%d}]", long), must(c.Leases(ctx))(t).Leases)
	prints(t, "3 -1", must(c.Revoke(ctx, long))(t).Header.Revision, must(c.TimeToLive(ctx, long))(t).TTL)
	fails(c.KeepAliveOnce(ctx, long))(t, rpctypes.ErrLeaseNotFound)

	short := must(c.Grant(ctx, 1))(t)
	must(c.Put(ctx, "short", "", clientv3.WithLease(short.ID)))(t)
	prints(t, "2 [DELETE short 5]", short.TTL, events(<-c.Watch(ctx, "short", clientv3.WithRev(5))))
}

func TestGateway(t *testing.T) {
	ctx := parallel(t)
	n, _ := start(t, "n1", steady)
	for _, c := range []struct{ method, path, body, want string }{
		{"GET", "/version", "", `"etcdcluster":"3.`},
		{"GET", "/health", "", `"health":"true"`},
		{"POST", "/v3/kv/put", `{"key":"YQ==","value":"Yg=="}`, `"revision":"2"`},
		{"POST", "/v3/kv/range", `{"key":"YQ=="}`, `"mod_revision":"2"`},
		{"POST", "/v3/watch", `{"create_request":{"key":"YQ==","start_revision":1}}`, `"value":"Yg=="`},
		{"POST", "/v3/lease/grant", `{"ID":5,"TTL":600}`, `"ID":"5"`},
		{"POST", "/v3/lease/keepalive", `{"ID":5}`, `"TTL":"600"`},
		{"POST", "/v3/lock/lock", `{"name":"bA==","lease":5}`, `"key":"bC81"`},
		{"POST", "/v3/lease/revoke", `{"ID":6}`, "etcdserver: requested lease not found"},
	} {
		request := must(http.NewRequestWithContext(ctx, c.method, "http://"+n.HTTPAddr()+c.path, strings.NewReader(c.body)))(t)
		r := must(http.DefaultClient.Do(request))(t)
		var got string
		for lines := bufio.NewScanner(r.Body); !strings.Contains(got, c.want); got += lines.Text() {
			if !lines.Scan() {
				t.Fatalf("%s: got %s, want %s in it", c.path, got, c.want)
			}
		}
		r.Body.Close()
	}
}

func TestReflection(t *testing.T) {
	ctx := parallel(t)
	_, c := start(t, "n1", nil)
	stream := must(reflectionpb.NewServerReflectionClient(c.ActiveConnection()).ServerReflectionInfo(ctx))(t)
	for _, service := range []string{"rift.v1.KV", "etcdserverpb.KV"} {
		stream.Send(&reflectionpb.ServerReflectionRequest{MessageRequest: &reflectionpb.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: service}})
		if r := must(stream.Recv())(t); len(r.GetFileDescriptorResponse().GetFileDescriptorProto()) == 0 {
			t.Errorf("%s: %v", service, r)
		}
	}
}

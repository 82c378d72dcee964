package etcdapi_test

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"rift/harness/need"
)

// startEtcd starts the etcd that RIFT_ETCD names, or that of `make systems`, on Unix sockets.
func startEtcd(t *testing.T) *clientv3.Client {
	program := must(filepath.Abs(cmp.Or(os.Getenv("RIFT_ETCD"), "../../../bin/systems/etcd/usr/bin/etcd")))(t)
	_, err := os.Stat(program)
	need.Systems(t, err)
	const clients, peers = "unix://clients:0", "unix://peers:0"
	cmd := exec.CommandContext(t.Context(), program, "--unsafe-no-fsync",
		"--listen-client-urls", clients, "--advertise-client-urls", clients, "--listen-peer-urls", peers)
	cmd.Dir = t.TempDir()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	return connect(t, clientv3.Config{Endpoints: []string{"unix://" + cmd.Dir + "/clients:0"}})
}

// A real etcd and the node get the same random requests, and must give the same responses, errors
// and events.
func TestSameAsEtcd(t *testing.T) {
	ctx := parallel(t)
	etcd := startEtcd(t)
	_, ours := start(t, "n1", steady)
	g := generator{Rand: rand.New(rand.NewPCG(1, 2)), revision: must(etcd.Get(ctx, "a"))(t).Header.Revision}
	errs := map[string]bool{}
	for i := range need.Rounds(3000) {
		method, request, want := g.request()
		got := proto.Clone(want)
		wantErr := etcd.ActiveConnection().Invoke(ctx, method, request, want)
		gotErr := ours.ActiveConnection().Invoke(ctx, method, request, got)
		g.normalize(got)
		g.normalize(want)
		if fmt.Sprint(gotErr) != fmt.Sprint(wantErr) || !proto.Equal(got, want) {
			t.Fatalf("request %d: %s %v\nnode: %v %v\netcd: %v %v", i, method, request, got, gotErr, want, wantErr)
		}
		errs[fmt.Sprint(wantErr)] = true
		if r, ok := request.(*pb.CompactionRequest); ok && wantErr == nil {
			g.compacted = r.Revision
		}
	}
	if len(errs) < 7 || g.revision < 100 { // success, and the six errors that can occur
		t.Errorf("the requests reached only revision %d and these errors: %v", g.revision, errs)
	}
	got, want := history(ctx, t, ours, g.compacted+1), history(ctx, t, etcd, g.compacted+1)
	if !slices.Equal(got, want) || len(want) == 0 {
		t.Errorf("events of the node:\n%v\nof etcd:\n%v", got, want)
	}
}

// history returns the events from a revision on.
func history(ctx context.Context, t *testing.T, c *clientv3.Client, from int64) (events []string) {
	must(c.Put(ctx, "end", ""))(t)
	for r := range c.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(from), clientv3.WithPrevKV()) {
		for _, e := range r.Events {
			if string(e.Kv.Key) == "end" {
				return events
			}
			events = append(events, fmt.Sprint(e.Type, e.Kv, e.PrevKv))
		}
	}
	return nil
}

// A generator makes random requests.
type generator struct {
	*rand.Rand
	revision, compacted int64
	risky               bool // the request has a part that may fail; of several, any could be reported
}

// normalize clears what differs between any two clusters, and notes the revision.
func (g *generator) normalize(m proto.Message) {
	if r := m.(interface{ GetHeader() *pb.ResponseHeader }); r.GetHeader() != nil {
		h := r.GetHeader()
		h.ClusterId, h.MemberId, h.RaftTerm = 0, 0, 0
		g.revision = max(g.revision, h.Revision)
	}
}

func (g *generator) request() (method string, request, response proto.Message) {
	g.risky = false
	switch n := g.IntN(100); {
	case n < 25:
		return pb.KV_Range_FullMethodName, g.get(), &pb.RangeResponse{}
	case n < 50:
		return pb.KV_Put_FullMethodName, g.put(), &pb.PutResponse{}
	case n < 55:
		return pb.KV_DeleteRange_FullMethodName, g.remove(), &pb.DeleteRangeResponse{}
	case n < 60:
		return pb.Lease_LeaseGrant_FullMethodName, &pb.LeaseGrantRequest{ID: cmp.Or(g.lease(), 1), TTL: 1000}, &pb.LeaseGrantResponse{}
	case n < 62:
		return pb.Lease_LeaseRevoke_FullMethodName, &pb.LeaseRevokeRequest{ID: g.lease()}, &pb.LeaseRevokeResponse{}
	case n < 63:
		return pb.KV_Compact_FullMethodName, &pb.CompactionRequest{Revision: max(1, g.someRevision())}, &pb.CompactionResponse{}
	}
	return pb.KV_Txn_FullMethodName, g.txn(true), &pb.TxnResponse{}
}

func pick[T any](g *generator, from ...T) T { return from[g.IntN(len(from))] }

func (g *generator) often() bool { return g.IntN(4) == 0 }
func (g *generator) key() []byte {
	return []byte(pick(g, "a", "a\x00", "a/b", "b", "c", "d", "\xfe", "\xff\xff"))
}
func (g *generator) value() []byte { return []byte(pick(g, "", "x", "y", "\x80")) }
func (g *generator) lease() int64  { return g.Int64N(4) - 1 }
func (g *generator) end() []byte   { return pick(g, nil, nil, g.key(), []byte{0}) }

func (g *generator) someRevision() int64 {
	return pick(g, g.Int64N(3), g.revision+1-g.Int64N(min(g.revision, 20)), g.compacted+g.Int64N(2))
}

// risk reports whether to add a part that may fail.
func (g *generator) risk() bool {
	add := !g.risky && g.IntN(3) == 0
	g.risky = g.risky || add
	return add
}

func (g *generator) get() *pb.RangeRequest {
	r := &pb.RangeRequest{Key: g.key(), RangeEnd: g.end(), Limit: g.Int64N(4), CountOnly: g.IntN(10) == 0}
	if g.risk() {
		r.Revision = g.someRevision()
	}
	if g.often() {
		r.SortOrder, r.SortTarget = pick(g, pb.RangeRequest_ASCEND, pb.RangeRequest_DESCEND), pb.RangeRequest_SortTarget(g.IntN(5))
	}
	if g.often() {
		*pick(g, &r.MinModRevision, &r.MaxModRevision, &r.MinCreateRevision, &r.MaxCreateRevision) = g.someRevision()
	}
	return r
}

func (g *generator) put() *pb.PutRequest {
	r := &pb.PutRequest{Key: g.key(), Value: g.value(), PrevKv: g.often()}
	switch {
	case g.risk():
		r.Lease = g.lease()
	case g.risk():
		r.Value, r.IgnoreValue, r.IgnoreLease = nil, g.often(), g.often()
	}
	return r
}

// remove makes no range without an end, whose overlap with a put etcd does not notice.
func (g *generator) remove() *pb.DeleteRangeRequest {
	return &pb.DeleteRangeRequest{Key: g.key(), RangeEnd: pick(g, nil, g.key()), PrevKv: g.often()}
}

func (g *generator) compare() *pb.Compare {
	c := &pb.Compare{Key: g.key(), RangeEnd: g.end(), Result: pb.Compare_CompareResult(g.IntN(4)), Target: pb.Compare_CompareTarget(g.IntN(5))}
	switch c.Target {
	case pb.Compare_VERSION:
		c.TargetUnion = &pb.Compare_Version{Version: g.Int64N(5) - 1}
	case pb.Compare_CREATE:
		c.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: g.someRevision() - 1}
	case pb.Compare_MOD:
		c.TargetUnion = &pb.Compare_ModRevision{ModRevision: g.someRevision()}
	case pb.Compare_VALUE:
		c.TargetUnion = &pb.Compare_Value{Value: g.value()}
	case pb.Compare_LEASE:
		c.TargetUnion = &pb.Compare_Lease{Lease: g.lease()}
	}
	return c
}

func (g *generator) txn(nest bool) *pb.TxnRequest {
	r := &pb.TxnRequest{}
	for range g.IntN(3) {
		r.Compare = append(r.Compare, g.compare())
	}
	for range g.IntN(7) {
		op := &pb.RequestOp{}
		switch n := g.IntN(10); {
		case n < 3:
			op.Request = &pb.RequestOp_RequestPut{RequestPut: g.put()}
		case n < 4:
			op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: g.remove()}
		case n < 6 && nest:
			op.Request, nest = &pb.RequestOp_RequestTxn{RequestTxn: g.txn(false)}, false
		default:
			op.Request = &pb.RequestOp_RequestRange{RequestRange: g.get()}
		}
		branch := pick(g, &r.Success, &r.Failure)
		*branch = append(*branch, op)
	}
	return r
}

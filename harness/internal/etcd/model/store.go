package model

import (
	"cmp"
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

// A table holds the keys that exist. Its items are never modified.
type table map[string]*mvccpb.KeyValue

// items returns a key, or the keys up to end if that is not empty, in order.
func (t table) items(key, end []byte) (found []*mvccpb.KeyValue) {
	for _, name := range slices.Sorted(maps.Keys(t)) {
		if name == string(key) || string(key) < name && name < string(end) {
			found = append(found, t[name])
		}
	}
	return found
}

// A store is the model: one client's keys and leases, and their history.
type store struct {
	keys      table
	leases    map[int64]bool // true for those that exist
	past      []version      // by revision
	seen      int64          // the store has at least this revision
	compacted int64          // it has discarded at least the revisions before this one
}

// A version is what the keys were from a revision on.
type version struct {
	revision int64
	keys     table
}

// at returns the keys as of a revision.
func (s *store) at(revision int64) table {
	next, _ := slices.BinarySearchFunc(s.past, revision+1, func(v version, r int64) int { return cmp.Compare(v.revision, r) })
	if next == 0 {
		return nil
	}
	return s.past[next-1].keys
}

// A draft is a request that is being applied.
type draft struct {
	*store
	claimed int64 // the revision in the member's response
	next    table
	wrote   bool
}

func (s *store) begin(claimed int64) *draft {
	return &draft{store: s, claimed: claimed, next: maps.Clone(s.keys)}
}

// revision returns the revision of the draft's writes. Other clients decide how many came before.
func (d *draft) revision() int64 { return max(d.claimed, d.seen+1) }

// commit stores the draft's writes, and returns the revision that the response must have.
func (d *draft) commit() int64 {
	if !d.wrote {
		d.seen = max(d.seen, d.claimed)
		return d.seen
	}
	d.keys, d.seen = d.next, d.revision()
	d.past = append(d.past, version{d.seen, d.keys})
	return d.seen
}

func (d *draft) put(r *pb.PutRequest) *pb.PutResponse {
	old, revision := d.next[string(r.Key)], d.revision()
	it := &mvccpb.KeyValue{
		Key: r.Key, Value: r.Value, Lease: r.Lease,
		ModRevision: revision, CreateRevision: cmp.Or(old.GetCreateRevision(), revision), Version: old.GetVersion() + 1,
	}
	if r.IgnoreValue {
		it.Value = old.GetValue()
	}
	if r.IgnoreLease {
		it.Lease = old.GetLease()
	}
	if d.next[string(r.Key)], d.wrote = it, true; r.PrevKv {
		return &pb.PutResponse{PrevKv: old}
	}
	return &pb.PutResponse{}
}

func (d *draft) deleteRange(r *pb.DeleteRangeRequest) *pb.DeleteRangeResponse {
	items := d.next.items(r.Key, r.RangeEnd)
	d.remove(func(it *mvccpb.KeyValue) bool { return slices.Contains(items, it) })
	if r.PrevKv {
		return &pb.DeleteRangeResponse{Deleted: int64(len(items)), PrevKvs: items}
	}
	return &pb.DeleteRangeResponse{Deleted: int64(len(items))}
}

// remove deletes the keys that match.
func (d *draft) remove(matches func(*mvccpb.KeyValue) bool) {
	before := len(d.next)
	maps.DeleteFunc(d.next, func(_ string, it *mvccpb.KeyValue) bool { return matches(it) })
	d.wrote = d.wrote || len(d.next) < before
}

// get evaluates a read. The order of keys that sort alike is not specified, so it takes that from
// the actual response, which may be nil.
func (d *draft) get(r *pb.RangeRequest, got *pb.RangeResponse) *pb.RangeResponse {
	keys := d.next
	if r.Revision > 0 {
		keys, d.seen = d.at(r.Revision), max(d.seen, r.Revision)
	}
	items := keys.items(r.Key, r.RangeEnd)
	want := &pb.RangeResponse{Count: int64(len(items))}
	if r.CountOnly {
		return want
	}
	within := func(n, low, high int64) bool { return low <= n && (n <= high || high == 0) }
	items = slices.DeleteFunc(items, func(it *mvccpb.KeyValue) bool {
		return !within(it.ModRevision, r.MinModRevision, r.MaxModRevision) || !within(it.CreateRevision, r.MinCreateRevision, r.MaxCreateRevision)
	})
	place := func(it *mvccpb.KeyValue) uint { // those that are missing come last
		return uint(slices.IndexFunc(got.GetKvs(), func(other *mvccpb.KeyValue) bool { return string(other.Key) == string(it.Key) }))
	}
	slices.SortStableFunc(items, func(a, b *mvccpb.KeyValue) int {
		order := orders[r.SortTarget](a, b)
		if r.SortOrder == pb.RangeRequest_DESCEND {
			order = -order
		}
		return cmp.Or(order, cmp.Compare(place(a), place(b)))
	})
	if want.More = 0 < r.Limit && r.Limit < int64(len(items)); want.More {
		items = items[:r.Limit]
	}
	leased := slices.ContainsFunc(got.GetKvs(), func(it *mvccpb.KeyValue) bool { return it.Lease != 0 })
	for _, it := range items {
		if it = proto.CloneOf(it); r.KeysOnly {
			it.Value = nil
		}
		if r.KeysOnly && !leased { // from 3.7 on, etcd may leave out the leases too
			it.Lease = 0
		}
		want.Kvs = append(want.Kvs, it)
	}
	return want
}

// orders holds the order of keys for each target of a sort.
var orders = map[pb.RangeRequest_SortTarget]func(a, b *mvccpb.KeyValue) int{
	pb.RangeRequest_KEY:     func(a, b *mvccpb.KeyValue) int { return slices.Compare(a.Key, b.Key) },
	pb.RangeRequest_VALUE:   func(a, b *mvccpb.KeyValue) int { return slices.Compare(a.Value, b.Value) },
	pb.RangeRequest_VERSION: func(a, b *mvccpb.KeyValue) int { return cmp.Compare(a.Version, b.Version) },
	pb.RangeRequest_CREATE:  func(a, b *mvccpb.KeyValue) int { return cmp.Compare(a.CreateRevision, b.CreateRevision) },
	pb.RangeRequest_MOD:     func(a, b *mvccpb.KeyValue) int { return cmp.Compare(a.ModRevision, b.ModRevision) },
}

// txn evaluates a transaction. got is the actual response, or nil.
func (d *draft) txn(r *pb.TxnRequest, got *pb.TxnResponse) *pb.TxnResponse {
	steps, succeeded := d.branch(r)
	want := &pb.TxnResponse{Succeeded: succeeded}
	for i, step := range steps {
		var actual *pb.ResponseOp
		if i < len(got.GetResponses()) {
			actual = got.Responses[i]
		}
		result := new(pb.ResponseOp)
		switch step := step.Request.(type) {
		case *pb.RequestOp_RequestRange:
			result.Response = &pb.ResponseOp_ResponseRange{ResponseRange: d.get(step.RequestRange, actual.GetResponseRange())}
		case *pb.RequestOp_RequestPut:
			result.Response = &pb.ResponseOp_ResponsePut{ResponsePut: d.put(step.RequestPut)}
		case *pb.RequestOp_RequestDeleteRange:
			result.Response = &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: d.deleteRange(step.RequestDeleteRange)}
		case *pb.RequestOp_RequestTxn:
			result.Response = &pb.ResponseOp_ResponseTxn{ResponseTxn: d.txn(step.RequestTxn, actual.GetResponseTxn())}
		}
		want.Responses = append(want.Responses, result)
	}
	return want
}

// branch returns the steps that a transaction takes. Even the comparisons of a nested one see the
// keys as they were before the request.
func (s *store) branch(r *pb.TxnRequest) (steps []*pb.RequestOp, succeeded bool) {
	for _, c := range r.Compare {
		items := s.keys.items(c.Key, c.RangeEnd)
		if len(items) == 0 {
			items = append(items, nil)
		}
		if slices.ContainsFunc(items, func(it *mvccpb.KeyValue) bool { return !holds(c, it) }) {
			return r.Failure, false
		}
	}
	return r.Success, true
}

// holds reports whether a comparison holds for a key, which is nil if it does not exist.
func holds(c *pb.Compare, it *mvccpb.KeyValue) bool {
	if c.Target == pb.Compare_VALUE && it == nil {
		return false
	}
	order := map[pb.Compare_CompareTarget]int{
		pb.Compare_VALUE:   slices.Compare(it.GetValue(), c.GetValue()),
		pb.Compare_VERSION: cmp.Compare(it.GetVersion(), c.GetVersion()),
		pb.Compare_CREATE:  cmp.Compare(it.GetCreateRevision(), c.GetCreateRevision()),
		pb.Compare_MOD:     cmp.Compare(it.GetModRevision(), c.GetModRevision()),
		pb.Compare_LEASE:   cmp.Compare(it.GetLease(), c.GetLease()),
	}[c.Target]
	return map[pb.Compare_CompareResult]bool{
		pb.Compare_EQUAL: order == 0, pb.Compare_NOT_EQUAL: order != 0, pb.Compare_LESS: order < 0, pb.Compare_GREATER: order > 0,
	}[c.Result]
}

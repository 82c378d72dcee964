package model

import (
	"cmp"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// The shape of a client's data and requests.
const (
	keyCount   = 5
	leaseCount = 2
	leaseTTL   = 360_000 // seconds, which is longer than any run
	maxNesting = 2
)

func (c *Client) put() request {
	in := c.somePut(c.someKey())
	if c.chance(20) { // a value or a lease, together with the wish to keep the old one
		in.IgnoreValue, in.IgnoreLease = c.chance(2), true
	}
	return request{
		name: "put", path: "kv/put", in: in, out: new(pb.PutResponse),
		check: func() refusals { return c.checkPut(in) },
		apply: func(d *draft) response { return d.put(in) },
	}
}

func (c *Client) deleteRange() request {
	key, end := c.someKeys()
	in := &pb.DeleteRangeRequest{Key: key, RangeEnd: end, PrevKv: c.chance(2)}
	return request{
		name: "delete", path: "kv/deleterange", in: in, out: new(pb.DeleteRangeResponse),
		check: func() refusals { return refusals{} },
		apply: func(d *draft) response { return d.deleteRange(in) },
	}
}

func (c *Client) get() request {
	in, out := c.someRead(), new(pb.RangeResponse)
	return request{
		name: "range", path: "kv/range", in: in, out: out, reads: true,
		check: func() refusals { return c.checkRevision(in.Revision) },
		apply: func(d *draft) response { return d.get(in, out) },
		refused: func(message string) {
			if message == compacted {
				c.compacted = max(c.compacted, in.Revision+1)
			}
		},
	}
}

func (c *Client) txn() request {
	in := c.someTxn(c.random.Perm(keyCount), maxNesting)
	if c.chance(30) {
		twice := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: c.somePut(c.someKey())}}
		in.Failure = append(in.Failure, twice, twice)
	}
	return c.transaction(in, new(pb.TxnResponse))
}

func (c *Client) transaction(in *pb.TxnRequest, out *pb.TxnResponse) request {
	return request{
		name: "transaction", path: "kv/txn", in: in, out: out,
		check: func() refusals { return c.checkTxn(in) },
		apply: func(d *draft) response { return d.txn(in, out) },
	}
}

func (c *Client) grant() request {
	in := &pb.LeaseGrantRequest{ID: c.someLease(), TTL: leaseTTL}
	return request{
		name: "grant", path: "lease/grant", in: in, out: new(pb.LeaseGrantResponse),
		check: func() refusals { return when(c.leases[in.ID], leaseExists) },
		apply: func(*draft) response {
			c.leases[in.ID] = true
			return &pb.LeaseGrantResponse{ID: in.ID, TTL: in.TTL}
		},
	}
}

func (c *Client) revoke() request {
	in := &pb.LeaseRevokeRequest{ID: c.someLease()}
	return request{
		name: "revoke", path: "lease/revoke", in: in, out: new(pb.LeaseRevokeResponse),
		check: func() refusals { return when(!c.leases[in.ID], noLease) },
		apply: func(d *draft) response {
			delete(c.leases, in.ID)
			d.remove(func(it *mvccpb.KeyValue) bool { return it.Lease == in.ID })
			return new(pb.LeaseRevokeResponse)
		},
	}
}

func (c *Client) compact() request {
	in := &pb.CompactionRequest{Revision: c.someRevision(), Physical: c.chance(4)}
	return request{
		name: "compaction", path: "kv/compaction", in: in, out: new(pb.CompactionResponse),
		check: func() refusals {
			return join(c.checkRevision(in.Revision), when(in.Revision == c.compacted, compacted))
		},
		apply: func(*draft) response {
			c.compacted, c.seen = in.Revision, max(c.seen, in.Revision)
			return new(pb.CompactionResponse)
		},
	}
}

// someTxn returns a transaction that may write the keys with some numbers. Each branch writes a key
// at most once, and has at least one step: without any, a member would not ask its leader.
func (c *Client) someTxn(keys []int, depth int) *pb.TxnRequest {
	t := &pb.TxnRequest{Success: c.someSteps(keys, depth), Failure: c.someSteps(keys, depth)}
	for range c.random.IntN(3) {
		t.Compare = append(t.Compare, c.someComparison())
	}
	return t
}

func (c *Client) someSteps(keys []int, depth int) (steps []*pb.RequestOp) {
	for range 1 + c.random.IntN(3) {
		step := new(pb.RequestOp)
		switch n := c.random.IntN(8); {
		case n < 3 || len(keys) == 0:
			step.Request = &pb.RequestOp_RequestRange{RequestRange: c.someRead()}
		case n == 3 && depth > 0:
			share := 1 + c.random.IntN(len(keys))
			step.Request, keys = &pb.RequestOp_RequestTxn{RequestTxn: c.someTxn(keys[:share], depth-1)}, keys[share:]
		case n == 4 && depth == maxNesting: // etcd refuses to delete a key in one nested branch, and put it in the other
			in := &pb.DeleteRangeRequest{Key: c.key(keys[0]), PrevKv: c.chance(2)}
			if next := keys[0] + 1; slices.Contains(keys, next) && c.chance(2) {
				in.RangeEnd, keys = c.key(next+1), slices.DeleteFunc(slices.Clone(keys), func(k int) bool { return k == next })
			}
			step.Request, keys = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: in}, keys[1:]
		default:
			step.Request, keys = &pb.RequestOp_RequestPut{RequestPut: c.somePut(c.key(keys[0]))}, keys[1:]
		}
		steps = append(steps, step)
	}
	return steps
}

// someComparison returns a comparison with what some key has now, so that many of them hold.
func (c *Client) someComparison() *pb.Compare {
	key, end := c.someKeys()
	like := c.keys[string(oneOf(c, key, key, c.someKey()))]
	x := &pb.Compare{Key: key, RangeEnd: end, Result: oneOf(c, pb.Compare_EQUAL, pb.Compare_EQUAL, pb.Compare_NOT_EQUAL, pb.Compare_LESS, pb.Compare_GREATER)}
	switch x.Target = pb.Compare_CompareTarget(c.random.IntN(len(pb.Compare_CompareTarget_name))); x.Target {
	case pb.Compare_VALUE:
		x.TargetUnion = &pb.Compare_Value{Value: like.GetValue()}
	case pb.Compare_VERSION:
		x.TargetUnion = &pb.Compare_Version{Version: like.GetVersion()}
	case pb.Compare_CREATE:
		x.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: like.GetCreateRevision()}
	case pb.Compare_MOD:
		x.TargetUnion = &pb.Compare_ModRevision{ModRevision: like.GetModRevision()}
	case pb.Compare_LEASE:
		x.TargetUnion = &pb.Compare_Lease{Lease: like.GetLease()}
	}
	return x
}

func (c *Client) somePut(key []byte) *pb.PutRequest {
	r := &pb.PutRequest{Key: key, PrevKv: c.chance(3), IgnoreValue: c.chance(10), IgnoreLease: c.chance(10)}
	if c.values++; !r.IgnoreValue && !c.chance(10) {
		r.Value = fmt.Append(nil, c.values)
	}
	if !r.IgnoreLease && c.chance(5) {
		r.Lease = c.someLease()
	}
	return r
}

func (c *Client) someRead() *pb.RangeRequest {
	key, end := c.someKeys()
	r := &pb.RangeRequest{Key: key, RangeEnd: end, Limit: oneOf[int64](c, 0, 0, 1, 2), KeysOnly: c.chance(8), CountOnly: c.chance(8)}
	if c.chance(3) {
		r.Revision = c.someRevision()
	}
	if c.chance(3) {
		r.SortOrder = oneOf(c, pb.RangeRequest_ASCEND, pb.RangeRequest_DESCEND)
		r.SortTarget = pb.RangeRequest_SortTarget(c.random.IntN(len(orders)))
	}
	if c.chance(4) {
		*oneOf(c, &r.MinModRevision, &r.MaxModRevision, &r.MinCreateRevision, &r.MaxCreateRevision) = c.someRevision()
	}
	return r
}

// someRevision returns a revision near the latest one, the last compaction or a recent write, or
// one far in the future.
func (c *Client) someRevision() int64 {
	if c.chance(20) {
		return farFuture
	}
	near := oneOf(c, c.seen, cmp.Or(c.compacted, c.seen))
	if n := len(c.past); n > 0 && c.chance(2) {
		near = c.past[n-1-c.random.IntN(min(n, oneOf(c, 1, 4, 30)))].revision
	}
	return max(1, near-1+c.random.Int64N(3))
}

func (c *Client) key(i int) []byte { return fmt.Appendf(nil, "m%d/%c", c.id, 'a'+i) }
func (c *Client) someKey() []byte  { return c.key(c.random.IntN(keyCount)) }
func (c *Client) someLease() int64 { return int64((c.id+1)<<8 + c.random.IntN(leaseCount)) }

// someKeys returns one key, or a range of them.
func (c *Client) someKeys() (key, end []byte) {
	first := oneOf(c, 0, c.random.IntN(keyCount))
	if c.chance(3) {
		return c.someKey(), nil
	}
	return c.key(first), c.key(first + 1 + c.random.IntN(keyCount-first))
}

func oneOf[T any](c *Client, values ...T) T { return values[c.random.IntN(len(values))] }

// chance returns true once in n calls.
func (c *Client) chance(n int) bool { return c.random.IntN(n) == 0 }

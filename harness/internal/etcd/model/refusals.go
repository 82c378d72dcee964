package model

import (
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// The errors that the model predicts. No fault can cause them.
const (
	compacted     = "etcdserver: mvcc: required revision has been compacted"
	future        = "etcdserver: mvcc: required revision is a future revision"
	noKey         = "etcdserver: key not found"
	noLease       = "etcdserver: requested lease not found"
	leaseExists   = "etcdserver: lease already exists"
	duplicateKey  = "etcdserver: duplicate key given in txn request"
	valueProvided = "etcdserver: value is provided"
	leaseProvided = "etcdserver: lease is provided"
)

var predicted = []string{compacted, future, noKey, noLease, leaseExists, duplicateKey, valueProvided, leaseProvided}

// farFuture is a revision that no run reaches.
const farFuture = 1 << 40

// refusals are the errors that a request may get. It must get one if any is certain, but releases
// differ in which they check first.
type refusals struct {
	certain  []string
	possible []string // if other clients have written or compacted enough, or too little
}

// when returns a certain error if a condition holds.
func when(condition bool, message string) (r refusals) {
	if condition {
		r.certain = []string{message}
	}
	return r
}

// join returns the errors of all parts of a request.
func join(parts ...refusals) (r refusals) {
	for _, part := range parts {
		r.certain, r.possible = append(r.certain, part.certain...), append(r.possible, part.possible...)
	}
	return r
}

// checkRevision returns the errors of a request that needs a revision. 0 means the latest.
func (s *store) checkRevision(revision int64) refusals {
	if revision == 0 {
		return refusals{}
	}
	r := join(when(revision < s.compacted, compacted), when(revision == farFuture, future))
	if revision != farFuture {
		r.possible = append(r.possible, compacted)
	}
	if revision > s.seen {
		r.possible = append(r.possible, future)
	}
	return r
}

func (s *store) checkPut(r *pb.PutRequest) refusals {
	return join(
		when(r.IgnoreValue && len(r.Value) > 0, valueProvided),
		when(r.IgnoreLease && r.Lease != 0, leaseProvided),
		when((r.IgnoreValue || r.IgnoreLease) && s.keys[string(r.Key)] == nil, noKey),
		when(r.Lease != 0 && !s.leases[r.Lease], noLease),
	)
}

// checkTxn returns the errors of the steps that a transaction takes. One of them fails the whole.
func (s *store) checkTxn(r *pb.TxnRequest) refusals {
	all := join(checkDuplicates(r.Success), checkDuplicates(r.Failure))
	steps, _ := s.branch(r)
	for _, step := range steps {
		switch step := step.Request.(type) {
		case *pb.RequestOp_RequestRange:
			all = join(all, s.checkRevision(step.RequestRange.Revision))
		case *pb.RequestOp_RequestPut:
			all = join(all, s.checkPut(step.RequestPut))
		case *pb.RequestOp_RequestTxn:
			all = join(all, s.checkTxn(step.RequestTxn))
		}
	}
	return all
}

// checkDuplicates returns an error if some steps put a key twice, even if they are not taken.
func checkDuplicates(steps []*pb.RequestOp) refusals {
	var keys []string
	for _, step := range steps {
		if put := step.GetRequestPut(); put != nil {
			keys = append(keys, string(put.Key))
		}
	}
	slices.Sort(keys)
	return when(len(keys) > len(slices.Compact(keys)), duplicateKey)
}

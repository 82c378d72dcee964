package etcdapi

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// keyValue translates an item, which may be nil.
func keyValue(it *kv.Item) *mvccpb.KeyValue {
	if it == nil {
		return nil
	}
	out := &mvccpb.KeyValue{Key: it.KeyBytes(), ModRevision: toEtcd(it.Revision)}
	if it.Version > 0 { // it is not a deletion
		out.Value, out.Lease = it.Bytes(), int64(command.ParseID(it.Lease))
		out.CreateRevision, out.Version = toEtcd(it.Created), int64(it.Version)
	}
	return out
}

func keyValues(items []kv.Item) []*mvccpb.KeyValue {
	out := make([]*mvccpb.KeyValue, len(items))
	for i := range items {
		out[i] = keyValue(&items[i])
	}
	return out
}

func rangeResponse(h *pb.ResponseHeader, found *state.RangeAnswer) *pb.RangeResponse {
	return &pb.RangeResponse{Header: h, Kvs: keyValues(found.Items), Count: int64(found.Count), More: found.More}
}

func putResponse(h *pb.ResponseHeader, step *state.StepAnswer) *pb.PutResponse {
	return &pb.PutResponse{Header: h, PrevKv: keyValue(step.Previous)}
}

func deleteResponse(h *pb.ResponseHeader, found *state.RangeAnswer) *pb.DeleteRangeResponse {
	return &pb.DeleteRangeResponse{Header: h, Deleted: int64(found.Count), PrevKvs: keyValues(found.Items)}
}

func txnResponse(h *pb.ResponseHeader, x *command.Transaction, o *state.Outcome) *pb.TxnResponse {
	b := txnBuilder{revision: h.Revision}
	r := b.transaction(x, o)
	r.Header = h
	return r
}

// A txnBuilder makes the responses of a transaction's operations. As in etcd, those before the
// first write have the revision before the transaction's.
type txnBuilder struct {
	revision int64
	wrote    bool
	earlier  []*pb.ResponseHeader // of the operations before the first write
}

func (b *txnBuilder) header(writes bool) *pb.ResponseHeader {
	h := &pb.ResponseHeader{Revision: b.revision}
	switch {
	case b.wrote:
	case writes:
		b.wrote = true
		for _, e := range b.earlier {
			e.Revision--
		}
	default:
		b.earlier = append(b.earlier, h)
	}
	return h
}

func (b *txnBuilder) transaction(x *command.Transaction, o *state.Outcome) *pb.TxnResponse {
	branch := x.Then
	if !o.Succeeded {
		branch = x.Otherwise
	}
	r := &pb.TxnResponse{Header: &pb.ResponseHeader{}, Succeeded: o.Succeeded}
	for i := range branch {
		op, step := &pb.ResponseOp{}, &o.Steps[i]
		switch branch[i].Op {
		case command.OpGet:
			op.Response = &pb.ResponseOp_ResponseRange{ResponseRange: rangeResponse(b.header(false), step.Range)}
		case command.OpPut:
			op.Response = &pb.ResponseOp_ResponsePut{ResponsePut: putResponse(b.header(true), step)}
		case command.OpDelete:
			op.Response = &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: deleteResponse(b.header(step.Range.Count > 0), step.Range)}
		case command.OpTxn:
			op.Response = &pb.ResponseOp_ResponseTxn{ResponseTxn: b.transaction(branch[i].Txn, step.Txn)}
		}
		r.Responses = append(r.Responses, op)
	}
	return r
}

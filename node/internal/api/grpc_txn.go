//go:build !wasip1

package api

import (
	"cmp"
	"context"
	"strings"
	"unicode/utf8"

	"rift/node/internal/state"
	"rift/node/rpc"
)

// Txn carries out a transaction.
func (s kvService) Txn(ctx context.Context, r *rpc.TxnRequest) (*rpc.TxnResponse, error) {
	x, err := txnRequestOf(r).transaction()
	if err != nil {
		return nil, err
	}
	if ctx, err = onceAs(ctx, r.Once); err != nil {
		return nil, err
	}
	done, err := s.srv.writeTransaction(ctx, x)
	if err != nil {
		return nil, err
	}
	if done.Txn.Refused != nil {
		return nil, done.Txn.Refused
	}
	return txnResponseOf(done.Txn, done.Cluster), nil
}

func txnResponseOf(o *state.Outcome, revision uint64) *rpc.TxnResponse {
	answer := &rpc.TxnResponse{Succeeded: o.Succeeded, Revision: revision}
	for _, step := range o.Steps {
		result := &rpc.OperationResult{Found: step.Found, Value: []byte(step.Value), ModRevision: step.Revision, Lease: step.Lease}
		if utf8.ValidString(step.Key) {
			result.Key = step.Key
		}
		switch {
		case step.Previous != nil:
			result.Previous = keyValueOf(step.Previous)
		case step.Range != nil:
			result.Range = rangeAnswer(&state.Answer{Items: step.Range.Items, Count: step.Range.Count, More: step.Range.More, Revision: revision})
		case step.Txn != nil:
			result.Txn = txnResponseOf(step.Txn, revision)
		}
		answer.Results = append(answer.Results, result)
	}
	return answer
}

// txnRequestOf returns a request in the form that HTTP has, so that both are checked alike.
func txnRequestOf(r *rpc.TxnRequest) *txnRequest {
	t := &txnRequest{Then: stepsOf(r.Then), Else: stepsOf(r.Else)}
	for _, c := range r.Compare {
		t.Compare = append(t.Compare, compareOf(c))
	}
	return t
}

var relationsByRPC = map[rpc.Compare_Relation]string{rpc.Compare_EQUAL: "=", rpc.Compare_NOT_EQUAL: "!=", rpc.Compare_LESS: "<", rpc.Compare_GREATER: ">"}

func compareOf(c *rpc.Compare) txnCompare {
	t := txnCompare{txnKeys: txnKeysOf(c.Key, c.RawKey, c.RangeEnd), Is: cmp.Or(relationsByRPC[c.Relation], c.Relation.String())}
	switch c.Target {
	case rpc.Compare_VALUE:
		t.Value = new(string(c.Value))
	case rpc.Compare_MOD_REVISION:
		t.Revision = &c.Number
	case rpc.Compare_CREATE_REVISION:
		t.Created = &c.Number
	case rpc.Compare_VERSION:
		t.Version = &c.Number
	case rpc.Compare_LEASE:
		t.Lease = &c.Lease
	}
	return t
}

func stepsOf(operations []*rpc.Operation) []txnStep {
	steps := make([]txnStep, len(operations))
	for i, o := range operations {
		steps[i] = txnStep{
			Op: strings.ToLower(o.Kind.String()), txnKeys: txnKeysOf(o.Key, o.RawKey, o.RangeEnd), Lease: o.Lease,
			Previous: o.Previous, KeepValue: o.KeepValue, KeepLease: o.KeepLease, Limit: o.Limit, KeysOnly: o.KeysOnly,
		}
		if len(o.Value) > 0 || o.Kind == rpc.Operation_PUT && !o.KeepValue {
			steps[i].Value = new(string(o.Value))
		}
		if o.Txn != nil {
			steps[i].Txn = txnRequestOf(o.Txn)
		}
	}
	return steps
}

func txnKeysOf(key string, raw, end []byte) txnKeys {
	t := txnKeys{Key: cmp.Or(key, string(raw))}
	if string(end) == rpc.ToTheEnd {
		t.To = new("")
	} else if len(end) > 0 {
		t.To = new(string(end))
	}
	return t
}

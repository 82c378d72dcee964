package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/ops"
)

// Targets of etcd's comparisons.
const (
	targetValue    = "VALUE"
	targetModified = "MOD" // the revision at which the key was last changed; 0: the key does not exist
)

// comparison holds if the key's value, or the revision of its last change, is the given one. Only
// one of the two may be set. If neither is, it compares with revision 0.
type comparison struct {
	Key      []byte `json:"key"`
	Target   string `json:"target"`
	Value    []byte `json:"value,omitempty"`
	Modified uint64 `json:"mod_revision,string,omitempty"`
}

// step is one request within a transaction. Exactly one field is set.
type step struct {
	Range  *rangeRequest  `json:"request_range,omitempty"`
	Put    *putRequest    `json:"request_put,omitempty"`
	Delete *deleteRequest `json:"request_delete_range,omitempty"`
	Txn    *txnRequest    `json:"request_txn,omitempty"`
}

// txnRequest executes its steps if all comparisons hold, and otherwise those of Else.
type txnRequest struct {
	Compare []comparison `json:"compare,omitempty"`
	Then    []step       `json:"success"`
	Else    []step       `json:"failure,omitempty"`
}

type txnAnswer struct {
	Header    responseHeader `json:"header"`
	Succeeded bool           `json:"succeeded"`
	Responses []struct {
		Range  rangeAnswer  `json:"response_range"`
		Delete deleteAnswer `json:"response_delete_range"`
		Txn    txnAnswer    `json:"response_txn"`
	} `json:"responses"`
}

// transact executes one transaction in one request. If a comparison does not hold, it returns
// harness.ErrMismatch.
func (c *client) transact(ctx context.Context, t txnRequest) (txnAnswer, error) {
	var got txnAnswer
	err := c.call(ctx, "kv/txn", t, &got)
	switch {
	case err != nil:
		return got, err
	case !got.Succeeded:
		return got, harness.ErrMismatch
	case len(got.Responses) != len(t.Then):
		return got, fmt.Errorf("the node returned %d results for %d operations", len(got.Responses), len(t.Then))
	}
	return got, nil
}

// txn executes a transaction of several operations. In etcd, a transaction cannot write values that
// depend on its own reads. So txn reads all keys at once, computes the new values, and then writes
// them if no key has changed meanwhile.
func (c *client) txn(ctx context.Context, op history.Op) (json.RawMessage, error) {
	parts, err := ops.ParseTxn(op)
	if err != nil {
		return nil, err
	}
	state, seen, err := c.readKeys(ctx, parts)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	writes, err := ops.Apply(parts, state)
	if err != nil {
		return nil, err
	}
	if len(writes) > 0 {
		if err := c.commit(ctx, seen, writes); err != nil {
			return nil, err
		}
	}
	return json.Marshal(parts)
}

// readKeys reads the keys of a transaction at one revision. It returns their values as JSON, and
// the revision at which each was last changed.
func (c *client) readKeys(ctx context.Context, parts []ops.Micro) (state map[string]json.RawMessage, seen map[string]uint64, err error) {
	seen = make(map[string]uint64)
	for _, o := range parts {
		seen[ops.AsKey(o[1])] = 0
	}
	keys := slices.Sorted(maps.Keys(seen))
	var steps []step
	for _, key := range keys {
		steps = append(steps, step{Range: &rangeRequest{Key: []byte(key), Serializable: c.serializable}})
	}
	got, err := c.transact(ctx, txnRequest{Then: steps})
	if err != nil {
		return nil, nil, err
	}
	state = make(map[string]json.RawMessage)
	for i, key := range keys {
		if kvs := got.Responses[i].Range.KVs; len(kvs) > 0 {
			state[key], seen[key] = ops.AsJSON(string(kvs[0].Value)), kvs[0].Modified
		}
	}
	return state, seen, nil
}

// commit writes values if no key has changed since readKeys.
func (c *client) commit(ctx context.Context, seen map[string]uint64, writes map[string]json.RawMessage) error {
	var t txnRequest
	for _, key := range slices.Sorted(maps.Keys(seen)) {
		t.Compare = append(t.Compare, comparison{Key: []byte(key), Target: targetModified, Modified: seen[key]})
	}
	for _, key := range slices.Sorted(maps.Keys(writes)) {
		t.Then = append(t.Then, step{Put: &putRequest{Key: []byte(key), Value: writes[key]}})
	}
	_, err := c.transact(ctx, t)
	return err
}

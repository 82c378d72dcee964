package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"rift/harness/history"
	"rift/harness/internal/ops"
	"rift/internal/history/keyspace"
)

type deleteRequest struct {
	Key      []byte `json:"key"`
	End      []byte `json:"range_end,omitempty"`
	Previous bool   `json:"prev_kv,omitempty"`
}

type deleteAnswer struct {
	Header   responseHeader `json:"header"`
	Previous []keyValue     `json:"prev_kvs"`
}

// item returns a key in the format of the workloads.
func (kv keyValue) item() keyspace.Item {
	return keyspace.Item{Key: string(kv.Key), Value: ops.AsJSON(string(kv.Value)), Revision: kv.Modified, Version: kv.Version}
}

// change puts and deletes keys. It uses a transaction only if it has several steps.
func (c *client) change(ctx context.Context, op history.Op) (json.RawMessage, error) {
	want, err := ops.Argument[keyspace.Change](op)
	if err != nil {
		return nil, err
	}
	var steps []step
	if r := want.Delete; r != nil {
		steps = append(steps, step{Delete: &deleteRequest{Key: []byte(r.From), End: []byte(r.To), Previous: true}})
	}
	for _, key := range slices.Sorted(maps.Keys(want.Put)) {
		steps = append(steps, step{Put: &putRequest{Key: []byte(key), Value: []byte(want.Put[key]), Lease: want.Lease}})
	}
	var got deleteAnswer // the response to a put is just its header
	switch {
	case len(steps) == 0:
		return nil, ops.Unusable(op, "an object with put or delete")
	case len(steps) > 1:
		var all txnAnswer
		if all, err = c.transact(ctx, txnRequest{Then: steps}); err == nil {
			got = deleteAnswer{all.Header, all.Responses[0].Delete.Previous}
		}
	case want.Delete != nil:
		err = c.call(ctx, "kv/deleterange", steps[0].Delete, &got)
	default:
		err = c.call(ctx, "kv/put", steps[0].Put, &got)
	}
	if err != nil {
		return nil, withoutLease(err)
	}
	c.revision = max(c.revision, got.Header.Revision)
	done := keyspace.Changed{Revision: got.Header.Revision}
	for _, kv := range got.Previous {
		done.Deleted = append(done.Deleted, string(kv.Key))
	}
	return json.Marshal(done)
}

// scan reads a range. It reads a past revision from the node's own state.
func (c *client) scan(ctx context.Context, op history.Op) (json.RawMessage, error) {
	want, err := ops.Argument[keyspace.Scan](op)
	if err != nil {
		return nil, err
	}
	ask := rangeRequest{Key: []byte(want.From), End: []byte(want.To), Limit: int64(want.Limit), Revision: keyspace.Revision(want.Back, c.revision)}
	ask.Serializable = c.serializable || ask.Revision > 0
	var got rangeAnswer
	if err := c.call(ctx, "kv/range", ask, &got); err != nil {
		return nil, ops.ChangedNothing(err)
	}
	c.revision = max(c.revision, got.Header.Revision)
	found := keyspace.Scanned{Revision: cmp.Or(ask.Revision, got.Header.Revision), Items: []keyspace.Item{}, More: got.More}
	for _, kv := range got.KVs {
		found.Items = append(found.Items, kv.item())
	}
	return json.Marshal(found)
}

package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"rift/harness/history"
	"rift/harness/internal/ops"
)

// revised is the range of the keys for tests of revisions.
var revised = rangeRequest{Key: []byte(ops.RevisedPrefix), End: afterPrefix([]byte(ops.RevisedPrefix))}

// change returns a key in the format of the workloads.
func (kv keyValue) change() ops.Change {
	return ops.Change{
		Key: strings.TrimPrefix(string(kv.Key), ops.RevisedPrefix), Value: ops.AsJSON(string(kv.Value)),
		Revision: kv.Modified, Version: kv.Version,
	}
}

// revise writes a value to some keys in one transaction, and returns its revision.
func (c *client) revise(ctx context.Context, op history.Op) (json.RawMessage, error) {
	keys, value, err := ops.Revise(op)
	if err != nil {
		return nil, err
	}
	var t txnRequest
	for _, key := range keys {
		t.Then = append(t.Then, step{Put: &putRequest{Key: []byte(ops.RevisedPrefix + key), Value: value}})
	}
	got, err := c.transact(ctx, t)
	if err != nil {
		return nil, err
	}
	c.revision = max(c.revision, got.Header.Revision)
	return json.Marshal(got.Header.Revision)
}

// readAt reads all keys. If the operation has a number n, it reads them from the node's own state,
// n revisions before the newest one that this client knows.
func (c *client) readAt(ctx context.Context, op history.Op) (json.RawMessage, error) {
	ask := revised
	ask.Serializable = c.serializable
	if given := string(op.Value); given != "" && given != "null" {
		revision, err := ops.Back(op, c.revision)
		if err != nil {
			return nil, err
		}
		ask.Revision, ask.Serializable = revision, true
	}
	var got rangeAnswer
	if err := c.call(ctx, "kv/range", ask, &got); err != nil {
		return nil, ops.ChangedNothing(err)
	}
	c.revision = max(c.revision, got.Header.Revision)
	state := ops.Changes{To: cmp.Or(ask.Revision, got.Header.Revision), Told: []ops.Change{}}
	for _, kv := range got.KVs {
		state.Told = append(state.Told, kv.change())
	}
	return json.Marshal(state)
}

// compact compacts the history up to the revision that the operation names.
func (c *client) compact(ctx context.Context, op history.Op) (json.RawMessage, error) {
	if c.revision == 0 { // compactions are too rare to waste one
		if _, err := c.readAt(ctx, history.Op{}); err != nil {
			return nil, ops.ChangedNothing(err)
		}
	}
	revision, err := ops.Back(op, c.revision)
	if err != nil {
		return nil, err
	}
	number := strconv.FormatUint(revision, 10)
	err = c.call(ctx, "kv/compaction", map[string]string{"revision": number}, nil)
	if refusedWith(err, "etcdserver: mvcc: required revision has been compacted") {
		err = ops.ChangedNothing(err)
	}
	return json.RawMessage(number), err
}

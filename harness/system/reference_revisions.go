package system

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
)

// watchPatience is how long a watch waits for a change.
const watchPatience = "200ms"

// keyAt is a key in the node's response.
type keyAt struct {
	Key, Value        string
	Revision, Version uint64
}

func tellOf(items []keyAt) []ops.Change {
	told := make([]ops.Change, len(items))
	for i, it := range items {
		told[i] = ops.Change{Key: strings.TrimPrefix(it.Key, ops.RevisedPrefix), Value: ops.AsJSON(it.Value), Revision: it.Revision, Version: it.Version}
	}
	return told
}

// revise writes a value to some keys in one transaction, and returns its revision.
func (c *referenceClient) revise(ctx context.Context, op history.Op) (json.RawMessage, error) {
	keys, value, err := ops.Revise(op)
	if err != nil {
		return nil, err
	}
	var t transaction
	for _, key := range keys {
		t.Then = append(t.Then, set("put", ops.RevisedPrefix+key, string(value)))
	}
	a, err := c.transact(ctx, t)
	if err != nil {
		return nil, err
	}
	c.revision = max(c.revision, a.Results[0].Revision)
	return json.Marshal(a.Results[0].Revision)
}

// readAt reads all keys. If the operation has a number n, it reads them from the node's own state,
// n revisions before the newest one that this client knows.
func (c *referenceClient) readAt(ctx context.Context, op history.Op) (json.RawMessage, error) {
	query := url.Values{"prefix": {ops.RevisedPrefix}}
	if given := string(op.Value); given != "" && given != "null" {
		revision, err := ops.Back(op, c.revision)
		if err != nil {
			return nil, err
		}
		query.Set("revision", strconv.FormatUint(revision, 10))
		query.Set("consistency", "serializable")
	}
	var got struct {
		Items    []keyAt
		Revision uint64
	}
	if err := c.decode(ctx, attempt.Request{Method: http.MethodGet, Path: "/v1/kv", Query: query}, &got, "read-at: "+invalidJSON); err != nil {
		return nil, err
	}
	c.revision = max(c.revision, got.Revision)
	return json.Marshal(ops.Changes{To: got.Revision, Told: tellOf(got.Items)})
}

// compact compacts the history up to the revision that the operation names.
func (c *referenceClient) compact(ctx context.Context, op history.Op) (json.RawMessage, error) {
	if c.revision == 0 { // compactions are too rare to waste one
		if _, err := c.readAt(ctx, history.Op{}); err != nil {
			return nil, ops.ChangedNothing(err)
		}
	}
	revision, err := ops.Back(op, c.revision)
	if err != nil {
		return nil, err
	}
	_, err = c.do(ctx, attempt.Request{Method: http.MethodPost, Path: "/v1/compact", Query: url.Values{"revision": {strconv.FormatUint(revision, 10)}}})
	return json.RawMessage(strconv.FormatUint(revision, 10)), err
}

// watch returns the changes after the last one that this client has seen. The first time, it begins
// after the newest revision.
func (c *referenceClient) watch(ctx context.Context, _ history.Op) (json.RawMessage, error) {
	if c.heard == 0 {
		var now struct{ Revision uint64 }
		query := url.Values{"prefix": {ops.RevisedPrefix}, "count-only": {"true"}}
		if err := c.decode(ctx, attempt.Request{Method: http.MethodGet, Path: "/v1/kv", Query: query}, &now, "watch: "+invalidJSON); err != nil {
			return nil, err
		}
		c.heard = now.Revision
	}
	from := c.heard + 1
	var got struct {
		Events   []keyAt
		Revision uint64
	}
	query := url.Values{"prefix": {ops.RevisedPrefix}, "revision": {strconv.FormatUint(from, 10)}, "timeout": {watchPatience}}
	err := c.decode(ctx, attempt.Request{Method: http.MethodGet, Path: "/v1/watch", Query: query}, &got, "watch: "+invalidJSON)
	if refusedWith(err, "revision_compacted") {
		c.heard = 0 // the client was too slow, so the next watch starts again
	}
	if err != nil {
		return nil, err
	}
	c.heard = got.Revision
	return json.Marshal(ops.Changes{From: from, To: got.Revision, Told: tellOf(got.Events)})
}

package system

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
	"rift/internal/history/keyspace"
)

// ranged holds the functions that need all keys and leases in one group of nodes.
var ranged = map[string]func(c *referenceClient, ctx context.Context, op history.Op) (json.RawMessage, error){
	"change":       (*referenceClient).change,
	"scan":         (*referenceClient).scan,
	"open-watch":   (*referenceClient).openWatch,
	"read-watches": (*referenceClient).readWatches,
	"grant":        (*referenceClient).grant,
	"renew":        (*referenceClient).renew,
	"revoke":       (*referenceClient).revoke,

	history.RandomRequestFunction: (*referenceClient).randomRequest,
}

// item returns a key in the format of the workloads.
func (k keyAt) item() keyspace.Item {
	return keyspace.Item{Key: k.Key, Value: ops.AsJSON(k.Value), Revision: k.Revision, Version: k.Version}
}

// change puts and deletes keys. It uses a transaction unless it puts a single key.
func (c *referenceClient) change(ctx context.Context, op history.Op) (json.RawMessage, error) {
	want, err := ops.Argument[keyspace.Change](op)
	if err != nil {
		return nil, err
	}
	var t transaction
	if r := want.Delete; r != nil {
		end := new(r.End())
		t.Then = append(t.Then, step{Op: "get", Key: r.From, To: end, KeysOnly: true}, step{Op: "delete", Key: r.From, To: end})
	}
	query := url.Values{}
	if want.Lease != 0 {
		query.Set("lease", leaseID(want.Lease))
	}
	for _, key := range slices.Sorted(maps.Keys(want.Put)) {
		t.Then = append(t.Then, step{Op: "put", Key: key, Value: new(want.Put[key]), Lease: query.Get("lease")})
	}
	body, _ := json.Marshal(t) // cannot fail for strings
	r := attempt.Request{Method: http.MethodPost, Path: "/v1/txn", Body: body}
	if len(t.Then) == 1 {
		r = attempt.Request{Method: http.MethodPut, Path: "/v1/kv/" + url.PathEscape(t.Then[0].Key), Query: query, Body: []byte(*t.Then[0].Value)}
	}
	var got struct {
		Revision uint64
		Results  []struct{ Range struct{ Items []keyAt } }
	}
	if err := c.decode(ctx, r, &got, invalidJSON); err != nil {
		return nil, err
	}
	c.revision = max(c.revision, got.Revision)
	done := keyspace.Changed{Revision: got.Revision}
	if len(got.Results) > 0 {
		for _, it := range got.Results[0].Range.Items {
			done.Deleted = append(done.Deleted, it.Key)
		}
	}
	return json.Marshal(done)
}

// queryOf returns the parameters that select a range.
func queryOf(r keyspace.Range) url.Values { return url.Values{"from": {r.From}, "to": {r.End()}} }

// scan reads a range. It reads a past revision from the node's own state.
func (c *referenceClient) scan(ctx context.Context, op history.Op) (json.RawMessage, error) {
	want, err := ops.Argument[keyspace.Scan](op)
	if err != nil {
		return nil, err
	}
	query := queryOf(want.Range)
	if want.Limit > 0 {
		query.Set("limit", strconv.Itoa(want.Limit))
	}
	if revision := keyspace.Revision(want.Back, c.revision); revision > 0 {
		query.Set("revision", strconv.FormatUint(revision, 10))
		query.Set("consistency", "serializable")
	} else {
		maps.Copy(query, c.consistency())
	}
	var got struct {
		Items    []keyAt
		More     bool
		Revision uint64
	}
	if err := c.decode(ctx, attempt.Request{Method: http.MethodGet, Path: "/v1/kv", Query: query}, &got, invalidJSON); err != nil {
		return nil, ops.ChangedNothing(err)
	}
	c.revision = max(c.revision, got.Revision)
	found := keyspace.Scanned{Revision: got.Revision, Items: []keyspace.Item{}, More: got.More}
	for _, it := range got.Items {
		found.Items = append(found.Items, it.item())
	}
	return json.Marshal(found)
}

// A polledWatch is a watch that the client resumes with each request. So it works in a simulation,
// which has no streams.
type polledWatch struct {
	keyspace.Watch
	next    uint64 // the first revision that it still needs
	started bool   // whether its start has been reported
}

// openWatch chooses a watch's first revision, relative to the node's own state.
func (c *referenceClient) openWatch(ctx context.Context, op history.Op) (json.RawMessage, error) {
	want, err := ops.Argument[keyspace.Watch](op)
	if err != nil {
		return nil, err
	}
	var now struct{ Revision uint64 }
	query := url.Values{"prefix": {want.From}, "count-only": {"true"}, "consistency": {"serializable"}}
	if err := c.decode(ctx, attempt.Request{Method: http.MethodGet, Path: "/v1/kv", Query: query}, &now, invalidJSON); err != nil {
		return nil, ops.ChangedNothing(err)
	}
	w := &polledWatch{Watch: want, next: keyspace.Revision(want.Back, now.Revision)}
	if w.next == 0 {
		w.next = now.Revision + 1
	}
	c.watches = append(slices.DeleteFunc(c.watches, func(old *polledWatch) bool { return old.Watch.Watch == want.Watch }), w)
	return op.Value, nil
}

// readWatches polls each watch once.
func (c *referenceClient) readWatches(ctx context.Context, op history.Op) (json.RawMessage, error) {
	want, err := ops.Argument[keyspace.Read](op)
	messages := []keyspace.Message{}
	for i := 0; err == nil && i < len(c.watches); i++ {
		var more []keyspace.Message
		more, err = c.pollWatch(ctx, c.watches[i], want.Progress)
		messages = append(messages, more...)
	}
	if err != nil && len(messages) == 0 { // the watches resume after any messages, so keep them
		return nil, ops.ChangedNothing(err)
	}
	return json.Marshal(messages)
}

func (c *referenceClient) pollWatch(ctx context.Context, w *polledWatch, progress bool) (messages []keyspace.Message, err error) {
	query := queryOf(w.Range)
	query.Set("revision", strconv.FormatUint(w.next, 10))
	query.Set("previous", strconv.FormatBool(w.Previous))
	query.Set("wait", "false")
	var got struct {
		Events []struct {
			keyAt
			Type     string
			Previous *keyAt
		}
		Revision uint64
	}
	err = c.decode(ctx, attempt.Request{Method: http.MethodGet, Path: "/v1/watch", Query: query}, &got, invalidJSON)
	refused, _ := errors.AsType[*refusal](err)
	compacted := refused != nil && refused.Code == "revision_compacted"
	if err != nil && !compacted {
		return nil, err
	}
	m := keyspace.Message{Watch: w.Watch.Watch}
	if !w.started {
		messages = append(messages, keyspace.Message{Watch: m.Watch, Start: w.next})
	}
	if w.started = !compacted; compacted { // continue with the oldest revision that is left
		m.Compacted, w.next = refused.Revision, max(w.next, refused.Revision)
		return append(messages, m), nil
	}
	for _, e := range got.Events {
		it := e.item()
		if e.Type == "delete" {
			it.Value = nil
		}
		if e.Previous != nil {
			it.Previous = new(e.Previous.item())
		}
		if w.Only == "" || w.Only == e.Type { // the API has no filters
			m.Events = append(m.Events, it)
		}
	}
	if len(m.Events) > 0 {
		messages = append(messages, m)
	}
	if progress && got.Revision > 0 {
		messages = append(messages, keyspace.Message{Watch: m.Watch, Progress: got.Revision})
	}
	w.next = max(w.next, got.Revision+1)
	return messages, nil
}

func leaseID(number int64) string { return fmt.Sprintf("%016x", number) }

func (c *referenceClient) grant(ctx context.Context, op history.Op) (json.RawMessage, error) {
	g, err := ops.Argument[keyspace.Grant](op)
	if err == nil {
		_, err = c.do(ctx, attempt.Request{Method: http.MethodPut, Path: "/v1/leases/" + leaseID(g.Lease), Query: url.Values{"ttl": {g.TTL.String()}}})
	}
	return op.Value, err
}

func (c *referenceClient) renew(ctx context.Context, op history.Op) (json.RawMessage, error) {
	lease, err := ops.Argument[int64](op)
	if err == nil {
		_, err = c.do(ctx, attempt.Request{Method: http.MethodPost, Path: "/v1/leases/" + leaseID(lease) + "/keepalive"})
	}
	return op.Value, err
}

func (c *referenceClient) revoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	lease, err := ops.Argument[int64](op)
	if err == nil {
		_, err = c.do(ctx, attempt.Request{Method: http.MethodDelete, Path: "/v1/leases/" + leaseID(lease)})
	}
	return op.Value, err
}

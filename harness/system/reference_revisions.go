package system

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"rift/harness"
	"rift/harness/history"
)

// revisedPrefix is the prefix of the keys for tests of revisions.
const revisedPrefix = "revised/"

// watchPatience is how long a watch waits for a change.
const watchPatience = "200ms"

// toldItem is a change of a key, in the format of the workloads.
type toldItem struct {
	Key      string          `json:"key"`
	Value    json.RawMessage `json:"value"`
	Revision uint64          `json:"revision"`
	Version  uint64          `json:"version"`
}

// toldRange has the changes from one revision to another, or all keys at one revision.
type toldRange struct {
	From uint64     `json:"from,omitempty"`
	To   uint64     `json:"to"`
	Told []toldItem `json:"told"`
}

// keyAt is a key in the node's answer.
type keyAt struct {
	Key, Value        string
	Revision, Version uint64
}

func tellOf(items []keyAt) []toldItem {
	told := make([]toldItem, len(items))
	for i, it := range items {
		told[i] = toldItem{strings.TrimPrefix(it.Key, revisedPrefix), asJSON(it.Value), it.Revision, it.Version}
	}
	return told
}

// revise writes a value to some keys in one transaction, and returns its revision.
func (c *referenceClient) revise(ctx context.Context, op history.Op) (json.RawMessage, error) {
	var asked struct {
		Keys  []string
		Value json.RawMessage
	}
	if err := json.Unmarshal(op.Value, &asked); err != nil {
		return nil, unusable(op, "keys and a value")
	}
	var t transaction
	for _, key := range asked.Keys {
		t.Then = append(t.Then, set("put", revisedPrefix+key, string(asked.Value)))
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
	query := url.Values{"prefix": {revisedPrefix}}
	if given := string(op.Value); given != "" && given != "null" {
		revision, err := c.back(op)
		if err != nil {
			return nil, err
		}
		query.Set("revision", strconv.FormatUint(revision, 10))
		query.Set("consistency", "serializable")
	}
	body, err := c.do(ctx, request{method: http.MethodGet, path: "/v1/kv", query: query})
	if err != nil {
		return nil, err
	}
	var got struct {
		Items    []keyAt
		Revision uint64
	}
	if err := json.Unmarshal(body, &got); err != nil {
		return nil, fmt.Errorf("read-at: the node's answer is not valid JSON: %w", err)
	}
	c.revision = max(c.revision, got.Revision)
	return json.Marshal(toldRange{To: got.Revision, Told: tellOf(got.Items)})
}

// back returns the revision that the operation names: n before the newest one that this client
// knows, but at least 1.
func (c *referenceClient) back(op history.Op) (uint64, error) {
	n, err := strconv.ParseUint(string(op.Value), 10, 64)
	switch {
	case err != nil:
		return 0, unusable(op, "a number of revisions")
	case c.revision == 0:
		return 0, fmt.Errorf("%s: this client knows no revision yet (%w)", op.F, harness.ErrDidNotHappen)
	}
	return c.revision - min(n, c.revision-1), nil
}

// compact asks the cluster to remove revisions that are older than the operation says.
func (c *referenceClient) compact(ctx context.Context, op history.Op) (json.RawMessage, error) {
	revision, err := c.back(op)
	if err != nil {
		return nil, err
	}
	_, err = c.do(ctx, request{method: http.MethodPost, path: "/v1/compact", query: url.Values{"revision": {strconv.FormatUint(revision, 10)}}})
	return json.RawMessage(strconv.FormatUint(revision, 10)), err
}

// watch returns the changes after the last one that this client has seen. The first time, it begins
// after the newest revision.
func (c *referenceClient) watch(ctx context.Context, _ history.Op) (json.RawMessage, error) {
	if c.heard == 0 {
		body, err := c.do(ctx, request{method: http.MethodGet, path: "/v1/kv", query: url.Values{"prefix": {revisedPrefix}, "count-only": {"true"}}})
		if err != nil {
			return nil, err
		}
		var now struct{ Revision uint64 }
		if err := json.Unmarshal(body, &now); err != nil {
			return nil, fmt.Errorf("watch: the node's answer is not valid JSON: %w", err)
		}
		c.heard = now.Revision
	}
	from := c.heard + 1
	body, err := c.do(ctx, request{method: http.MethodGet, path: "/v1/watch", query: url.Values{
		"prefix": {revisedPrefix}, "revision": {strconv.FormatUint(from, 10)}, "timeout": {watchPatience},
	}})
	var refused *refusal
	if errors.As(err, &refused) && refused.Code == "revision_compacted" {
		c.heard = 0 // the client was too slow, so the next watch starts again
	}
	if err != nil {
		return nil, err
	}
	var got struct {
		Events   []keyAt
		Revision uint64
	}
	if err := json.Unmarshal(body, &got); err != nil {
		return nil, fmt.Errorf("watch: the node's answer is not valid JSON: %w", err)
	}
	c.heard = got.Revision
	return json.Marshal(toldRange{From: from, To: got.Revision, Told: tellOf(got.Events)})
}

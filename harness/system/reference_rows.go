package system

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"

	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
)

// rowPrefix returns what the keys of a transaction's group begin with.
func rowPrefix(op history.Op) string { return op.Key + "." }

// predicateTxn executes reads, writes and selects. The node has no index of values, so a select
// reads the range of the group's keys, and the client picks the rows that match.
func (c *referenceClient) predicateTxn(ctx context.Context, op history.Op) (json.RawMessage, error) {
	parts, err := ops.ParsePredicateTxn(op)
	if err != nil {
		return nil, err
	}
	steps, _, writes := stepsOf(op, parts)
	results, err := c.commit(ctx, nil, steps)
	switch {
	case err != nil && !writes:
		return nil, ops.ChangedNothing(err)
	case err != nil:
		return nil, err
	}
	return withResults(parts, results)
}

// replicaTxn reads keys of one group from the node's own state, in one request.
func (c *referenceClient) replicaTxn(ctx context.Context, op history.Op) (json.RawMessage, error) {
	parts, err := ops.ParseReplicaTxn(op)
	if err != nil {
		return nil, err
	}
	query := url.Values{"prefix": {rowPrefix(op)}, "consistency": {"stale"}}
	body, err := c.do(ctx, attempt.Request{Method: http.MethodGet, Path: "/v1/kv", Query: query})
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	var got struct{ Items []keyAt }
	if err := json.Unmarshal(body, &got); err != nil {
		return nil, fmt.Errorf("%s: invalid JSON in the response: %w", op.F, err)
	}
	state := make(map[string]json.RawMessage)
	for _, it := range got.Items {
		state[it.Key] = ops.AsJSON(it.Value)
	}
	if _, err := ops.Apply(parts, state); err != nil {
		return nil, err
	}
	return json.Marshal(parts)
}

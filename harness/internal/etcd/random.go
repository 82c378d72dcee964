package etcd

import (
	"context"
	"encoding/json"

	"rift/harness/history"
	"rift/harness/internal/etcd/model"
	"rift/harness/internal/ops"
)

// randomRequest makes one request of the client's model. The index of its first operation makes the
// model's keys and leases unique.
func (c *client) randomRequest(ctx context.Context, op history.Op) (json.RawMessage, error) {
	seed, err := ops.Argument[uint64](op)
	if err != nil {
		return nil, err
	}
	if c.model == nil {
		c.model = model.New(op.Index, func(ctx context.Context, path string, in json.RawMessage) (out json.RawMessage, err error) {
			err = c.call(ctx, path, in, &out)
			return out, err
		})
	}
	result, err := c.model.Step(ctx, seed)
	if err != nil {
		return nil, err
	}
	if result.Wrong != nil { // or all later responses would be wrong too
		c.model = nil
	}
	return json.Marshal(result)
}

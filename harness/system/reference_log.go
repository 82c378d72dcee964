package system

import (
	"context"
	"encoding/json"
	"fmt"

	"rift/harness/history"
	"rift/harness/internal/ops"
)

// send appends a record to a log, and returns its offset. A log is stored as a JSON array.
func (c *referenceClient) send(ctx context.Context, op history.Op) (json.RawMessage, error) {
	results, err := c.commit(ctx, nil, []step{set("append", ops.LogPrefix+op.Key, string(op.Value))})
	if err != nil {
		return nil, err
	}
	records, err := recordsOf(results[0].json())
	if err != nil {
		return nil, err
	}
	return json.Marshal(len(records) - 1)
}

// poll returns the first records from an offset on. It reads with the test's consistency.
func (c *referenceClient) poll(ctx context.Context, op history.Op) (json.RawMessage, error) {
	from, err := ops.Offset(op)
	if err != nil {
		return nil, err
	}
	log, err := c.read(ctx, ops.LogPrefix+op.Key)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	records, err := recordsOf(log)
	if err != nil {
		return nil, err
	}
	records = records[min(from, uint64(len(records))):]
	return json.Marshal(records[:min(len(records), ops.MaxPoll)])
}

// readLog returns all records of a log.
func (c *referenceClient) readLog(ctx context.Context, op history.Op) (json.RawMessage, error) {
	now, _, err := c.readKeys(ctx, ops.LogPrefix+op.Key)
	if err != nil {
		return nil, err
	}
	records, err := recordsOf(now[0].json())
	if err != nil {
		return nil, err
	}
	return json.Marshal(records)
}

// recordsOf returns the records of a stored log, which is null if it does not exist.
func recordsOf(log json.RawMessage) ([]ops.Record, error) {
	var values []json.RawMessage
	if err := json.Unmarshal(log, &values); err != nil {
		return nil, fmt.Errorf("the stored value %.60q is not a log", log)
	}
	records := make([]ops.Record, len(values))
	for i, value := range values {
		records[i] = ops.NewRecord(uint64(i), value)
	}
	return records, nil
}

// commitOffset stores a log's committed offset.
func (c *referenceClient) commitOffset(ctx context.Context, op history.Op) (json.RawMessage, error) {
	if _, err := ops.Offset(op); err != nil {
		return nil, err
	}
	_, err := c.commit(ctx, nil, []step{set("put", ops.CommitPrefix+op.Key, string(op.Value))})
	return op.Value, err
}

// committedOffset returns a log's committed offset, or null if there is none.
func (c *referenceClient) committedOffset(ctx context.Context, op history.Op) (json.RawMessage, error) {
	now, _, err := c.readKeys(ctx, ops.CommitPrefix+op.Key)
	if err != nil {
		return nil, err
	}
	return now[0].json(), nil
}

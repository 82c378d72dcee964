package redis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"rift/harness/history"
	"rift/harness/internal/ops"
)

// A log is a stream in which the record at offset n has the ID 0-n. That takes Redis 7. The
// committed offset is the position of a consumer group.
const (
	idPrefix = "0-"
	group    = "rift"
)

// send appends a record, and returns its offset.
func (c *client) send(ctx context.Context, op history.Op) (json.RawMessage, error) {
	id, err := c.do(ctx, "XADD", ops.LogPrefix+op.Key, idPrefix+"*", "value", string(op.Value))
	if err != nil {
		return nil, err
	}
	offset, err := offsetOf(id)
	return strconv.AppendUint(nil, offset, 10), err
}

// poll returns the first records from an offset on.
func (c *client) poll(ctx context.Context, op history.Op) (json.RawMessage, error) {
	if _, err := ops.Offset(op); err != nil {
		return nil, err
	}
	got, err := c.read(ctx, "XRANGE", ops.LogPrefix+op.Key, idPrefix+string(op.Value), "+", "COUNT", strconv.Itoa(ops.MaxPoll))
	return recordsOf(got, ops.ChangedNothing(err))
}

// readLog returns all records, from the primary.
func (c *client) readLog(ctx context.Context, op history.Op) (json.RawMessage, error) {
	got, err := c.do(ctx, "XRANGE", ops.LogPrefix+op.Key, "-", "+")
	return recordsOf(got, ops.ChangedNothing(err))
}

// commit creates the consumer group at an offset, or moves it there.
func (c *client) commit(ctx context.Context, op history.Op) (json.RawMessage, error) {
	if _, err := ops.Offset(op); err != nil {
		return nil, err
	}
	key, id := ops.LogPrefix+op.Key, idPrefix+string(op.Value)
	_, err := c.call(ctx, key, "XGROUP", "CREATE", key, group, id, "MKSTREAM")
	if refusal, _ := errors.AsType[serverError](err); refusal.code() == "BUSYGROUP" {
		_, err = c.call(ctx, key, "XGROUP", "SETID", key, group, id)
	}
	return op.Value, err
}

// committed returns the consumer group's offset, or null if there is no group.
func (c *client) committed(ctx context.Context, op history.Op) (json.RawMessage, error) {
	key := ops.LogPrefix + op.Key
	got, err := c.call(ctx, key, "XINFO", "GROUPS", key)
	groups, isList := got.([]any)
	switch {
	case errors.Is(err, serverError("ERR no such key")), err == nil && isList && len(groups) == 0:
		return json.RawMessage("null"), nil
	case err != nil:
		return nil, ops.ChangedNothing(err)
	case isList:
		fields, _ := groups[0].([]any)
		if i := slices.Index(fields, any("last-delivered-id")); i >= 0 && i+1 < len(fields) {
			offset, err := offsetOf(fields[i+1])
			return strconv.AppendUint(nil, offset, 10), err
		}
	}
	return nil, fmt.Errorf("the server returned %.60q, which is not a list of consumer groups", fmt.Sprint(got))
}

// offsetOf returns the offset in a record's ID.
func offsetOf(id any) (uint64, error) {
	text, _ := id.(string)
	digits, ours := strings.CutPrefix(text, idPrefix)
	offset, err := strconv.ParseUint(digits, 10, 63)
	if !ours || err != nil {
		return 0, fmt.Errorf("the server returned %.60q, which is not an ID such as 0-1", fmt.Sprint(id))
	}
	return offset, nil
}

// recordsOf returns a response that must be a list of stream entries: [ID, [field, value]].
func recordsOf(answer any, err error) (json.RawMessage, error) {
	if err != nil {
		return nil, err
	}
	malformed := func() error {
		return fmt.Errorf("the server returned %.60q, which is not a list of stream entries", fmt.Sprint(answer))
	}
	entries, ok := answer.([]any)
	if !ok {
		return nil, malformed()
	}
	records := make([]ops.Record, len(entries))
	for i, e := range entries {
		entry, _ := e.([]any)
		if len(entry) != 2 {
			return nil, malformed()
		}
		fields, _ := entry[1].([]any)
		if len(fields) != 2 {
			return nil, malformed()
		}
		offset, err := offsetOf(entry[0])
		if err != nil {
			return nil, err
		}
		value, err := valueOf(fields[1], nil)
		if err != nil {
			return nil, err
		}
		records[i] = ops.NewRecord(offset, value)
	}
	return json.Marshal(records)
}

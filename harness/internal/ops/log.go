package ops

import (
	"encoding/json"
	"strconv"

	"rift/harness/history"
)

// Prefixes of the keys of logs, and of their committed offsets.
const (
	LogPrefix    = "log/"
	CommitPrefix = LogPrefix + "committed/"
)

// MaxPoll is the most records that a "poll" of a built-in client returns.
const MaxPoll = 16

// Record is a record of a log, as "poll" and "read-log" return it: [offset, value].
type Record [2]json.RawMessage

// NewRecord returns the record with a value at an offset.
func NewRecord(offset uint64, value json.RawMessage) Record {
	return Record{strconv.AppendUint(nil, offset, 10), value}
}

// Offset returns the argument of a "poll" or a "commit".
func Offset(op history.Op) (uint64, error) {
	offset, err := strconv.ParseUint(string(op.Value), 10, 63)
	if err != nil {
		return 0, Unusable(op, "an offset, 0 or more")
	}
	return offset, nil
}

package ops

import (
	"encoding/json"
	"fmt"

	"rift/harness/history"
)

// Micro is one operation of a transaction: ["r", key, null], ["w", key, value] or
// ["append", key, value]. In the result, a read has the value instead of null.
type Micro [3]json.RawMessage

// The functions of micro-operations, as JSON.
const (
	MicroRead   = `"r"`
	MicroWrite  = `"w"`
	MicroAppend = `"append"`
)

// ParseTxn returns the parts of a "txn" operation.
func ParseTxn(op history.Op) ([]Micro, error) {
	var ops []Micro
	if err := json.Unmarshal(op.Value, &ops); err != nil || len(ops) == 0 {
		return nil, Unusable(op, "an array of [function, key, value]")
	}
	for _, o := range ops {
		switch string(o[0]) {
		case MicroRead, MicroWrite, MicroAppend:
		default:
			return nil, Unusable(op, `"r", "w" or "append" as the function`)
		}
	}
	return ops, nil
}

// AsKey returns the store's key for a micro-operation's key, which is a JSON string or number.
func AsKey(key json.RawMessage) string {
	var s string
	if json.Unmarshal(key, &s) == nil {
		return s
	}
	return string(key)
}

// Apply executes micro-operations on a state. It fills in the results of reads, and returns
// the last value of each key that was written.
func Apply(ops []Micro, state map[string]json.RawMessage) (writes map[string]json.RawMessage, err error) {
	writes = make(map[string]json.RawMessage)
	for i, o := range ops {
		key := AsKey(o[1])
		value, found := state[key]
		switch string(o[0]) {
		case MicroRead:
			if !found {
				value = json.RawMessage("null")
			}
			ops[i][2] = value
			continue
		case MicroWrite:
			value = o[2]
		case MicroAppend:
			var list []json.RawMessage
			if found {
				if err := json.Unmarshal(value, &list); err != nil {
					return nil, fmt.Errorf("append: the stored value %.60q is not a list (%w)", value, ErrDidNotHappen)
				}
			}
			if value, err = json.Marshal(append(list, o[2])); err != nil {
				return nil, fmt.Errorf("append: %w (%w)", err, ErrDidNotHappen)
			}
		}
		state[key], writes[key] = value, value
	}
	return writes, nil
}

// HasLists reports whether the keys of a test's transactions are lists, and not registers.
func HasLists(t history.Test) bool {
	// A test that was built by hand may have only the name of its workload.
	return t.Feature == history.Lists || t.Workload == "list-append" || t.Workload == "replica-reads"
}

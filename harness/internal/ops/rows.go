package ops

import (
	"encoding/json"
	"slices"
	"strconv"

	"rift/harness/history"
)

// MicroSelect is the function of a predicate read: ["select", [from, to], null]. In the result, it
// has the rows whose values lie in that range, inclusive.
const MicroSelect = `"select"`

// ParsePredicateTxn returns the parts of a "predicate-txn": reads, writes of integers, and selects.
func ParsePredicateTxn(op history.Op) ([]Micro, error) {
	var ops []Micro
	invalid := func(o Micro) bool {
		switch string(o[0]) {
		case MicroWrite:
			_, err := strconv.ParseInt(string(o[2]), 10, 64)
			return err != nil
		case MicroSelect:
			var bounds []int64
			return json.Unmarshal(o[1], &bounds) != nil || len(bounds) != 2
		}
		return string(o[0]) != MicroRead
	}
	if json.Unmarshal(op.Value, &ops) != nil || len(ops) == 0 || slices.ContainsFunc(ops, invalid) {
		return nil, Unusable(op, `an array of ["r", key, null], ["w", key, integer] and ["select", [from, to], null]`)
	}
	return ops, nil
}

// ParseReplicaTxn returns the parts of a "replica-txn", which only reads.
func ParseReplicaTxn(op history.Op) ([]Micro, error) {
	ops, err := ParseTxn(op)
	if err != nil || slices.ContainsFunc(ops, func(o Micro) bool { return string(o[0]) != MicroRead }) {
		return nil, Unusable(op, `an array of ["r", key, null]`)
	}
	return ops, nil
}

// Range returns the bounds of a select that ParsePredicateTxn has returned.
func (m Micro) Range() (from, to int64) {
	var bounds [2]int64
	_ = json.Unmarshal(m[1], &bounds) // it was checked
	return bounds[0], bounds[1]
}

// Row is a key with its stored value.
type Row struct{ Key, Value string }

// Rows returns the result of a select: [[key, value], ...].
func Rows(rows []Row) json.RawMessage {
	pairs := make([][2]any, len(rows))
	for i, r := range rows {
		pairs[i] = [2]any{r.Key, AsJSON(r.Value)}
	}
	result, _ := json.Marshal(pairs) // of strings and JSON
	return result
}

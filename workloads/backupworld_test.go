package workloads

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"rift/harness/history"
)

// backUp copies the keys, one after the other.
func (w *world) backUp(o history.Op) {
	copied := make(map[string]json.RawMessage)
	for _, key := range slices.Sorted(maps.Keys(w.now)) {
		copied[key] = last(w.get(o, key))
	}
	n, _ := strconv.Atoi(string(o.Value))
	w.backups = append(w.backups, make([]map[string]json.RawMessage, max(0, n+1-len(w.backups)))...)
	w.backups[n] = copied
}

// restoreAll restores every backup, as the harness does with some.
func (w *world) restoreAll() {
	for n, copied := range w.backups {
		if copied != nil {
			state, _ := json.Marshal(copied)
			w.record(history.Op{Process: w.next, Type: history.Invoke, F: history.RestoreFunction, Value: json.RawMessage(strconv.Itoa(n))})
			w.record(history.Op{Process: w.next, Type: history.OK, F: history.RestoreFunction, Value: state})
		}
	}
}

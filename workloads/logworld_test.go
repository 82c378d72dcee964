package workloads

import (
	"encoding/json"
	"fmt"
	"slices"

	"rift/harness/history"
)

// records serves the functions of the workload kafka. A record's offset is twice its position.
func (w *world) records(o history.Op) json.RawMessage {
	records, commit := w.now[o.Key], "commit "+o.Key
	switch o.F {
	case "send":
		offset := 2 * len(records)
		records = append(slices.Clone(records), string(o.Value))
		if w.has("twice", 0.05) {
			records = append(records, string(o.Value))
		}
		w.put(o.Key, records...)
		return integer(offset)
	case "commit":
		if !w.has("forgetful", 0.2) {
			w.now[commit] = []string{string(o.Value)}
		}
		return o.Value
	case "committed":
		return last(w.now[commit])
	}
	var pairs []string
	for i, value := range records {
		if 2*i >= whole([]string{string(o.Value)}) && !w.has("gap", 0.02) {
			pairs = append(pairs, fmt.Sprintf("[%d,%s]", 2*i, value))
		}
	}
	if w.has("unordered", 0.1) {
		slices.Reverse(pairs)
	}
	return array(pairs)
}

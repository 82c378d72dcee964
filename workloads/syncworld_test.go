package workloads

import (
	"encoding/json"
	"strings"

	"rift/checker"
	"rift/harness/history"
)

// synced is a repository and a store that are the same at every instant.
func (w *world) synced(o history.Op) (value json.RawMessage, err string) {
	switch o.F {
	case "forbidden-write":
		return json.RawMessage(`"denied"`), ""
	case "read-both":
		sides := checker.SyncSides{Git: map[string]string{}, Store: map[string]string{}}
		for key, values := range w.now {
			if values[0] == "null" {
				continue
			}
			if sides.Store[key] = values[0]; !strings.HasSuffix(key, ".token") {
				sides.Git[key] = values[0]
			}
		}
		value, _ = json.Marshal(sides)
		return value, ""
	}
	value = last(w.now[o.Key])
	w.put(o.Key, string(o.Value))
	return value, ""
}

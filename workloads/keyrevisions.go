package workloads

import (
	"encoding/json"
	"fmt"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// keyRevisions combines revisions and watch for keys in different shards. Each change affects one
// key, and revisions need to follow real time only per key.
var keyRevisions = Workload{
	Name:        "key-revisions",
	Doc:         "writes single keys across shards while other clients watch and read all keys; no change is missed",
	Needs:       []string{"revise", "watch", "read-at"},
	OtherWrites: []string{"revise"},
	Feature:     history.Revisions,
	Tests:       []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		return gen.Func(func(i int) gen.Op {
			draw := gen.Draw(p.Seed, i)
			switch what := gen.Below(draw, 10); {
			case what < 5:
				key := reviseKeys[gen.Below(gen.Draw(int64(draw), 0), len(reviseKeys))]
				return gen.Op{F: "revise", Key: key, Value: json.RawMessage(fmt.Sprintf(`{"keys":[%q],"value":%d}`, key, i))}
			case what < 6:
				return gen.Op{F: "read-at"}
			}
			return gen.Op{F: "watch"}
		})
	},
	Final:    onEachNode(gen.Op{F: "read-at"}),
	Checkers: only("revisions", checker.Revisions{Watched: true, PerKey: true}),
}

package workloads

import (
	"encoding/json"
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// reviseKeys are the keys to change. There are few, so that each is overwritten constantly.
var reviseKeys = []string{"a", "b", "c", "d", "e"}

// revisions changes one or more keys at a time, and reads them at current and past revisions while
// the history is compacted.
var revisions = Workload{
	Name:  "revisions",
	Doc:   "writes one or more keys at a time and reads all keys at current and past revisions; every snapshot is exact",
	Needs: []string{"revise", "read-at"}, Optional: []string{"compact"},
	OtherWrites: []string{"revise", "compact"},
	Feature:     history.Revisions,
	Tests:       []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		noCompact := slices.Contains(p.Without, "compact")
		return gen.Func(func(i int) gen.Op {
			draw := gen.Draw(p.Seed, i)
			switch what := gen.Below(draw, 100); {
			case what < 40:
				return revise(draw>>8, i)
			case what < 42 && !noCompact:
				return gen.Op{F: "compact", Value: number(10 + gen.Below(draw>>8, 30))}
			case what < 60:
				return gen.Op{F: "read-at"}
			default: // mostly at the latest revision that the client has seen
				return gen.Op{F: "read-at", Value: number(max(0, gen.Below(draw>>8, 60)-40))}
			}
		})
	},
	Final:    onEachNode(gen.Op{F: "read-at"}),
	Checkers: only("revisions", checker.Revisions{}),
}

// watch changes keys while other clients watch them. Each client resumes where it left off, on
// whichever node it is then connected to.
var watch = Workload{
	Name:        "watch",
	Doc:         "writes one or more keys at a time while other clients watch; every change is delivered once and in order",
	Needs:       []string{"revise", "watch"},
	OtherWrites: []string{"revise"},
	Feature:     history.Watches,
	Tests:       []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		return gen.Func(func(i int) gen.Op {
			if draw := gen.Draw(p.Seed, i); draw%2 == 0 {
				return revise(draw>>8, i)
			}
			return gen.Op{F: "watch"}
		})
	},
	Final:    onEachNode(gen.Op{F: "watch"}, gen.Op{F: "watch"}),
	Checkers: only("revisions", checker.Revisions{Watched: true}),
}

// revise writes the value i to one key or, half of the time, to that key and all later ones.
func revise(draw uint64, i int) gen.Op {
	first := gen.Below(draw>>1, len(reviseKeys))
	keys := reviseKeys[first : first+1]
	if draw%2 == 0 {
		keys = reviseKeys[first:]
	}
	value, _ := json.Marshal(keys) // of strings, which never fails
	return gen.Op{F: "revise", Value: json.RawMessage(fmt.Sprintf(`{"keys":%s,"value":%d}`, value, i))}
}

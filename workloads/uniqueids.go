package workloads

import (
	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// uniqueIDs generates IDs, which must all differ.
var uniqueIDs = Workload{
	Name:        "unique-ids",
	Doc:         "generates IDs; no two are the same",
	Needs:       []string{"generate"},
	OtherWrites: []string{"generate"},
	Feature:     "unique IDs",
	Tests:       []history.Guarantee{history.OtherResults},
	Main:        func(Params) gen.Generator { return gen.Func(func(int) gen.Op { return gen.Op{F: "generate"} }) },
	Checkers:    only("unique-ids", checker.UniqueIDs{}),
}

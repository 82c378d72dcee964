package workloads

import (
	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// setFull adds elements and reads them throughout, which shows how long each took to become stable.
var setFull = Workload{
	Name:    "set-full",
	Doc:     "adds elements to sets and reads them throughout; every read includes all acknowledged elements",
	Needs:   []string{"add", "list"},
	Writes:  []string{"add"},
	Feature: history.Sets,
	Tests:   []history.Guarantee{history.WritesSurvive, history.ReadsCurrent},
	Main:    func(p Params) gen.Generator { return growingSets(p, "s") },
	Final: func(_ Params, keys []string, _ int) gen.Generator {
		return gen.EachNode(eachKey(keys, func(key string) gen.Op { return gen.Op{F: "list", Key: key} }))
	},
	Checkers: only("set-full", checker.SetFull{}),
}

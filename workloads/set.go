package workloads

import (
	"encoding/json"
	"strconv"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// set adds unique elements, and reads the whole set on every node at the end. Every node must have
// all acknowledged elements, and none that was never added.
var set = Workload{
	Name:    "set",
	Doc:     "adds unique elements and reads the set on every node at the end; no element is lost",
	Needs:   []string{"add", "list"},
	Writes:  []string{"add"},
	Feature: history.Sets,
	Tests:   []history.Guarantee{history.WritesSurvive},
	Main: func(Params) gen.Generator {
		return gen.Func(func(i int) gen.Op {
			return gen.Op{F: "add", Value: json.RawMessage(strconv.Itoa(i))}
		})
	},
	Final: func(_ Params, _ []string, _ int) gen.Generator {
		return gen.EachNode(gen.UntilOK(finalAttempts, gen.Op{F: "list"}))
	},
	Checkers: func() []checker.Named {
		return []checker.Named{{Name: "set", Checker: checker.Set{}}}
	},
}

// finalAttempts limits the attempts of a final read. The cluster has just recovered, and may hold
// another election.
const finalAttempts = 10

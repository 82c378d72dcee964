package workloads

import (
	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// randomRequests combines all features of an API at random. Scenarios cover only the combinations
// that somebody thought of.
var randomRequests = Workload{
	Name:    "random-requests",
	Doc:     "sends random transactions, reads of past revisions, lease requests and requests that must fail, on private keys; every response matches a model",
	Needs:   []string{history.RandomRequestFunction},
	Feature: history.RandomRequests,
	Tests:   []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		return gen.Func(func(i int) gen.Op {
			return gen.Op{F: history.RandomRequestFunction, Value: number(gen.Below(gen.Draw(p.Seed, i), 1<<30))}
		})
	},
	Checkers: only("scenarios", checker.Scenarios{}),
}

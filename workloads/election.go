package workloads

import (
	"fmt"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

const (
	opsPerElection     = 20 // per worker: soon move on from an election whose leader is gone
	workersPerElection = 5
)

// election has workers campaign, resign, and read the leader in between.
var election = Workload{
	Name:        "election",
	Doc:         "campaigns, resigns and reads the leader; one leader at a time, seen by every client",
	Needs:       []string{"campaign", "resign", "leader"},
	OtherWrites: []string{"campaign", "resign"},
	Feature:     "elections",
	Tests:       []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		round := []string{"campaign", "leader", "resign", "leader"}
		return gen.PerKey(max(1, p.Concurrency/workersPerElection), func(i int) gen.Generator {
			key := fmt.Sprintf("e%d", i)
			return gen.EachWorker(p.Concurrency, gen.Limit(opsPerElection, gen.Func(func(j int) gen.Op {
				return gen.Op{F: round[j%len(round)], Key: key}
			})))
		})
	},
	Checkers: only("election", checker.Election{}),
}

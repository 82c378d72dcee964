package workloads

import (
	"fmt"

	"rift/checker"
	"rift/harness/gen"
)

const (
	opsPerLock     = 20 // per worker: soon move on from a lock whose holder is gone
	workersPerLock = 5
)

// lock acquires and releases locks. Each must have one holder at a time, and increasing fencing
// tokens.
var lock = Workload{
	Name:  "lock",
	Doc:   "acquires and releases locks; one holder at a time, with increasing fencing tokens",
	Needs: []string{"acquire", "release"},
	Main: func(p Params) gen.Generator {
		return gen.PerKey(max(1, p.Concurrency/workersPerLock), func(i int) gen.Generator {
			key := fmt.Sprintf("m%d", i)
			return gen.EachWorker(p.Concurrency, gen.Limit(opsPerLock, gen.Func(func(j int) gen.Op {
				return gen.Op{F: [...]string{"acquire", "release"}[j%2], Key: key}
			})))
		})
	},
	Checkers: only("mutual-exclusion", checker.MutualExclusion{Fenced: true}),
}

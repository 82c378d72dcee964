package workloads

import (
	"fmt"
	"time"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// maxStaleness is the staleness bound: long compared with replication, short compared with faults.
const maxStaleness = time.Second

// staleKeys is the number of registers. They stay the same throughout, since a read can only be as
// stale as its key is old.
const staleKeys = 10

// staleBound reads and writes several registers, and checks that no read is more than a second
// stale. Use the system's options to request bounded-staleness reads from a store that has them.
var staleBound = Workload{
	Name:    "stale-bound",
	Doc:     "reads and writes on several registers; no read is more than a second stale",
	Needs:   []string{"read", "write"},
	Feature: history.Registers,
	Main: func(p Params) gen.Generator {
		return gen.Func(func(i int) gen.Op {
			draw := gen.Draw(p.Seed, i)
			op := gen.Op{F: "read", Key: fmt.Sprintf("t%d", gen.Below(draw>>1, staleKeys))}
			if draw&1 == 1 {
				op.F, op.Value = "write", number(i)
			}
			return op
		})
	},
	Final:    readKeys,
	Checkers: only("stale-bound", checker.StaleBound{Bound: maxStaleness}),
}

package workloads

import (
	"fmt"

	"rift/checker"
	"rift/checker/txn"
	"rift/harness/gen"
	"rift/harness/history"
)

// replicaReads is list-append, with read-only transactions that each client sends to its own node,
// which may be a replica that lags.
var replicaReads = Workload{
	Name:    "replica-reads",
	Doc:     "list-append, plus read-only transactions on replicas; they may lag, but see whole transactions and all that those depend on",
	Needs:   []string{"txn", "replica-txn"},
	Feature: history.Lists,
	Tests:   []history.Guarantee{history.Isolation},
	Main: func(p Params) gen.Generator {
		percent := []int{20, 35, 50}[gen.Below(gen.Draw(^p.Seed, 0), 3)]
		return gen.PerKey(1, func(i int) gen.Generator {
			group, seed := fmt.Sprintf("g%d", i), int64(gen.Draw(p.Seed, i))
			return gen.Limit(txnsPerGroup, gen.Func(func(j int) gen.Op {
				draw := gen.Draw(^seed, j)
				if gen.Below(draw, 100) >= percent {
					return randomTxn(group, seed, j, "append")
				}
				if i > 0 && gen.Below(draw>>8, 4) == 0 { // what a replica that lags is still applying
					return readReplica(fmt.Sprintf("g%d", i-1), draw>>16)
				}
				return readReplica(group, draw>>16)
			}))
		})
	},
	Final: readGroups,
	Checkers: func() []checker.Named {
		return []checker.Named{
			{Name: txn.ListAppend.String(), Checker: txn.Checker{Kind: txn.ListAppend}},
			{Name: "replica-reads", Checker: txn.Checker{Kind: txn.ListAppend, Replicas: true}},
		}
	},
}

// readReplica reads two or more of a group's objects on a replica.
func readReplica(group string, draw uint64) gen.Op {
	ops := make([]string, 2+gen.Below(draw, objectsPerGroup-1))
	for k := range ops {
		ops[k] = read(fmt.Sprintf("%s.%d", group, (gen.Below(draw>>16, objectsPerGroup)+k)%objectsPerGroup))
	}
	return named("replica-txn", micro(group, ops...))
}

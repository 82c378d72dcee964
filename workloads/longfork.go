package workloads

import (
	"fmt"

	"rift/checker/txn"
	"rift/harness/gen"
	"rift/harness/history"
)

// longFork writes each of a few registers once, while other clients read all of them. Of any two
// reads, one must include the other. If one read sees only the first write and another only the
// second, they disagree on the order of writes. That is a long fork, which parallel snapshot
// isolation allows and snapshot isolation forbids. checker/txn reports it as G-nonadjacent.
var longFork = Workload{
	Name:    "long-fork",
	Doc:     "single writes, and reads of a small group of registers; snapshot isolation",
	Needs:   []string{"txn"},
	Feature: history.Transactions,
	Main: func(p Params) gen.Generator {
		groups := max(1, p.Concurrency/workersPerFork)
		return gen.PerKey(groups, func(i int) gen.Generator { return fork(fmt.Sprintf("f%d", i)) })
	},
	Checkers: transactions(txn.Checker{Kind: txn.Register, Expect: txn.SnapshotIsolation}),
}

const (
	workersPerFork = 5
	registersFork  = 3
	readsPerWrite  = 4
)

// fork generates one group's operations: a write, a few reads of all registers, the next write, ...
func fork(group string) gen.Generator {
	registers := make([]string, registersFork)
	reads := make([]string, registersFork)
	for k := range registers {
		registers[k] = fmt.Sprintf("%s.%d", group, k)
		reads[k] = read(registers[k])
	}
	return gen.Limit(registersFork*(1+readsPerWrite), gen.Func(func(j int) gen.Op {
		if j%(1+readsPerWrite) > 0 {
			return micro(group, reads...)
		}
		return micro(group, fmt.Sprintf(`["w","%s",1]`, registers[j/(1+readsPerWrite)%registersFork]))
	}))
}

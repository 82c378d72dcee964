package workloads

import (
	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// causal has the same operations as sequential, but a weaker check: a process that sees a write
// sees everything that precedes it, and all replicas order conflicting writes the same way.
var causal = Workload{
	Name:     "causal",
	Doc:      "reads and writes of unique values on several registers; causal consistency with convergence",
	Needs:    []string{"read", "write"},
	Feature:  history.Registers,
	Main:     func(p Params) gen.Generator { return readsAndWrites(p.Seed, "u") },
	Final:    readKeys,
	Checkers: only("causal", checker.Causal{Convergent: true}),
}

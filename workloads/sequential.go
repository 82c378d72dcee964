package workloads

import (
	"fmt"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// The shape of the workloads with plain reads and writes: all clients share a few keys at a time.
const (
	keysAtOnce = 5
	opsPerKeys = 500 // operations before moving on to the next keys
)

// sequential reads and writes several registers. One order of all operations, not necessarily
// real-time order, must explain every read.
var sequential = Workload{
	Name:     "sequential",
	Doc:      "reads and writes of unique values on several registers; sequential consistency",
	Needs:    []string{"read", "write"},
	Feature:  history.Registers,
	Main:     func(p Params) gen.Generator { return readsAndWrites(p.Seed, "q") },
	Final:    readKeys,
	Checkers: only("sequential", checker.Sequential{}),
}

// readsAndWrites generates reads and writes in equal shares, on a few keys at a time.
func readsAndWrites(seed int64, prefix string) gen.Generator {
	return gen.Func(func(i int) gen.Op {
		draw := gen.Draw(seed, i)
		op := gen.Op{F: "read", Key: fmt.Sprintf("%s%d", prefix, i/opsPerKeys*keysAtOnce+gen.Below(draw>>1, keysAtOnce))}
		if draw&1 == 1 {
			op.F, op.Value = "write", number(i)
		}
		return op
	})
}

package workloads

import (
	"fmt"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// The shape of the workloads that read sets throughout: several small sets, one after another.
const (
	workersPerSet = 10
	opsPerSet     = 200
)

// prefix adds elements and reads them on all nodes. However stale a read is, it must return a
// prefix of one order.
var prefix = Workload{
	Name:     "prefix",
	Doc:      "adds elements to sets and reads them on all nodes; consistent prefix",
	Needs:    []string{"add", "list"},
	Feature:  history.Sets,
	Main:     func(p Params) gen.Generator { return growingSets(p, "p") },
	Checkers: only("prefix", checker.Prefix{}),
}

// growingSets generates adds and reads in equal shares.
func growingSets(p Params, prefix string) gen.Generator {
	return gen.PerKey(max(1, p.Concurrency/workersPerSet), func(i int) gen.Generator {
		key, seed := fmt.Sprintf("%s%d", prefix, i), int64(gen.Draw(p.Seed, i))
		return gen.Limit(opsPerSet, gen.Func(func(j int) gen.Op {
			if gen.Draw(seed, j)&1 == 1 {
				return gen.Op{F: "add", Key: key, Value: number(j)}
			}
			return gen.Op{F: "list", Key: key}
		}))
	})
}

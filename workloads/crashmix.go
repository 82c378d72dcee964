package workloads

import (
	"fmt"
	"math/rand/v2"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/history/padding"
)

// The option of the values workload that selects its operations, and the values for crash tests.
const (
	MixOption = "value-mix"
	CrashMix  = "crash"
	BulkMix   = "bulk"
)

var valueMix = history.Option{
	Name: MixOption, Usual: "random", Allowed: []string{"random", CrashMix, BulkMix},
	Doc: "crash changes each key at most twice, with values that span several sectors; bulk does so with values of 32 to 64 kB",
}

// crashMix generates changes of which any lost, torn or undone one shows. In each round of
// operations, most write a new key. One reads the key of an earlier round, and the next round then
// overwrites or deletes that key, for the only time.
func crashMix(p Params) gen.Generator {
	const round = 8
	key := func(i int) string { return fmt.Sprintf("vc%d", i) }
	// The rounds take turns between keys that are new and keys that have reached older files.
	old := func(n int) string {
		if n%2 == 0 {
			return key(max(0, n-2)*round + 2)
		}
		return key(n/2*round + 3)
	}
	return gen.Func(func(i int) gen.Op {
		r, n := randomAt(p.Seed, i), i/round
		op := opOf("write", padding.Value(i, crashSize(p, r)))
		switch op.Key = key(i); {
		case i%round == 0 && n > 0:
			return gen.Op{F: "read", Key: old(n)}
		case i%round == 1 && n > 1 && p.has("delete") && r.IntN(3) > 0:
			return gen.Op{F: "delete", Key: old(n - 1)}
		case i%round == 1 && n > 1:
			op.Key = old(n - 1)
		}
		return op
	})
}

// crashSize picks the size of a value, within the limit that the test sets.
func crashSize(p Params, r *rand.Rand) int {
	const bulk = 32_000
	size := 600 * (1 + zipf(r, 16))
	if p.Options[valueMix.Name] == BulkMix {
		size = bulk + r.IntN(bulk)
	}
	if r.IntN(8) == 0 {
		size = 1 + r.IntN(smallValue)
	}
	if largest, given := valueSizes[p.Options[largestValue.Name]]; given {
		return min(size, largest)
	}
	return size
}

package workloads

import (
	"fmt"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/history/padding"
)

// The option of the values workload that selects its operations, and the value for crash tests.
const (
	MixOption = "value-mix"
	CrashMix  = "crash"
)

var valueMix = history.Option{
	Name: MixOption, Usual: "random", Allowed: []string{"random", CrashMix},
	Doc: "crash changes each key at most twice, with values that span several sectors",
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
		size := 600 * (1 + zipf(r, 16))
		if r.IntN(8) == 0 {
			size = 1 + r.IntN(smallValue)
		}
		op := opOf("write", padding.Value(i, size))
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

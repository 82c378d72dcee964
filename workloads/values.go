package workloads

import (
	"fmt"
	"math/rand/v2"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/history/keyspace"
	"rift/internal/history/padding"
)

// The keys of the values workload.
const (
	coldKeys = 4096 // they are created in turn; the final reads cover all of them
	// hotTurn is the number of operations before the hot keys are replaced. After an indeterminate
	// deletion, the absence of its key proves nothing.
	hotTurn = 2000
)

// values writes values of all sizes to a few hot keys and many cold ones, in any key-value store.
var values = Workload{
	Name:  "values",
	Doc:   "writes, deletes and scans hot and new keys, with checksummed values up to megabytes; none is torn, foreign or stale",
	Needs: []string{"read", "write"}, Optional: []string{"delete", "scan"},
	Options: []history.Option{largestValue, valueMix},
	Main: func(p Params) gen.Generator {
		if mix := p.Options[valueMix.Name]; mix == CrashMix || mix == BulkMix {
			return crashMix(p)
		}
		r := history.Rand(p.Seed, "workload/values")
		m := &mix{sizes: sizesOf(p, r, 64_000, 1_000_000), fresh: oneOf(r, 10, 50, 90), deletes: oneOf(r, 5, 20, 45), scans: oneOf(r, 2, 10)}
		reads := oneOf(r, 20, 50)
		return gen.Func(func(i int) gen.Op {
			switch r := randomAt(p.Seed, i); {
			case r.IntN(100) < m.scans && p.has("scan"):
				return opOf("scan", keyspace.Scan{Range: keyspace.Range{From: m.valueKey(r, i, true), To: "w"}, Limit: 1 + r.IntN(hotKeys)})
			case r.IntN(100) < reads:
				return gen.Op{F: "read", Key: m.valueKey(r, i, true)}
			case r.IntN(100) < m.deletes && p.has("delete"):
				return gen.Op{F: "delete", Key: m.valueKey(r, i, true)}
			default:
				value := m.value(r, i)
				if value == "" && !p.has("delete") { // such a client may not tell empty from absent
					value = padding.Value(i, 1)
				}
				op := opOf("write", value)
				op.Key = m.valueKey(r, i, r.IntN(4) == 0)
				return op
			}
		})
	},
	Final:    readKeys,
	Checkers: only("values", checker.Values{}),
}

// valueKey returns a key for the i-th operation: a hot one, or else the next cold one or, if old is
// true, an earlier one.
func (m *mix) valueKey(r *rand.Rand, i int, old bool) string {
	if r.IntN(100) >= m.fresh {
		return fmt.Sprintf("vh%d-%02d", i/hotTurn, zipf(r, hotKeys))
	}
	if old {
		i -= zipf(r, i+1)
	}
	return fmt.Sprintf("vc%04d", i%coldKeys)
}

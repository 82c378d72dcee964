package workloads

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/history/keyspace"
	"rift/internal/history/padding"
)

// The keys of the values workload.
const (
	coldPrefix = "vc"
	coldKeys   = 4096 // they are created in turn; the final reads cover all of them
	// hotTurn is the number of operations before the hot keys are replaced. After an indeterminate
	// deletion, the absence of its key proves nothing.
	hotTurn = 2000
)

// values writes values of all sizes to a few hot keys and many cold ones, in any key-value store.
var values = Workload{
	Name:  "values",
	Doc:   "writes, deletes and scans hot and new keys, with checksummed values up to megabytes; none is torn, foreign or stale",
	Needs: []string{"read", "write"}, Optional: []string{"delete", "scan"},
	Options: []history.Option{largestValue, valueMix, writeMix},
	Writes:  []string{"delete", "write"},
	Feature: history.LargeValues,
	Tests:   []history.Guarantee{history.WritesSurvive, history.ReadsCurrent},
	Main: func(p Params) gen.Generator {
		if p.writesInTurn() {
			return valuesInTurn(p)
		}
		if mix := p.Options[valueMix.Name]; mix == CrashMix || mix == BulkMix {
			return crashMix(p)
		}
		r := history.Rand(p.Seed, "workload/values")
		m := valuesMix{params: p}
		m.mix = mix{sizes: sizesOf(p, r, 64_000, 1_000_000), fresh: oneOf(r, 10, 50, 90), deletes: oneOf(r, 5, 20, 45), scans: oneOf(r, 2, 10)}
		m.reads, m.phase = oneOf(r, 20, 50), oneOf(r, 0, 0, 100, 400, 1600)
		return gen.Func(m.op)
	},
	Final:    readKeys,
	Checkers: only("values", checker.Values{}),
}

// valuesInTurn generates stretches of writes that last, of other writes, and of their deletions.
func valuesInTurn(p Params) gen.Generator {
	write := func(i int) gen.Op { return opOf("write", padding.Value(i, smallValue)) }
	if !p.has("delete") {
		return inTurn(coldPrefix, write)
	}
	return inTurn(coldPrefix, write, write, always(gen.Op{F: "delete"}))
}

// valuesMix is the usual mix of the values workload.
type valuesMix struct {
	mix
	params Params
	reads  int // the share of the operations that read, besides scans
	// The data grows for this many operations, and then shrinks for as many. 0: it never shrinks.
	phase int
}

// op returns the i-th operation. While the data shrinks, each operation mirrors one of the phase
// before. If that wrote a cold key, this one nearly always deletes it.
func (m *valuesMix) op(i int) gen.Op {
	op := m.growing(i)
	if m.phase == 0 || i/m.phase%2 == 0 || !m.params.has("delete") {
		return op
	}
	const keepOneIn = 10
	if earlier := m.growing(i - m.phase); writesCold(earlier) && i%keepOneIn > 0 {
		return gen.Op{F: "delete", Key: earlier.Key}
	}
	if writesCold(op) {
		return gen.Op{F: "read", Key: op.Key}
	}
	return op
}

func writesCold(op gen.Op) bool { return op.F == "write" && strings.HasPrefix(op.Key, coldPrefix) }

// growing returns the i-th operation of data that never shrinks.
func (m *valuesMix) growing(i int) gen.Op {
	p := m.params
	switch r := randomAt(p.Seed, i); {
	case r.IntN(100) < m.scans && p.has("scan"):
		return opOf("scan", m.scan(r, i))
	case r.IntN(100) < m.reads:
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
}

// scan returns the range of a scan. Half of them begin at a cold key of any age, which the store
// has probably moved out of memory.
func (m *valuesMix) scan(r *rand.Rand, i int) keyspace.Scan {
	s := keyspace.Scan{Range: keyspace.Range{From: m.valueKey(r, i, true), To: "w"}, Limit: 1 + r.IntN(hotKeys)}
	if r.IntN(2) == 0 {
		s.From = coldKey(r.IntN(i + 1))
	}
	return s
}

func coldKey(i int) string { return fmt.Sprintf("%s%04d", coldPrefix, i%coldKeys) }

// valueKey returns a key for the i-th operation: a hot one, or else the next cold one or, if old is
// true, an earlier one.
func (m *mix) valueKey(r *rand.Rand, i int, old bool) string {
	if r.IntN(100) >= m.fresh {
		return fmt.Sprintf("vh%d-%02d", i/hotTurn, zipf(r, hotKeys))
	}
	if old {
		i -= zipf(r, i+1)
	}
	return coldKey(i)
}

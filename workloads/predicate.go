package workloads

import (
	"fmt"
	"strconv"

	"rift/checker/txn"
	"rift/harness/gen"
	"rift/harness/history"
)

// The shape of the workload predicate. Only the first write to a row can be a phantom, so groups
// are short and have many rows. Each group has its own range of values, divided into bands.
const (
	rowsPerGroup    = 24
	txnsPerRowGroup = 40
	bands           = 4
	bandWidth       = 1000
	groupWidth      = 10_000
)

// predicate inserts and updates rows, and selects those whose values lie in a range. A row that a
// select should have found is a phantom.
var predicate = Workload{
	Name:        "predicate",
	Doc:         "transactions that insert and update rows, and select them by a range of values; strict serializability, without phantoms",
	Needs:       []string{"predicate-txn"},
	OtherWrites: []string{"predicate-txn"},
	Feature:     "predicates",
	Tests:       []history.Guarantee{history.Isolation},
	Main: func(p Params) gen.Generator {
		moves := []int{0, 5, 25}[gen.Below(gen.Draw(^p.Seed, 0), 3)]
		return gen.PerKey(1, func(i int) gen.Generator {
			g := rowGroup{name: fmt.Sprintf("g%d", i), first: (i + 1) * groupWidth, moves: moves}
			seed := int64(gen.Draw(p.Seed, i))
			return gen.Limit(txnsPerRowGroup, gen.Func(func(j int) gen.Op {
				ops := make([]string, 1+gen.Below(gen.Draw(seed, 2*j), maxOpsPerTxn-1))
				for k := range ops {
					n := j*maxOpsPerTxn + k
					ops[k] = g.op(n, gen.Draw(seed, 2*n+1))
				}
				return named("predicate-txn", micro(g.name, ops...))
			}))
		})
	},
	Final: func(_ Params, groups []string, _ int) gen.Generator {
		return gen.EachNode(eachKey(groups, func(name string) gen.Op {
			n, _ := strconv.Atoi(name[1:]) // listed operations may have any group, which is then empty
			return named("predicate-txn", micro(name, rowGroup{first: (n + 1) * groupWidth}.selectBands(0, bands)))
		}))
	},
	Checkers: transactions(txn.Checker{Kind: txn.Register}),
}

// rowGroup is a group of rows, each of which has a band for its values.
type rowGroup struct {
	name  string
	first int // its lowest value
	moves int // the percentage of writes that pick any band
}

// op returns the group's n-th micro-operation.
func (g rowGroup) op(n int, draw uint64) string {
	row, band := gen.Below(draw>>8, rowsPerGroup), gen.Below(draw>>24, bands)
	key := fmt.Sprintf("%s.%d", g.name, row)
	switch what := gen.Below(draw, 10); {
	case what < 3:
		return g.selectBands(band, 1)
	case what < 4:
		return g.selectBands(0, bands)
	case what < 6:
		return read(key)
	case gen.Below(draw>>40, 100) >= g.moves:
		band = row % bands
	}
	return fmt.Sprintf(`["w","%s",%d]`, key, g.first+band*bandWidth+n)
}

// selectBands returns a select of n bands, starting with the given one.
func (g rowGroup) selectBands(band, n int) string {
	from := g.first + band*bandWidth
	return fmt.Sprintf(`["select",[%d,%d],null]`, from, from+n*bandWidth-1)
}

// named returns the operation with another function.
func named(f string, op gen.Op) gen.Op {
	op.F = f
	return op
}

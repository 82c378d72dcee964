package workloads

import (
	"fmt"

	"rift/checker/txn"
	"rift/harness/gen"
	"rift/harness/history"
)

// writeSkew has two concurrent transactions read the same two registers, and each write one of
// them. If both find both unwritten, no serial order explains it. That is write skew, which
// snapshot isolation allows and serializability forbids; checker/txn reports it as G2-item. Each
// pair of registers is used once.
var writeSkew = Workload{
	Name:    "write-skew",
	Doc:     "pairs of transactions that read the same two registers and write one each; serializability",
	Needs:   []string{"txn"},
	Feature: history.Transactions,
	Tests:   []history.Guarantee{history.Isolation},
	Main: func(p Params) gen.Generator {
		return gen.PerKey(max(1, p.Concurrency/2), func(i int) gen.Generator {
			pair := fmt.Sprintf("p%d", i)
			a, b := pair+".a", pair+".b"
			return gen.Limit(3, gen.Func(func(j int) gen.Op {
				switch j {
				case 0:
					return micro(pair, read(a), read(b), fmt.Sprintf(`["w","%s",1]`, a))
				case 1:
					return micro(pair, read(a), read(b), fmt.Sprintf(`["w","%s",2]`, b))
				}
				return micro(pair, read(a), read(b))
			}))
		})
	},
	Checkers: transactions(txn.Checker{Kind: txn.Register, Expect: txn.Serializable}),
}

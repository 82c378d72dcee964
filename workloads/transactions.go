package workloads

import (
	"encoding/json"
	"fmt"
	"strings"

	"rift/checker"
	"rift/checker/txn"
	"rift/harness/gen"
	"rift/harness/history"
)

// The shape of the transaction workloads. All clients contend for a few objects, which are soon
// replaced so that lists stay short.
const (
	objectsPerGroup = 10
	txnsPerGroup    = 200
	maxOpsPerTxn    = 5
)

// listAppend appends to lists and reads them, with 1 to 5 micro-operations per transaction. A read
// shows the order of all earlier appends, so lists reveal more than any other data type. This is
// Elle's main workload.
var listAppend = Workload{
	Name:     "list-append",
	Doc:      "transactions that append unique values to lists and read lists; strict serializability",
	Needs:    []string{"txn"},
	Writes:   []string{"txn"},
	Feature:  history.Lists,
	Tests:    []history.Guarantee{history.WritesSurvive, history.ReadsCurrent, history.Isolation},
	Main:     func(p Params) gen.Generator { return groupsOfTxns(p.Seed, "append") },
	Final:    readGroups,
	Checkers: transactions(txn.Checker{Kind: txn.ListAppend}),
}

// rwRegister is list-append with registers. Every database has those, but a read shows only the
// last write.
var rwRegister = Workload{
	Name:     "rw-register",
	Doc:      "transactions that write unique values to registers and read registers; strict serializability",
	Needs:    []string{"txn"},
	Feature:  history.Transactions,
	Tests:    []history.Guarantee{history.ReadsCurrent, history.Isolation},
	Main:     func(p Params) gen.Generator { return groupsOfTxns(p.Seed, "w") },
	Final:    readGroups,
	Checkers: transactions(txn.Checker{Kind: txn.Register}),
}

func transactions(c txn.Checker) func() []checker.Named { return only(c.Kind.String(), c) }

// groupsOfTxns generates transactions on one group of objects after another. An operation's key is
// its group, and groups share no objects.
func groupsOfTxns(seed int64, write string) gen.Generator {
	return gen.PerKey(1, func(i int) gen.Generator {
		group, seed := fmt.Sprintf("g%d", i), int64(gen.Draw(seed, i))
		return gen.Limit(txnsPerGroup, gen.Func(func(j int) gen.Op { return randomTxn(group, seed, j, write) }))
	})
}

// randomTxn returns a group's j-th transaction.
func randomTxn(group string, seed int64, j int, write string) gen.Op {
	ops := make([]string, 1+gen.Below(gen.Draw(seed, 2*j), maxOpsPerTxn))
	for k := range ops {
		draw := gen.Draw(seed, 2*(j*maxOpsPerTxn+k)+1)
		object := fmt.Sprintf("%s.%d", group, gen.Below(draw>>1, objectsPerGroup))
		ops[k] = read(object)
		if draw&1 == 1 {
			ops[k] = fmt.Sprintf(`["%s","%s",%d]`, write, object, j*maxOpsPerTxn+k+1)
		}
	}
	return micro(group, ops...)
}

// readGroups reads all objects of each group in one transaction, on every node.
func readGroups(_ Params, groups []string, _ int) gen.Generator {
	return gen.EachNode(eachKey(groups, func(group string) gen.Op {
		ops := make([]string, objectsPerGroup)
		for k := range ops {
			ops[k] = read(fmt.Sprintf("%s.%d", group, k))
		}
		return micro(group, ops...)
	}))
}

// micro returns a transaction of the given micro-operations.
func micro(group string, ops ...string) gen.Op {
	return gen.Op{F: "txn", Key: group, Value: json.RawMessage("[" + strings.Join(ops, ",") + "]")}
}

func read(object string) string { return fmt.Sprintf(`["r","%s",null]`, object) }

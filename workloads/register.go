package workloads

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/history/lastwrite"
)

// The shape of the register workload. Several workers use a key at once, which makes a history hard
// to satisfy. Each key gets a limited number of operations, which keeps it cheap to check.
const (
	workersPerKey = 5
	minOpsPerKey  = 80
	maxOpsPerKey  = 320
	recentWrites  = 4 // a cas expects one of the last few values that were written
)

// register reads, writes and compare-and-swaps many independent registers. Values are unique, so
// each read identifies the write that it saw.
var register = Workload{
	Name:  "register",
	Doc:   "reads, writes and compare-and-swaps of unique values on independent registers; linearizability",
	Needs: []string{"read", "write"}, Optional: []string{"cas"},
	Writes:  []string{"cas", lastwrite.Create, "write"},
	Feature: history.Registers,
	Tests:   []history.Guarantee{history.ReadsCurrent},
	Options: []history.Option{writeMix},
	Main: func(p Params) gen.Generator {
		if p.writesInTurn() {
			return registersInTurn(p)
		}
		groups := max(1, p.Concurrency/workersPerKey)
		return gen.PerKey(groups, func(i int) gen.Generator { return registerKey(p, i) })
	},
	Final: func(p Params, keys []string, workers int) gen.Generator {
		if p.writesInTurn() { // a single read cannot tell a lost write from a stale read
			keys = slices.Repeat(keys, 2)
		}
		return readKeys(p, keys, workers)
	},
	Checkers: only("linearizable", checker.Linearizable{Model: checker.Register()}),
}

// registersInTurn generates stretches of writes, of cas on their keys, and of cas on missing keys.
func registersInTurn(p Params) gen.Generator {
	write := always(gen.Op{F: "write", Value: number(0)})
	if !p.has("cas") {
		return inTurn("r", write)
	}
	return inTurn("r", write, always(gen.Op{F: "cas", Value: json.RawMessage("[1,2]")}), always(creation))
}

// readKeys reads each key on every node, since a node's loss shows only when that node is read.
func readKeys(_ Params, keys []string, _ int) gen.Generator {
	return gen.EachNode(eachKey(keys, func(key string) gen.Op { return gen.Op{F: "read", Key: key} }))
}

// registerKey generates the operations on the i-th register: half reads, a quarter writes and a
// quarter cas. If the client has no cas, writes replace them.
func registerKey(p Params, i int) gen.Generator {
	key, seed, noCAS := fmt.Sprintf("r%d", i), int64(gen.Draw(p.Seed, i)), slices.Contains(p.Without, "cas")
	length := minOpsPerKey + gen.Below(gen.Draw(seed, 0), maxOpsPerKey-minOpsPerKey)
	return gen.Limit(length, gen.Func(func(j int) gen.Op {
		op := gen.Op{F: registerFunction(seed, j), Key: key}
		switch {
		case op.F == "write", op.F == "cas" && noCAS:
			op.F, op.Value = "write", number(j)
		case op.F == "cas":
			op.Value = json.RawMessage(fmt.Sprintf("[%s,%d]", recentValue(seed, j), j+1))
		}
		return op
	}))
}

func registerFunction(seed int64, j int) string {
	switch x := gen.Below(gen.Draw(seed, 2*j+1), 4); x {
	case 0:
		return "write"
	case 1:
		return "cas"
	}
	return "read"
}

// number returns the value that the j-th operation writes: 1, 2, 3, ...
func number(j int) json.RawMessage { return strconv.AppendInt(nil, int64(j+1), 10) }

// recentValue returns the value of one of the last few writes before the j-th operation, or null if
// there is none.
func recentValue(seed int64, j int) json.RawMessage {
	skip := gen.Below(gen.Draw(seed, 2*j+2), recentWrites)
	value := json.RawMessage("null")
	for k := j - 1; k >= 0; k-- {
		if registerFunction(seed, k) == "read" {
			continue
		}
		value = number(k)
		if skip == 0 {
			break
		}
		skip--
	}
	return value
}

package workloads

import (
	"encoding/json"
	"fmt"
	"strconv"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

const (
	opsPerCounter     = 200
	workersPerCounter = 5
)

// counter adds to counters and reads them. A read must include every acknowledged add, and only
// invoked ones.
var counter = Workload{
	Name:    "counter",
	Doc:     "adds positive and negative amounts to counters and reads them; every read is within bounds",
	Needs:   []string{"increment", "read"},
	Writes:  []string{"increment"},
	Feature: "counters",
	Tests:   []history.Guarantee{history.OtherResults},
	Options: []history.Option{writeMix},
	Main: func(p Params) gen.Generator {
		if p.writesInTurn() {
			return inTurn("c", always(gen.Op{F: "increment", Value: number(0)}))
		}
		return gen.PerKey(max(1, p.Concurrency/workersPerCounter), func(i int) gen.Generator {
			key, seed := fmt.Sprintf("c%d", i), int64(gen.Draw(p.Seed, i))
			return gen.Limit(opsPerCounter, gen.Func(func(j int) gen.Op {
				draw := gen.Draw(seed, j)
				amount := 1 + gen.Below(draw>>2, 9)
				switch draw % 4 {
				case 0:
					amount = -amount
				case 1, 2:
					return gen.Op{F: "read", Key: key}
				}
				return gen.Op{F: "increment", Key: key, Value: json.RawMessage(strconv.Itoa(amount))}
			}))
		})
	},
	Final:    readKeys,
	Checkers: only("counter-bounds", checker.CounterBounds{}),
}

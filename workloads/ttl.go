package workloads

import (
	"encoding/json"
	"fmt"
	"time"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

const (
	ttlKeys = 100 // keys in use at a time
	// operations before the keys are replaced: after an indeterminate put, reads of its key prove
	// nothing
	ttlTurn  = 2000
	ttlPuts  = 8 // one operation in 8 is a put
	ttlBound = 5 * time.Second
)

// lifetimes are the TTLs, both shorter and longer than most faults.
var lifetimes = []time.Duration{200 * time.Millisecond, time.Second, 3 * time.Second}

// ttl puts keys with a TTL and reads them. At the end it waits until all must have expired.
var ttl = Workload{
	Name:        "ttl",
	Doc:         "puts keys with a TTL and reads them; no key expires early, outlives its TTL or comes back",
	Needs:       []string{"put-ttl", "read"},
	OtherWrites: []string{"put-ttl"},
	Feature:     "expiring keys",
	Tests:       []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		return gen.Func(func(i int) gen.Op {
			draw := gen.Draw(p.Seed, i)
			op := gen.Op{F: "read", Key: fmt.Sprintf("t%d", i/ttlTurn*ttlKeys+gen.Below(draw>>8, ttlKeys))}
			if draw%ttlPuts == 0 {
				lifetime := lifetimes[gen.Below(draw>>40, len(lifetimes))]
				op.F, op.Value = "put-ttl", json.RawMessage(fmt.Sprintf("[%s,%q]", number(i), lifetime))
			}
			return op
		})
	},
	Final: func(_ Params, keys []string, _ int) gen.Generator {
		longest := lifetimes[len(lifetimes)-1] + ttlBound
		settled, _ := json.Marshal(history.Duration(longest)) // of a duration, which never fails
		return gen.After(longest, eachKey(keys, func(key string) gen.Op { return gen.Op{F: "read", Key: key, Value: settled} }))
	},
	Checkers: only("ttl", checker.TTL{Bound: ttlBound}),
}

package workloads

import (
	"fmt"
	"math"
	"slices"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

const (
	opsPerQueue     = 120
	workersPerQueue = 5
	lastingQueues   = 4 // max, if they are unordered
)

// queue enqueues and dequeues values on FIFO queues, and drains them on every node at the end. It
// keeps moving to new queues, since checking the order of a long history is expensive. Unordered
// queues are used for the whole run, so that a client can create them beforehand.
var queue = Workload{
	Name:     "queue",
	Doc:      "enqueues and dequeues unique values, and drains the queues at the end; first in, first out",
	Needs:    []string{"enqueue", "dequeue", "drain"},
	Optional: []string{"abandon"},
	Writes:   []string{"enqueue", "dequeue"},
	Feature:  history.Queues,
	Tests:    []history.Guarantee{history.WritesSurvive, history.OtherResults},
	Options:  []history.Option{writeMix},
	Main: func(p Params) gen.Generator {
		if p.writesInTurn() {
			return gen.Func(queuesInTurn)
		}
		queues, limit := max(1, p.Concurrency/workersPerQueue), opsPerQueue
		if p.Unordered {
			queues, limit = min(queues, lastingQueues), math.MaxInt
		}
		return gen.PerKey(queues, func(i int) gen.Generator {
			key, seed := fmt.Sprintf("q%d", i), int64(gen.Draw(p.Seed, i))
			abandoning := p.has("abandon") && (int64(i)+p.Seed)%2 == 0 // the others show their order
			return gen.Limit(limit, gen.Func(func(j int) gen.Op {
				if enqueues(gen.Draw(seed, j), j, p.Unordered) {
					return gen.Op{F: "enqueue", Key: key, Value: number(j)}
				}
				if abandoning && gen.Draw(seed, -j-1)%3 == 0 {
					return gen.Op{F: "abandon", Key: key}
				}
				return gen.Op{F: "dequeue", Key: key}
			}))
		})
	},
	Final: func(_ Params, keys []string, _ int) gen.Generator {
		// A value may wait on the node that accepted it, or move while the nodes are drained.
		drain := func(key string) gen.Op { return gen.Op{F: "drain", Key: key} }
		return gen.Phases(eachKey(keys, drain), gen.EachNode(eachKey(slices.Repeat(keys, 2), drain)))
	},
	Checkers: only("total-queue", checker.TotalQueue{FIFO: true}),
}

// queuesInTurn returns the i-th operation of stretches like those of [inTurn]. One queue gets no
// dequeue, since an indeterminate one would explain a lost value.
func queuesInTurn(i int) gen.Op {
	turn := i / stretch % 3
	if turn == 2 {
		return gen.Op{F: "dequeue", Key: "q1"}
	}
	return gen.Op{F: "enqueue", Key: fmt.Sprint("q", turn), Value: number(i)}
}

// enqueues reports whether the nth operation on a queue is an enqueue. A queue that lasts would
// seldom be empty again with even odds, so it is filled and emptied in turn.
func enqueues(random uint64, n int, lasts bool) bool {
	const cycle, filling = 100, 40 // operations
	switch {
	case !lasts:
		return random&1 == 1
	case n%cycle < filling:
		return random%5 > 0
	}
	return random%5 == 0
}

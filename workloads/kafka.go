package workloads

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// kafka appends records to logs, polls them from recent and old offsets, and commits offsets. At
// the end it reads every log, and its committed offset, on every node.
var kafka = Workload{
	Name:  "kafka",
	Doc:   "sends records to logs, polls them and commits offsets; none is lost, duplicated, reordered or skipped",
	Needs: []string{"send", "poll", "read-log"}, Optional: []string{"commit", "committed"},
	Writes:  []string{"send", "commit"},
	Feature: history.Logs,
	Tests:   []history.Guarantee{history.WritesSurvive, history.OtherResults},
	Options: []history.Option{writeMix},
	Main: func(p Params) gen.Generator {
		mix := logMixOf(p)
		if p.writesInTurn() {
			return mix.inTurn()
		}
		return gen.PerKey(max(1, p.Concurrency/mix.workers), func(i int) gen.Generator {
			key, seed := fmt.Sprintf("l%d", i), int64(gen.Draw(p.Seed, i))
			return gen.Limit(mix.length, gen.Func(func(j int) gen.Op { return mix.op(key, j, gen.Draw(seed, j)) }))
		})
	},
	Final: func(p Params, keys []string, _ int) gen.Generator {
		var reads []gen.Op
		for _, key := range keys {
			reads = append(reads, gen.Op{F: "read-log", Key: key})
			if logMixOf(p).commits > 0 {
				reads = append(reads, gen.Op{F: "committed", Key: key})
			}
		}
		return gen.EachNode(gen.UntilOK(finalAttempts, reads...))
	},
	Checkers: only("kafka", checker.Kafka{}),
}

// logMix is the shape of one seed's load.
type logMix struct {
	workers int // for each log
	length  int // operations on each log
	// percentages of the operations; half of commits are reads of the committed offset
	sends, commits int
}

func logMixOf(p Params) logMix {
	pick := func(i int, from ...int) int { return from[gen.Below(gen.Draw(^p.Seed, i), len(from))] }
	m := logMix{workers: pick(0, 2, 5, 10), length: pick(1, 60, 150, 400), sends: pick(2, 30, 50, 70), commits: pick(3, 6, 20)}
	if slices.Contains(p.Without, "commit") || slices.Contains(p.Without, "committed") {
		m.commits = 0
	}
	return m
}

// inTurn generates stretches of sends to new logs, and of commits of their first offsets.
func (m logMix) inTurn() gen.Generator {
	send := always(gen.Op{F: "send", Value: integer(firstRecord)})
	if m.commits == 0 {
		return inTurn("l", send)
	}
	return inTurn("l", send, always(gen.Op{F: "commit", Value: integer(0)}))
}

// op returns a log's i-th operation. Most polls start near the end that the log should have by
// then, where they race with sends. The others start anywhere, as a consumer that has fallen
// behind does.
func (m logMix) op(key string, i int, draw uint64) gen.Op {
	const near = 8 // offsets
	end := i * m.sends / 100
	switch what := gen.Below(draw, 100); {
	case what < m.sends:
		return gen.Op{F: "send", Key: key, Value: integer(firstRecord + i)}
	case what < m.sends+m.commits/2:
		return gen.Op{F: "commit", Key: key, Value: integer(end)}
	case what < m.sends+m.commits:
		return gen.Op{F: "committed", Key: key}
	case gen.Below(draw>>16, 3) == 0:
		return gen.Op{F: "poll", Key: key, Value: integer(gen.Below(draw>>32, end+1))}
	}
	return gen.Op{F: "poll", Key: key, Value: integer(max(0, end-gen.Below(draw>>32, near)))}
}

// firstRecord is above all offsets, so that a reader cannot confuse values with them.
const firstRecord = 1000

func integer(n int) json.RawMessage { return strconv.AppendInt(nil, int64(n), 10) }

package workloads

import (
	"testing"

	"rift/harness/gen"
)

func TestUnorderedQueuesLastForTheWholeRun(t *testing.T) {
	const workers = 40
	for _, unordered := range []bool{false, true} {
		g, keys := queue.Main(Params{Concurrency: workers, Unordered: unordered}), make(map[string]bool)
		for i := range 20 * opsPerQueue {
			var step gen.Step
			step, g = g.Next(gen.Context{Worker: i % workers, Workers: workers})
			keys[step.Op.Key] = true
		}
		if (len(keys) == lastingQueues) != unordered {
			t.Errorf("unordered: %t; the queues are %v", unordered, keys)
		}
	}
}

func TestALastingQueueIsFilledAndEmptiedAgainAndAgain(t *testing.T) {
	g := queue.Main(Params{Concurrency: 1, Unordered: true})
	length, longest, emptied := 0, 0, 0
	for range 2000 {
		var step gen.Step
		if step, g = g.Next(gen.Context{Workers: 1}); step.Op.F == "enqueue" {
			length++
			longest = max(longest, length)
		} else if length = max(0, length-1); length == 0 && longest >= 10 {
			longest, emptied = 0, emptied+1
		}
	}
	if emptied < 10 {
		t.Errorf("a backlog was emptied %d times", emptied)
	}
}

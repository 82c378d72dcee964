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

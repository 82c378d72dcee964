package workloads

import (
	"testing"

	"rift/harness/gen"
	"rift/harness/history"
)

func TestALockThatStaysHeldIsAbandoned(t *testing.T) {
	const workers, operations = 5, 1000
	for _, lost := range []history.Op{{F: "acquire", Type: history.Info}, {F: "release", Type: history.Info}, {F: "release", Type: history.Fail}} {
		g, holders := lock.Main(Params{Seed: 1, Concurrency: workers}), make(map[string]int)
		var succeeded, revisits, strays int
		for i := range operations {
			var step gen.Step
			worker := i % workers
			step, g = g.Next(gen.Context{Worker: worker, Workers: workers})
			key, ended := step.Op.Key, history.Fail
			holder, held := holders[key]
			switch acquires := step.Op.F == "acquire"; {
			case key == "m0" && holder < 0:
				revisits++
			case key == "m0" && step.Op.F == lost.F && holder == worker:
				holders[key], ended = -1, lost.Type
			case acquires && !held:
				holders[key], ended = worker, history.OK
			case !acquires && held && holder == worker:
				delete(holders, key)
				ended = history.OK
			case !acquires:
				strays++
			}
			if g = gen.Observe(g, worker, ended); ended == history.OK && i < 10*workers {
				succeeded++
			}
		}
		if succeeded < 6 || revisits < operations/20 || revisits > operations/2 || strays == 0 || strays > operations/4 {
			t.Errorf("after a %s that ended as %s: %d early operations succeeded, %d were for the held lock, and %d released another's",
				lost.F, lost.Type, succeeded, revisits, strays)
		}
	}
}

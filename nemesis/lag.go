package nemesis

import (
	"errors"
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/processes"
)

// Lag is the name of the [Choice] that lets one running node fall far behind. It is no kind of
// fault: it stands for long partitions and pauses of one node, after which replicated stores send a
// snapshot or repair in bulk.
const Lag = "lag"

var lag = Kind{
	Name: Lag, Targets: []string{One},
	Fits: func(s Setting) error {
		if s.Test.Nodes <= SmallCluster {
			return errors.New("it needs at least 3 nodes, so that the others make progress")
		}
		return nil
	},
}

// lagPeriod is the usual time from one lag to the next. A node is out for about half of it.
const lagPeriod = 25 * time.Second

// drawLag generates the faults of Lag, if it is among the choices. It returns them, and the other
// choices.
func drawLag(seed int64, length time.Duration, choices []Choice) (plan []history.PlannedFault, others []Choice) {
	others = slices.DeleteFunc(slices.Clone(choices), func(c Choice) bool { return c.Kind.Name == Lag })
	if len(others) == len(choices) {
		return nil, choices
	}
	r, count := history.Rand(seed, "nemesis/lag"), max(1, length/lagPeriod)
	period := length / count
	for i := range count {
		f := history.PlannedFault{Lane: Lag, Kind: network.Partition.Name, Target: IsolateOne, Seed: int64(r.Uint64() >> 12)}
		if r.IntN(4) == 0 {
			f.Kind, f.Target = processes.Pause.Name, One
		}
		f.At = history.Duration(i*period + fault.Between(r, period/10, period/5))
		f.For = history.Duration(fault.Between(r, period/2, period*13/20))
		plan = append(plan, f)
	}
	return plan, others
}

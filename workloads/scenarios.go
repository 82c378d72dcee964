package workloads

import (
	"fmt"
	"time"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// scenarios runs a system's own scripts of requests, which reach the parts of its API that no
// general workload uses. Each must get to its end once the faults are healed.
var scenarios = Workload{
	Name:    "scenarios",
	Doc:     "runs the system's scripts of requests across its whole API, on private keys; every response is the expected one",
	Needs:   []string{history.ScenarioFunction},
	Feature: "scripted requests",
	Tests:   []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		return gen.Func(func(i int) gen.Op { return scenario(gen.Below(gen.Draw(p.Seed, i), history.MaxScenarios)) })
	},
	Final: func(Params, []string, int) gen.Generator {
		all := make([]gen.Op, history.MaxScenarios)
		for i := range all {
			all[i] = scenario(i)
		}
		return gen.UntilOK(finalAttempts, all...)
	},
	Checkers:  only("scenarios", checker.Scenarios{}),
	OpTimeout: 5 * time.Second,
	Requests:  18,
}

// scenario returns the i-th scenario. No key is a prefix of another, so a store may use it as one.
func scenario(i int) gen.Op {
	return gen.Op{F: history.ScenarioFunction, Key: fmt.Sprintf("s%02d", i), Value: number(i)}
}

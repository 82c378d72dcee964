package pick

import (
	"time"

	"rift/internal/harness/runspec"
)

// Scenarios need only a few operations between their faults. They have enough clients that some are
// free when the others wait for a node that does not respond.
var (
	few = load{
		real:      runspec.Traffic{Clients: values{"12..24"}, Rate: values{"200..600"}},
		simulated: runspec.Traffic{Clients: values{"18..30"}, Rate: values{"40..70"}},
	}
	fewAtOnce = load{
		real:      crowded.real,
		simulated: runspec.Traffic{Clients: values{"18..36"}, Rate: values{"60..120"}, Clump: values{"40ms..120ms"}},
	}
	// Virtual time costs little while nothing happens, and lets timers of minutes fire.
	seldom       = load{simulated: runspec.Traffic{Clients: values{"8..16"}, Rate: values{"2"}, Clump: values{"20s..70s"}}}
	scenarioLoad = weights[load]{{1, few}, {1, fewAtOnce}}
)

var (
	// These notice a stale read as well as a lost write.
	orderDetectors = [][]string{{"register", "values", "list-append", "set-full"}}
	// These notice any one lost write.
	writeDetectors = [][]string{{"values", "set", "list-append"}, {"durability"}}
)

// idleGroup names the scenarios that leave a store alone for minutes.
const idleGroup = "idle"

// staged returns a style for scenarios, most of whose runs have some length.
func staged(st style, length time.Duration) *style {
	st.scenarios, st.maxNodes = true, 3
	st.lengths = weights[time.Duration]{{5, length}, {1, 2 * length}}
	if st.opening == never {
		st.opening = once
	}
	if st.loads == nil {
		st.loads = scenarioLoad
	}
	st.thresholds = weights[thresholds]{{3, lowLimits}, {1, allVaried}, {1, manyLowest}}
	return &st
}

// scenarios holds the styles with which a soak begins, in that order. They come before those of
// [unmodified].
var scenarios = weights[*style]{
	{6, staged(style{name: "failovers", faults: scenarioGroup("failovers"), minNodes: 3, workloads: orderDetectors}, 24*time.Second)},
	{4, staged(style{name: "crashes", faults: scenarioGroup("crashes"), workloads: writeDetectors, opening: perDisk}, 16*time.Second)},
	{2, staged(style{name: "disk errors", faults: scenarioGroup("disk-errors"), workloads: writeDetectors}, 10*time.Second)},
	{2, staged(style{name: "each fault", faults: choice.eachFault, workloads: orderDetectors, opening: perPortion}, 22*time.Second)},
	{4, staged(style{name: "elections", faults: scenarioGroup("elections"), minNodes: 3, workloads: orderDetectors}, 28*time.Second)},
	{1, staged(style{name: "clocks", faults: scenarioGroup("clocks"), workloads: orderDetectors}, 12*time.Second)},
	{1, &style{
		name: "idle", faults: scenarioGroup(idleGroup), maxNodes: 3, workloads: writeDetectors, idle: true,
		lengths: weights[time.Duration]{{3, 6 * time.Minute}, {1, 16 * time.Minute}}, loads: weights[load]{{1, seldom}}, thresholds: anyThresholds,
	}},
}

// The same for applications and test templates.
var (
	applicationScenarios = weights[*style]{
		{1, staged(style{name: "each fault", faults: choice.eachFault, loads: applicationLoad, opening: perPortion}, 22*time.Second)},
	}
	commandScenarios = weights[*style]{
		{1, staged(style{name: "each fault", faults: choice.eachFault, loads: commandLoad, opening: perPortion}, 22*time.Second)},
	}
)

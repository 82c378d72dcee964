package pick

import (
	"cmp"
	"time"

	"rift/internal/search/trial/runspec"
	"rift/workloads"
)

// Scenarios need only a few operations between their faults. They have enough clients that some are
// free when the others wait for a node that does not respond.
var (
	few = load{
		real:      runspec.Traffic{Clients: values{"12..24"}, Rate: values{"200..600"}},
		simulated: runspec.Traffic{Clients: values{"16..28"}, Rate: values{"35..55"}},
	}
	fewAtOnce = load{
		real:      crowded.real,
		simulated: runspec.Traffic{Clients: values{"16..28"}, Rate: values{"45..80"}, Clump: values{"40ms..120ms"}},
	}
	// A run of a few seconds needs more operations for a verdict.
	briefLoad    = weights[load]{{1, load{few.real, runspec.Traffic{Clients: values{"24..40"}, Rate: values{"90..120"}}}}}
	scenarioLoad = weights[load]{{1, few}, {1, fewAtOnce}}
	// Without faults, no client has to wait. A few then keep up with each other's latest writes.
	busyFew = weights[load]{{1, load{few.real, runspec.Traffic{Clients: values{"4..8"}, Rate: values{"90..120"}}}}}
	// With values of tens of kilobytes, this is a megabyte a second.
	bulky = load{runspec.Traffic{Clients: values{"6"}, Rate: values{"60"}}, runspec.Traffic{Clients: values{"6"}, Rate: values{"20"}}}
	// The final reads cover every write on every node, so crashes get still fewer.
	crashLoad = weights[load]{
		{1, load{few.real, runspec.Traffic{Clients: values{"8..16"}, Rate: values{"25..35"}}}},
		{1, load{crowded.real, runspec.Traffic{Clients: values{"8..16"}, Rate: values{"30..45"}, Clump: values{"80ms..160ms"}}}},
	}
)

var (
	// These notice a stale read as well as a lost write.
	orderDetectors = [][]use{{currentRegisters, largeValues, appends, currentSets}}
	// The same, the strongest first.
	strongest = [][]use{{appends, currentRegisters, appends, currentSets, transactions, largeValues}, {queues, logs}}
	// These notice any one lost write. The first is the cheapest to read at the end.
	writeDetectors = [][]use{{lastingSets, largeValues, appends}, {lastingRegisters}}
	// The same, beginning with the one whose writes span sectors.
	tearDetectors = [][]use{{largeValues, lastingSets, appends}, {lastingRegisters}}
)

// withFewBytes returns the options of a run of scenarios with the values workload. Large values
// cost most of such a run's time, above all if the store keeps rewriting them. Values that span
// several sectors are still needed for a torn write.
func withFewBytes(o runspec.Options, st *style, limits thresholds) runspec.Options {
	if st.torn && limits == usualLimits {
		return o.WithDefaults(map[string]string{workloads.MixOption: workloads.CrashMix})
	}
	return o.WithDefaults(map[string]string{workloads.LargestOption: workloads.SmallValues})
}

// portionLength returns how long it takes to inject so many faults one after another.
func portionLength(faults int) time.Duration { return max(6, 2*time.Duration(faults)) * time.Second }

// staged returns a style for scenarios, most of whose runs have some length.
func staged(length time.Duration, st style) *style {
	if st.scenarios = true; !st.largest {
		st.maxNodes = cmp.Or(st.maxNodes, 3)
	}
	if st.waits {
		st.minNodes = max(st.minNodes, 2)
	}
	st.lengths = weights[time.Duration]{{5, length}, {1, 2 * length}}
	if st.loads == nil {
		st.loads = scenarioLoad
	}
	st.thresholds = weights[thresholds]{{1, usualLimits}, {1, lowLimits}, {1, manyLowest}}
	return &st
}

// The styles of the items that are groups of scenarios. The first measures a failover, and the next
// ones test replication without touching a disk, which would hide their results in a store that
// never syncs.
var (
	firstFailover = staged(4*time.Second, style{name: "first failover", faults: choice.firstFailover, waits: true, workloads: writeDetectors, loads: briefLoad, opening: onlyOnce})
	overlaps      = staged(20*time.Second, style{name: "overlaps", faults: choice.overlaps, waits: true, largest: true, workloads: strongest})
	restarts      = staged(6*time.Second, style{name: "restarts", faults: scenarioGroup("restarts"), minNodes: 2, workloads: writeDetectors, loads: briefLoad})
	failovers     = staged(24*time.Second, style{name: "failovers", faults: choice.failovers, waits: true, workloads: orderDetectors, opening: twice})
	crashes       = staged(14*time.Second, style{name: "crashes", faults: scenarioGroup("crashes"), workloads: writeDetectors, loads: crashLoad, opening: perDisk, torn: true})
	diskErrors    = staged(10*time.Second, style{name: "disk errors", faults: scenarioGroup("disk-errors"), workloads: tearDetectors, loads: crashLoad, torn: true, opening: twice})
	eachFault     = staged(24*time.Second, style{name: "each fault", faults: choice.eachFault, workloads: orderDetectors, opening: perPortion})
	clocks        = staged(14*time.Second, style{name: "clocks", faults: scenarioGroup("clocks"), peers: true, workloads: orderDetectors})
)

// The styles of the items for workloads, their features, and settings.
var (
	plainFaults = staged(5*time.Second, style{name: "plain faults", faults: choice.plainFaults, workloads: strongest})
	undisturbed = staged(8*time.Second, style{name: "no faults", faults: choice.none, maxNodes: 1, loads: busyFew})
)

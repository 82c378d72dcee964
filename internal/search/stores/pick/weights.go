package pick

import (
	"math/rand/v2"
	"slices"
	"time"

	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile"
)

// A weighted is a value that is picked in proportion to its weight.
type weighted[T any] struct {
	weight int
	value  T
}

type weights[T any] []weighted[T]

// cards returns each value as often as its weight says.
func (w weights[T]) cards() (all []T) {
	for _, entry := range w {
		all = append(all, slices.Repeat([]T{entry.value}, entry.weight)...)
	}
	return all
}

// pick returns a random value, or the zero one if there are none.
func (w weights[T]) pick(r *rand.Rand) (value T) {
	if all := w.cards(); len(all) > 0 {
		value = all[r.IntN(len(all))]
	}
	return value
}

// A style is one way to test a store: a choice of faults, with the runs that suit it.
type style struct {
	name string
	// faults returns the value of --nemesis, or nil if the style does not fit the candidates.
	faults func(choice) []string
	// The sizes of cluster that it needs; 0 means no limit.
	minNodes, maxNodes int
	largest            bool // it takes the largest of them
	// workloads lists groups of workloads, in order of preference. The style uses the first of
	// which the store has any. Otherwise it takes turns with the other styles at all workloads.
	workloads      [][]use
	allWorkloads   bool // it gives each workload a turn of its own instead
	keepsWorkloads bool // as an item, it has no turn at the others, which need more load

	lengths    weights[time.Duration] // of the main phase, but at most that of the options
	loads      weights[load]
	thresholds weights[thresholds]
	holds      bool // a simulation holds threads in every seed
	patient    bool // its runs and its clients outlast the retries of an SDK
	scenarios  bool // its lengths are those of scenarios, and do not grow with timeouts
	waits      bool // its faults wait for failovers, so it needs a replicated store
	idle       bool // its runs are longer than the options say, and only for the simulation
	torn       bool // its faults tear writes
	opening    opening
	usualFirst bool // its first run has usualLimits and its second lowLimits, and not the reverse
}

// opening says how many runs of a style a soak begins with.
type opening int

const (
	never opening = iota
	once
	thrice
	perDisk    // one for each disk model
	perPortion // one for each portion of the faults
	onlyOnce   // one, and the style has no further run
)

// tables holds the styles for one kind of system.
type tables struct {
	search weights[*style]
	fixed  weights[*style] // if the faults do not vary
	// opening has the scenarios of a system that is no store. A soak provokes no work in it.
	opening []*style
}

// A load is how clients use the store on real nodes, and in the simulation.
type load struct{ real, simulated runspec.Traffic }

// thresholds says how the store's options with a range are picked.
type thresholds int

const (
	someDefault thresholds = iota // half of them keep their default
	allVaried                     // with its defaults, a store never fills a log in a short run
	manyLowest                    // half of them are at their lower bound
	mostLowest                    // nearly all are
	lowLimits                     // see [runspec.Options.WithLimits]
	someLow                       // half of them are low, since one low limit can hide what another shows
	usualLimits                   // no compaction or snapshot then hides what a fault did to a log
)

type values = systemfile.Values

// The loads of unmodified programs.
var (
	// Some bugs need time between operations.
	light = load{simulated: runspec.Traffic{Rate: values{"70..300"}}}
	// Many clients fill a store's queues and batches, and stay below the usual limits on
	// connections. In the simulation, clumps make their operations overlap at a moderate rate.
	crowded = load{
		real:      runspec.Traffic{Clients: values{"32..56"}, Rate: values{"0"}},
		simulated: runspec.Traffic{Clients: values{"8..56"}, Rate: values{"100..300"}, Clump: values{"20ms..300ms"}},
	}
	// In the simulation, operations take most of a run's CPU time. With fewer of them between two
	// faults, more faults are tried. Longer clumps keep them as concurrent as in a crowded run.
	sparse = load{
		real:      crowded.real,
		simulated: runspec.Traffic{Clients: values{"8..56"}, Rate: values{"40..80"}, Clump: values{"100ms..500ms"}},
	}
	// A node must miss many writes before it needs a snapshot.
	full = load{
		real:      crowded.real,
		simulated: runspec.Traffic{Clients: values{"32..56"}, Rate: values{"400"}, Clump: values{"50ms"}},
	}
	// Quiet spells let a store finish its periodic work, with no later write to hide the result.
	spells = load{
		real:      runspec.Traffic{Clients: values{"8..56"}, Rate: values{"100..2000"}, Clump: values{"700ms..4000ms"}},
		simulated: runspec.Traffic{Clients: values{"8..56"}, Rate: values{"40..150"}, Clump: values{"700ms..4000ms"}},
	}
)

// long stands for the whole length of the options.
const long = 24 * time.Hour

var (
	anyLength     = weights[time.Duration]{{4, 12 * time.Second}, {3, 20 * time.Second}, {1, long}}
	shortLength   = weights[time.Duration]{{4, 12 * time.Second}, {3, 20 * time.Second}}
	lagLength     = weights[time.Duration]{{7, 20 * time.Second}, {1, long}}
	anyLoad       = weights[load]{{2, light}, {1, crowded}, {1, sparse}, {1, spells}}
	anyThresholds = weights[thresholds]{{2, someDefault}, {1, allVaried}, {1, manyLowest}}
	lowThresholds = weights[thresholds]{{1, allVaried}, {1, manyLowest}}

	// A crash often loses a single write, which these workloads notice.
	lossDetectors = [][]use{{lastingSets, appends}, {lastingRegisters}}
	// Clients of these read and write the same few keys at once, and notice any wrong order.
	contended = [][]use{{currentRegisters, appends, lastingSets}}
	// A node that catches up must carry over what it holds for its clients, such as their watches.
	stateful = [][]use{{ranges, leases}, {watches}}
)

// unmodified holds the styles for real nodes, and for the same programs in the simulation. More
// than three nodes pass no further crash points, and only slow a run down.
var unmodified = weights[*style]{
	{2, &style{
		name: "crash points", faults: choice.crashPoints, maxNodes: 3, workloads: lossDetectors,
		lengths: anyLength, loads: weights[load]{{5, sparse}, {2, crowded}, {1, full}}, thresholds: anyThresholds,
	}},
	{3, &style{
		name: "crash points", faults: choice.crashPoints, maxNodes: 3,
		lengths: anyLength, loads: weights[load]{{2, sparse}, {1, crowded}, {3, spells}}, thresholds: lowThresholds,
	}},
	{1, &style{
		name: "lag", faults: choice.lag, minNodes: 3, workloads: stateful,
		lengths: lagLength, loads: weights[load]{{1, full}}, thresholds: lowThresholds,
	}},
	{1, &style{
		name: "lag", faults: choice.lagAndAdmin, minNodes: 3,
		lengths: lagLength, loads: weights[load]{{1, full}}, thresholds: lowThresholds,
	}},
	{1, &style{
		name: "lag and crashes", faults: choice.lagAndCrashes, minNodes: 3,
		lengths: lagLength, loads: weights[load]{{1, crowded}}, thresholds: lowThresholds,
	}},
	{2, &style{name: "bursts", faults: choice.bursts, minNodes: 3, lengths: anyLength, loads: anyLoad, thresholds: anyThresholds}},
	{1, &style{name: "swarm", faults: choice.all, lengths: anyLength, loads: anyLoad, thresholds: anyThresholds}},
	{2, races},
	{1, &style{name: "swarm and crashes", faults: choice.withCrashPoints, lengths: anyLength, loads: anyLoad, thresholds: anyThresholds}},
	{3, messages},
}

// The styles that are also items of a soak.
var (
	races = &style{
		name: "races", faults: choice.all, maxNodes: 3, workloads: contended, holds: true, opening: once,
		lengths: weights[time.Duration]{{1, 12 * time.Second}}, loads: weights[load]{{1, crowded}}, thresholds: lowThresholds,
	}
	messages = &style{name: "messages", faults: choice.messages, opening: once, lengths: anyLength, loads: anyLoad, thresholds: anyThresholds}
	requests = &style{name: "messages", faults: choice.messages, opening: once, lengths: shortLength, loads: applicationLoad, thresholds: anyThresholds}
)

var (
	// Each operation of an application passes through several services, and costs as much CPU time.
	// Its faults wait for requests, which must keep coming.
	steady  = load{real: runspec.Traffic{Clients: values{"8..32"}, Rate: values{"100..1000"}}, simulated: runspec.Traffic{Clients: values{"8..24"}, Rate: values{"25..60"}}}
	grouped = load{real: steady.real, simulated: runspec.Traffic{Clients: values{"8..24"}, Rate: values{"25..60"}, Clump: values{"50ms..300ms"}}}
	// A worker that is always behind never meets the writes that are still in progress.
	trickle = load{real: runspec.Traffic{Clients: values{"8..32"}, Rate: values{"10..50"}}, simulated: runspec.Traffic{Clients: values{"8..24"}, Rate: values{"8..16"}}}

	applicationLoad = weights[load]{{1, steady}, {1, grouped}}
)

// applications holds the styles for several roles that are no replicated store. Their mistakes are
// mostly in what they do between two requests.
var applications = weights[*style]{
	{3, requests},
	{3, &style{
		name: "messages at a low rate", faults: choice.messages,
		lengths: weights[time.Duration]{{1, 30 * time.Second}}, loads: weights[load]{{1, trickle}}, thresholds: anyThresholds,
	}},
	{1, &style{name: "messages and swarm", faults: choice.messagesAndAll, lengths: shortLength, loads: applicationLoad, thresholds: anyThresholds}},
	{1, &style{name: "swarm", faults: choice.all, lengths: shortLength, loads: applicationLoad, thresholds: anyThresholds}},
	{1, &style{name: "crash points", faults: choice.crashPoints, lengths: shortLength, loads: applicationLoad, thresholds: lowThresholds}},
	{1, &style{
		name: "races", faults: choice.all, holds: true,
		lengths: weights[time.Duration]{{1, 12 * time.Second}}, loads: weights[load]{{1, crowded}}, thresholds: lowThresholds,
	}},
}

// A client of a test template runs one command at a time.
var (
	fewCommands  = runspec.Traffic{Clients: values{"2..8"}}
	manyCommands = runspec.Traffic{Clients: values{"8..32"}}
	commandLoad  = weights[load]{{3, load{fewCommands, fewCommands}}, {1, load{manyCommands, manyCommands}}}
)

// commands holds the styles for test templates.
var commands = weights[*style]{
	{3, &style{name: "swarm", faults: choice.all, lengths: lagLength, loads: commandLoad, thresholds: anyThresholds}},
	{2, &style{name: "messages", faults: choice.messages, lengths: lagLength, loads: commandLoad, thresholds: anyThresholds}},
	{2, &style{name: "bursts", faults: choice.bursts, minNodes: 3, lengths: lagLength, loads: commandLoad, thresholds: anyThresholds}},
	{1, &style{name: "lag", faults: choice.lag, minNodes: 3, lengths: lagLength, loads: commandLoad, thresholds: lowThresholds}},
	{1, &style{name: "crash points", faults: choice.crashPoints, lengths: lagLength, loads: commandLoad, thresholds: lowThresholds}},
}

// The load of WebAssembly nodes. A higher one finds little more, and costs in proportion.
var wasmLoad = weights[load]{{1, load{simulated: runspec.Traffic{
	Clients: values{"1n", "2n", "3n"}, Rate: values{"40..200"}, Clump: values{"0s", "50ms", "200ms"},
}}}}

// sensitive lists the workloads that notice a single stale read or lost write among many features.
var sensitive = [][]use{{randomRequests, ranges, currentRegisters, randomRequests, leases, appends}}

// wasm holds the styles for WebAssembly nodes. The smallest cluster that survives a failure is the
// fastest.
var wasm = weights[*style]{
	{6, &style{name: "bursts", faults: choice.bursts, minNodes: 3, maxNodes: 3, workloads: sensitive, loads: wasmLoad}},
	{2, &style{name: "bursts", faults: choice.bursts, minNodes: 3, workloads: sensitive, loads: wasmLoad}},
	{4, &style{name: "bursts", faults: choice.bursts, minNodes: 3, maxNodes: 3, loads: wasmLoad}},
	{4, &style{name: "one fault", faults: choice.oneKind, maxNodes: 3, loads: wasmLoad}},
	{1, &style{name: "one fault", faults: choice.oneKind, loads: wasmLoad}},
	{2, &style{name: "swarm", faults: choice.all, maxNodes: 3, workloads: sensitive, loads: wasmLoad}},
	{1, &style{name: "swarm", faults: choice.all, loads: wasmLoad}},
}

// The styles of runs whose faults are fixed: by a plan, a planted bug, or --nemesis in a search.
var (
	fixedUnmodified   = weights[*style]{{1, &style{faults: choice.all, loads: weights[load]{{2, light}, {2, crowded}}, thresholds: anyThresholds}}}
	fixedApplications = weights[*style]{{1, &style{faults: choice.all, loads: applicationLoad, thresholds: anyThresholds}}}
	fixedCommands     = weights[*style]{{1, &style{faults: choice.all, loads: commandLoad, thresholds: anyThresholds}}}
	fixedWasm         = weights[*style]{{1, &style{faults: choice.all, loads: wasmLoad}}}
)

// burstKinds holds the kinds of fault that bursts are made of. Those that end or interrupt a
// leader's term come more often.
var burstKinds = weights[string]{
	{2, "kill"},
	{3, "power"},
	{3, "pause"},
	{3, "partition"},
	{2, "hold-traffic"},
	{2, "hold-thread"},
	{2, "disk-slow"},
	{2, "membership"},
	{1, "transfer"},
	{1, "disk-error"},
	{1, "clock"},
	{1, "delay"},
	{1, "cpu"},
	{1, "kill-snapshot"},
}

package pick

import (
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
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
	peers              bool // it takes a cluster, if the store can have one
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
	idle       bool // its runs mostly wait, and are longer than the options say
	torn       bool // its faults tear writes
	opening    opening
}

// opening says how many runs of a style a soak begins with.
type opening int

const (
	once  opening = iota
	twice         // in the simulation, each with half its length; otherwise once
	thrice
	perDisk    // one for each disk model
	perPortion // one for each portion of the faults
	onlyOnce   // one, and the style has no further run
)

// A load is how clients use the store on real nodes, and in the simulation.
type load struct{ real, simulated runspec.Traffic }

// thresholds says how the store's options with a range are picked.
type thresholds int

const (
	someDefault  thresholds = iota // half of them keep their default
	manyLowest                     // all vary, and half of them are at their lower bound
	mostLowest                     // nearly all are
	lowLimits                      // those with a wide range are low, so that even a short run sees rare work
	lowestLimits                   // those are at their lower bound, for a run with few operations
	someLow                        // half of them are low, since one low limit can hide what another shows
	usualLimits                    // no compaction or snapshot then hides what a fault did to a log
)

// withLimits returns some options with those of the store's that have a range picked anew.
func (s Series) withLimits(o runspec.Options, limits thresholds) runspec.Options {
	if limits == someDefault {
		return o
	}
	return o.WithRanges(s.System, s.Options.Set, func(option systemfile.Option) string {
		switch r := history.Rand(o.Seed, "vary/limits/"+option.Name); {
		case limits == manyLowest && r.Float64() < 0.5, limits == mostLowest && r.Float64() < 0.85, limits == lowestLimits && option.Vary.Low() != nil:
			return option.Vary.Bound(false)
		case limits == manyLowest, limits == mostLowest:
			return option.Vary.Pick(r)
		case option.Vary.Low() != nil && (limits == lowLimits || limits == someLow && r.IntN(2) == 0):
			return option.Vary.Low().Pick(r)
		}
		return ""
	})
}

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
	anyLoad       = weights[load]{{2, light}, {1, crowded}, {1, sparse}, {1, spells}}
	anyThresholds = weights[thresholds]{{1, someDefault}, {1, manyLowest}}
	lowThresholds = weights[thresholds]{{1, manyLowest}} // with its defaults, a store never fills a log in a short run

	// A crash often loses a single write, which these workloads notice.
	lossDetectors = [][]use{{lastingSets, appends}, {lastingRegisters}}
	// Clients of these read and write the same few keys at once, and notice any wrong order.
	contended = [][]use{{currentRegisters, appends, lastingSets}}
	// A node that catches up must carry over what it holds for its clients, such as their watches.
	stateful = [][]use{{ranges, leases}, {watches}}
)

// unmodified holds the styles with random faults for real nodes, and for the same programs in the
// simulation. More than three nodes pass no further crash points, and only slow a run down.
var unmodified = weights[*style]{
	{5, &style{
		name: "crash points", faults: choice.crashPoints, maxNodes: 3,
		lengths: anyLength, loads: weights[load]{{4, sparse}, {2, crowded}, {2, spells}, {1, full}}, thresholds: weights[thresholds]{{1, someDefault}, {4, manyLowest}},
	}},
	{3, &style{name: "lag", faults: choice.lag, minNodes: 3, lengths: weights[time.Duration]{{7, 20 * time.Second}, {1, long}}, loads: weights[load]{{1, full}}, thresholds: lowThresholds}},
	{2, &style{name: "bursts", faults: choice.bursts, minNodes: 3, lengths: anyLength, loads: anyLoad, thresholds: anyThresholds}},
	{5, swarm},
	{5, messages},
}

var (
	swarm = &style{name: "swarm", faults: choice.all, lengths: anyLength, loads: anyLoad, thresholds: anyThresholds}
	// messages is also an item of a soak.
	messages = &style{name: "messages", faults: choice.messages, lengths: anyLength, loads: anyLoad, thresholds: anyThresholds}
)

var (
	// Each operation of an application passes through several services, and costs as much CPU time.
	// Its faults wait for requests, which must keep coming.
	steady  = load{real: runspec.Traffic{Clients: values{"8..32"}, Rate: values{"100..1000"}}, simulated: runspec.Traffic{Clients: values{"8..24"}, Rate: values{"25..60"}}}
	grouped = load{real: steady.real, simulated: runspec.Traffic{Clients: values{"8..24"}, Rate: values{"25..60"}, Clump: values{"50ms..300ms"}}}
	// A worker that is always behind never meets the writes that are still in progress.
	trickle = load{real: runspec.Traffic{Clients: values{"8..32"}, Rate: values{"10..50"}}, simulated: runspec.Traffic{Clients: values{"8..24"}, Rate: values{"8..16"}}}

	applicationLoad = weights[load]{{2, steady}, {2, grouped}, {1, trickle}}
)

// A client of a test template runs one command at a time.
var (
	fewCommands  = runspec.Traffic{Clients: values{"2..8"}}
	manyCommands = runspec.Traffic{Clients: values{"8..32"}}
	commandLoad  = weights[load]{{3, load{fewCommands, fewCommands}}, {1, load{manyCommands, manyCommands}}}
)

// The load of WebAssembly nodes. A higher one finds little more, and costs in proportion.
var wasmLoad = weights[load]{{1, load{simulated: runspec.Traffic{
	Clients: values{"1n", "2n", "3n"}, Rate: values{"40..200"}, Clump: values{"0s", "50ms", "200ms"},
}}}}

// sensitive lists the workloads that notice a single stale read or lost write among many features.
var sensitive = [][]use{{randomRequests, ranges, currentRegisters, randomRequests, leases, appends}}

// wasm holds the styles for WebAssembly nodes. Most are brief ones, since the smallest cluster that
// survives a failure is the fastest. Some kinds of fault check the store's response only while no
// other is active.
var wasm = weights[*style]{{10, briefBursts}, {3, briefEachFault}, {1, diskErrors}, {3, briefEachWorkload}, {3, swarm}}

// fixed is the style of runs whose faults are fixed: by a plan, a planted bug, or --nemesis in a
// search.
var fixed = &style{faults: choice.all, loads: weights[load]{{2, light}, {2, crowded}}, thresholds: anyThresholds}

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

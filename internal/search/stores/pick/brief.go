package pick

import (
	"cmp"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/workloads"
)

// This file has the styles of a simulated soak of the reference node. Its runs cost about a CPU
// second each, so that one round of all styles is quick enough to test each change.

// Brief is like [Series.Run] for such a soak. Each round of [Series.BriefRound] runs has every
// style and every workload.
func (s Series) Brief(n uint64, seed int64) (o runspec.Options, name string) {
	o, name = s.runFrom(s.briefStyles().cards(), n, seed)
	if !o.Fixed.Disk {
		o.Disk = values(harness.DiskModels).Pick(history.Rand(seed, "soak/disk"))
	}
	return o, name
}

// BriefRound returns the number of runs in a round of [Series.Brief].
func (s Series) BriefRound() int { return len(s.briefStyles().cards()) }

// Broad returns the options of one brief run of a workload, and the name of its style. It is for a
// deployment that gets only a few runs, and has had n of them. Crashes alternate with failovers.
func (s Series) Broad(workload string, n uint64, seed int64) (o runspec.Options, name string) {
	if w, _ := runspec.FindWorkload(workload); w.OpTimeout > 0 { // few of its slow operations would end between crashes
		return s.alone(mild, workload, seed)
	}
	return s.alone(broad[n%uint64(len(broad))], workload, seed)
}

// Storm is like [Series.Broad], but the run is a storm.
func (s Series) Storm(workload string, n uint64, seed int64) (o runspec.Options, name string) {
	s.Workloads = []string{workload}
	o, name = s.runFrom([]*style{storms}, n, seed)
	return o.WithoutCostly(s.Options.Set), name
}

// Mild is like [Series.Broad], but no node exits, and the cluster is available for most of the run.
// It is for a workload that had no verdict under harsher faults. Each attempt is longer.
func (s Series) Mild(workload string, attempt int, seed int64) (o runspec.Options, name string) {
	return s.alone(brief(time.Duration(1+attempt)*mild.lengths[0].value, *mild), workload, seed)
}

// alone returns a run of a style and a workload, without the settings that multiply its cost.
func (s Series) alone(st *style, workload string, seed int64) (o runspec.Options, name string) {
	s.Workloads = []string{workload}
	o, name = s.runFrom([]*style{st}, 0, seed)
	if o.Set[workloads.LargestOption] == workloads.SmallValues && s.Options.Set[workloads.LargestOption] == "" { // large ones take other paths
		o.Set[workloads.LargestOption] = "64kB"
	}
	return o.WithoutCostly(s.Options.Set), name
}

// briefStyles returns one round of styles.
func (s Series) briefStyles() weights[*style] {
	return append(weights[*style]{{len(s.Workloads), briefEachWorkload}}, briefRound...)
}

var (
	// Some clients reach each node while the others wait, and their operations overlap.
	overlapping = weights[load]{{1, load{simulated: runspec.Traffic{Clients: values{"9..18"}, Rate: values{"60..90"}, Clump: values{"50ms..150ms"}}}}}
	// Just enough operations for a verdict, where each is expensive.
	frugal = weights[load]{{1, load{simulated: runspec.Traffic{Clients: values{"9..12"}, Rate: values{"50"}}}}}
	// About as few, but back to back, so that they race as they do at full load.
	volleys = weights[load]{{1, load{simulated: runspec.Traffic{Clients: values{"8..9"}, Rate: values{"80"}, Clump: values{"500ms..800ms"}}}}}
	// Requests wait for a leader that is slow or has just been deposed.
	pressing = weights[load]{{1, load{simulated: runspec.Traffic{Clients: values{"18..30"}, Rate: values{"100..160"}}}}}

	noSnapshots   = weights[thresholds]{{1, usualLimits}}
	someSnapshots = weights[thresholds]{{1, usualLimits}, {1, lowLimits}}

	// In these, a single stale read is a violation.
	staleDetectors = [][]use{{currentRegisters, currentSets, appends}}
)

// only returns the [style.workloads] of a style that takes turns at some workloads.
func only(names ...string) [][]use {
	return [][]use{{func(allowed []string) []string {
		return lists.Filter(names, func(name string) bool { return slices.Contains(allowed, name) })
	}}}
}

// brief completes a style for short runs. By default, they have three nodes that take snapshots
// often, and operations that overlap.
func brief(length time.Duration, st style) *style {
	st.scenarios, st.lengths, st.maxNodes = true, weights[time.Duration]{{1, length}}, cmp.Or(st.maxNodes, 3)
	if st.loads == nil {
		st.loads = overlapping
	}
	if st.thresholds == nil {
		st.thresholds = weights[thresholds]{{1, lowLimits}}
	}
	return &st
}

var (
	broad = []*style{
		brief(5*time.Second, style{name: "crashes", faults: scenarioGroups("crashes"), minNodes: 3, loads: frugal}),
		brief(5*time.Second, style{name: "failovers", faults: among(scenarioGroups("failovers"), takeovers...), minNodes: 3, loads: volleys}),
	}
	briefBursts       = brief(10*time.Second, style{name: "bursts", faults: choice.bursts, workloads: sensitive})
	briefEachWorkload = brief(6*time.Second, style{name: "each workload", faults: among(scenarioGroups("failovers"), "partition", "kill"), allWorkloads: true})
	briefEachFault    = brief(20*time.Second, style{name: "each fault", faults: choice.eachFault, workloads: lossDetectors, loads: frugal})
	mild              = brief(4*time.Second, style{name: "mild faults", faults: among(scenarioGroups(nemesis.EachFault), "partition", "pause"), minNodes: 3, loads: frugal})
)

// briefRound holds the styles of a round, besides one run for each workload.
var briefRound = weights[*style]{
	// Many features at once.
	{12, briefBursts},
	{6, brief(8*time.Second, style{name: "failovers", faults: scenarioGroups("failovers", "restarts"), workloads: sensitive})},
	{3, briefEachFault},

	// A leader is deposed, and does not know it yet.
	{6, brief(12*time.Second, style{name: "pauses", faults: among(scenarioGroups("failovers"), "pause"), workloads: only("register"), loads: pressing})},
	{9, brief(10*time.Second, style{name: "elections", faults: scenarioGroups("elections"), workloads: staleDetectors})},

	// Guarantees that depend on time.
	{3, brief(10*time.Second, style{name: "clocks", faults: scenarioGroups("clocks"), workloads: staleDetectors})},
	{3, brief(8*time.Second, style{name: "clocks", faults: among(scenarioGroups("clocks"), "clock"), workloads: only("leases", "ttl", "leases")})},
	{2, brief(10*time.Second, style{name: "pauses", faults: among(choice.bursts, "pause"), workloads: only("leases", "ttl")})},
	{1, brief(10*time.Second, style{name: "restarts", faults: scenarioGroups("restarts"), workloads: only("stale-bound")})},

	// Nodes join, leave and catch up.
	{2, brief(10*time.Second, style{name: "lag", faults: func(choice) []string { return []string{nemesis.Lag} }, workloads: stateful})},
	{5, brief(8*time.Second, style{name: "five nodes", faults: among(choice.bursts, "partition", "hold-traffic", "membership", "kill", "transfer"), maxNodes: 5, workloads: staleDetectors})},

	// Disks. No peer can repair what a single node has lost.
	{3, brief(10*time.Second, style{name: "crashes", faults: scenarioGroups("crashes"), workloads: writeDetectors, thresholds: someSnapshots, torn: true})},
	{5, brief(15*time.Second, style{name: "crashes", faults: scenarioGroups("crashes"), maxNodes: 1, workloads: writeDetectors, thresholds: someSnapshots, torn: true})},
	{2, brief(8*time.Second, style{name: "disk errors", faults: scenarioGroups("disk-errors"), workloads: only("list-append", "changes")})},
	{2, brief(15*time.Second, style{name: "disk errors", faults: scenarioGroups("disk-errors"), maxNodes: 1, workloads: lossDetectors, thresholds: noSnapshots})},
	{3, brief(10*time.Second, style{name: "damage", faults: among(scenarioGroups(nemesis.EachFault), "bit-flip", "truncate"), workloads: only("set", "list-append", "changes")})},
}

// among returns the faults of a style that picks among only some kinds.
func among(faults func(choice) []string, kinds ...string) func(choice) []string {
	return func(c choice) []string {
		c.candidates = c.only(kinds...)
		return faults(c)
	}
}

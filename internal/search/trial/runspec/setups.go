package runspec

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/internal/systemfile"
	"rift/nemesis"
	"rift/workloads"
)

// The load under which crash states are tried. On real nodes, time is what costs, and in the
// simulation each operation does.
const (
	crashClients       = 4
	crashRate          = 1000
	simulatedCrashRate = 200
)

// ForCrashes returns the options with the settings under which a store does its rare work most
// often: each range of the system's options is at its lower bound. It keeps those that are fixed.
func (o Options) ForCrashes(s harness.System) Options {
	file := variationsOf(s)
	o = o.WithRanges(s, o.Set, func(option systemfile.Option) string { return option.Vary.Bound(false) })
	if FeatureOf(o.Workload) == history.LargeValues {
		o = o.WithDefaults(map[string]string{workloads.MixOption: workloads.CrashMix})
	}
	if !o.Fixed.Clients && file.Vary.Clients == nil {
		o.Concurrency = strconv.Itoa(max(crashClients, 2*o.Nodes))
	}
	switch {
	case o.Fixed.Rate:
	case file.Vary.Rate != nil:
		o = o.WithLoad(s, Traffic{})
	case o.Engine == history.Native && o.Nodes > 1: // much of the run waits for a failover
		o.Rate = o.slowed(simulatedCrashRate / 2)
	case o.Engine == history.Native:
		o.Rate = simulatedCrashRate
	default:
		o.Rate = crashRate
	}
	return o
}

// CrashSizes returns the cluster sizes whose crash states differ: one node if the system allows
// that, and the smallest cluster that survives a crash, or else its largest.
func (o Options) CrashSizes(s harness.System) (sizes []int) {
	var all []int
	lowest, _ := o.Sizes(s).Lowest()
	for _, size := range lowest {
		all = append(all, o.Resized(size).Nodes)
	}
	if slices.Sort(all); all[0] == 1 {
		sizes = append(sizes, 1)
	}
	size := all[len(all)-1]
	if at := slices.IndexFunc(all, func(n int) bool { return n > nemesis.SmallCluster }); at >= 0 {
		size = all[at]
	}
	return slices.Compact(append(sizes, size))
}

// CrashDisks returns the disk models on which the system keeps its guarantees. The default comes
// first, and then those that differ most from it.
func (o Options) CrashDisks(s harness.System) []string {
	stated := variationsOf(s).Vary.Disk
	switch {
	case o.Disk != "" && o.Disk != AutoDisk:
		return []string{o.Disk}
	case len(stated) == 0:
		return []string{DefaultDisk}
	}
	return slices.DeleteFunc([]string{DefaultDisk, "strict", "btrfs", "xfs"}, func(disk string) bool { return !slices.Contains(stated, disk) })
}

// Alternatives returns the options once for each other value that the system lists for one of its
// own. Two more have the default in place of every second range: defaults seldom lead to other
// crash points, but a lower bound may keep a store from getting that far. It keeps the options in
// given.
func (o Options) Alternatives(s harness.System, given map[string]string) (all []Options) {
	defaults, ranges := []Options{o, o}, 0
	for _, option := range variationsOf(s).Options {
		if _, fixed := given[option.Name]; fixed {
			continue
		}
		values, ranged := option.Vary.Lowest()
		if ranged {
			half := &defaults[ranges%len(defaults)]
			half.Set, ranges = maps.Clone(half.Set), ranges+1
			delete(half.Set, option.Name)
		}
		for _, value := range values {
			if value == cmp.Or(o.Set[option.Name], option.Default) {
				continue
			}
			other := o
			other.Set = merged(o.Set, map[string]string{option.Name: value})
			all = append(all, other)
		}
	}
	return append(all, defaults[:min(ranges, len(defaults))]...)
}

// CanAim reports whether a fault of the test can have a target.
func (s Spec) CanAim(kind, target string) bool {
	setting := nemesis.Setting{Test: s.Test, Abilities: harness.Abilities(s.System)}
	return !s.lacksLeader(target) && nemesis.Fit([]history.PlannedFault{{Kind: kind, Target: target}}, setting) == nil
}

// ResumesFirstStart reports whether a first start that was cut short can simply be repeated. It
// cannot if it has its own commands.
func (s Spec) ResumesFirstStart() bool {
	file := fileOf(s.System)
	resumes := !file.HasFormingSteps()
	for _, role := range file.Roles {
		resumes = resumes && role.First.IsZero()
	}
	return resumes
}

// BuiltNodes returns the nodes of a test that run the user's own code: those whose images Rift
// builds from a Dockerfile.
func BuiltNodes(s Spec) (nodes []string) {
	names := harness.NodeNames(len(s.Test.Roles))
	for _, role := range fileOf(s.System).Roles {
		for i, name := range s.Test.Roles {
			if name == role.Name && role.Dockerfile != "" {
				nodes = append(nodes, names[i])
			}
		}
	}
	return nodes
}

// RefusedOperations returns the names of the admin operations that a system must refuse.
func RefusedOperations(s harness.System) (names []string) {
	for _, o := range fileOf(s).Admin {
		if len(o.Refused) > 0 {
			names = append(names, o.Name)
		}
	}
	return names
}

// Unpromised returns the classes of faults for which a system promises nothing with some options.
func Unpromised(s harness.System, options map[string]string) (classes faultclass.Set) {
	if system, ok := s.(interface{ Unpromised(history.Test) []string }); ok {
		for _, name := range system.Unpromised(history.Test{Options: options}) {
			classes |= faultclass.SetOf(faultclass.Class(name))
		}
	}
	return classes
}

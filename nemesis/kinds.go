// Package nemesis breaks things on purpose. It has the list of all kinds of fault, draws a schedule
// of faults from a seed, reads and writes plans as text, and carries them out.
//
// A fault that did nothing is worse than none, because it makes a pass look earned. So each fault
// measures its own effect from outside, when it is put in and when it is taken out, and returns the
// figures as evidence. A fault acts on hosts (a process and a network namespace), needs nothing
// inside the image, and works on programs that were never built for testing.
//
// Read Kinds first, then Schedule and Runner. What a fault is stands in internal/fault, and each
// family of faults has a package beside it. To add a kind, write one file with its Kind in its
// family, and one line in Kinds.
package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"

	"rift/harness/history"
	"rift/nemesis/internal/clocks"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/members"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/processes"
	"rift/nemesis/internal/resources"
	"rift/nemesis/internal/shards"
)

// Kinds are all kinds of fault, in the order in which they are listed.
var Kinds = []fault.Kind{
	processes.Kill,
	processes.Restart,
	processes.Upgrade,
	processes.CrashLoop,
	processes.KillSnapshot,
	processes.Pause,
	processes.Freeze,
	network.Partition,
	network.Delay,
	network.Loss,
	network.Duplicate,
	network.Reorder,
	network.Corrupt,
	network.Bandwidth,
	clocks.Kind,
	resources.CPU,
	resources.Memory,
	resources.Files,
	disks.Power,
	disks.Error,
	disks.Full,
	disks.Slow,
	disks.BitFlip,
	disks.Truncate,
	members.WipeNode,
	members.Change,
	members.Transfer,
	members.LeaderKill,
	shards.Reshard,
}

// builtInKinds are the Kinds before any is added.
var builtInKinds = slices.Clone(Kinds)

func builtIn(name string) bool { return slices.ContainsFunc(builtInKinds, named(name)) }

// named returns a function that reports whether a kind has the name.
func named(name string) func(fault.Kind) bool {
	return func(k fault.Kind) bool { return k.Name == name }
}

// Find looks a kind of fault up by its name.
func Find(name string) (fault.Kind, error) {
	var names []string
	for _, k := range AllKinds() {
		if k.Name == name {
			return k, nil
		}
		names = append(names, k.Name)
	}
	return fault.Kind{}, fault.UnknownError{Field: "fault", Given: name, Allowed: names}
}

// Harmless names the kinds of fault that damage no data, and whose effects end with them.
func Harmless() (names []string) {
	for _, k := range AllKinds() {
		if k.Harmless {
			names = append(names, k.Name)
		}
	}
	return names
}

// AimLinks finds the links that a planned fault of the network hits, for clusters that disturb
// their links themselves: which nodes it is about, the links, and both in words. It asks the
// cluster for its nodes, which of them run, and who leads.
func AimLinks(ctx context.Context, c fault.Cluster, p history.PlannedFault, r *rand.Rand) (nodes []string, links [][2]string, text string, err error) {
	kind, err := Find(p.Kind)
	if err != nil {
		return nil, nil, "", err
	}
	made, err := kind.New(p)
	if err != nil {
		return nil, nil, "", err
	}
	return network.AimLinks(ctx, c, made, r)
}

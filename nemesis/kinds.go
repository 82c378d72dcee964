// Package nemesis injects faults. It lists the kinds of fault, generates schedules from a seed,
// parses and formats plans, and runs them.
//
// # Plans
//
// A plan is a list of [history.PlannedFault]. [Expand] parses one from text, and [Schedule] and
// [Swarm] generate one from a seed. The same seed always gives the same plan. A [Runner] injects
// and heals the faults of a plan on a [Cluster]. Faults in the same lane run one after another, and
// lanes run concurrently.
//
// # Evidence
//
// A fault that did nothing is worse than no fault, because it makes a pass look meaningful. So
// every fault measures its own effect from outside when it is injected and when it is healed, and
// returns the result as [history.Evidence]. Faults act on a node's processes, network namespace and
// disk. They need nothing inside its image, and work on programs that were not built for testing.
//
// # Custom faults
//
// To add a fault, implement [Fault], describe it with a [Kind], and register that with
// rift/cmd/riftcmd.Fault; docs/examples/tickets has an example. A system file can also define
// faults as commands; see [Own]. The built-in kinds live in one internal package per family, and
// are listed in [Kinds].
package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/nemesis/internal/clocks"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/members"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/pods"
	"rift/nemesis/internal/processes"
	"rift/nemesis/internal/resources"
	"rift/nemesis/internal/shards"
)

// Kinds lists the kinds of fault that work on any cluster, in display order. See also [AllKinds].
var Kinds = asBases([]Kind{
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
	network.Hold,
	network.Close,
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
	disks.BadWrite,
	members.WipeNode,
	members.Change,
	members.UnsafeRemove,
	members.Transfer,
	members.LeaderKill,
	shards.Reshard,
})

// builtInKinds holds Kinds as it was before any custom kind was added.
var builtInKinds = slices.Clone(Kinds)

func builtIn(name string) bool { return slices.ContainsFunc(builtInKinds, named(name)) }

// named returns a function that reports whether a kind has the name.
func named(name string) func(Kind) bool {
	return func(k Kind) bool { return k.Name == name }
}

// Find returns the kind with the given name, or an [UnknownError].
func Find(name string) (Kind, error) {
	if k := lookUp(name); k != nil {
		return *k, nil
	}
	return Kind{}, UnknownError{Field: "fault", Given: name, Allowed: lists.Map(AllKinds(), func(k Kind) string { return k.Name })}
}

// lookUp returns the kind with the given name, or nil. It copies none, since kinds are large and
// planning a run looks up thousands.
func lookUp(name string) *Kind {
	for _, kinds := range kindLists() {
		for i := range kinds {
			if kinds[i].Name == name {
				return &kinds[i]
			}
		}
	}
	return nil
}

// Harmless returns the names of the kinds that damage no data, and whose effects end with the heal.
func Harmless() (names []string) {
	for _, k := range AllKinds() {
		if k.Harmless {
			names = append(names, k.Name)
		}
	}
	return names
}

// AimLinks resolves the target of a planned network fault, for clusters that disturb their links
// themselves. It returns the affected nodes, the links, and a description. It asks the cluster for
// its nodes, which of them are running, and the leader.
func AimLinks(ctx context.Context, c Cluster, p history.PlannedFault, r *rand.Rand) (nodes []string, links [][2]string, text string, err error) {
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

// KubernetesKinds lists the kinds of fault that need Kubernetes. They are not in [Kinds], so a
// swarm uses them only if they are named.
var KubernetesKinds = asBases([]Kind{pods.Evict, pods.Delete, pods.Drain, pods.Lose, pods.StopOperator})

// SimulatedKinds lists the kinds of fault that only the simulation of unmodified programs has.
var SimulatedKinds = asBases([]Kind{processes.HoldThread})

// AllKinds returns [Kinds], the faults that [Learn] has added, [SimulatedKinds], [ObjectKinds] and
// [KubernetesKinds].
func AllKinds() []Kind { return slices.Concat(kindLists()...) }

func kindLists() [][]Kind {
	return [][]Kind{Kinds, learnedKinds(), SimulatedKinds, ObjectKinds, KubernetesKinds}
}

// Types for [KubernetesKinds].
type (
	// Kubernetes is what the pod faults need from a cluster. Its methods look up a node's pod
	// (Pod), remove pods (Evict, Delete), take a machine away (Cordon, Isolate, ReachesAPI), and
	// find the operator's processes (Operator).
	Kubernetes = pods.Kubernetes
	// A Pod has a pod's Name and UID, and its Machine once it is scheduled. Unschedulable is set if
	// the scheduler found no machine for it.
	Pod = pods.Pod
	// Undo is a func(context.Context) error that reverts a change. It may be called again after an
	// error.
	Undo = pods.Undo
)

// AbilityOperator is the ability of a system that an operator manages.
const AbilityOperator = pods.AbilityOperator

// ErrProtected reports that a pod or machine must not be hit now. The fault is skipped.
var ErrProtected = pods.ErrProtected

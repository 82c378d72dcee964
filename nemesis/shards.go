package nemesis

import (
	"context"
	"slices"

	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/processes"
	"rift/nemesis/internal/shards"
)

// What faults know of a sharded system.
type (
	Shards      = fault.Shards
	Shard       = fault.Shard
	ShardChange = fault.ShardChange
	ShardMap    = fault.ShardMap
	ShardMove   = fault.ShardMove
	KeyRange    = fault.KeyRange
	Ownership   = fault.Ownership
)

// AbilityShards is the ability of a system to split, merge and move shards on request.
const AbilityShards = fault.AbilityShards

var (
	// ErrNoMove is the error of a fault that has waited in vain for a step of a move.
	ErrNoMove = fault.ErrNoMove
	// ErrChangeRefused marks the error of a change of shards that was certainly not made.
	ErrChangeRefused = fault.ErrChangeRefused
)

// OnMoment returns a context with which Pick calls reached when it has waited for a step of a move.
func OnMoment(ctx context.Context, reached func()) context.Context {
	return fault.OnMoment(ctx, reached)
}

// AtMove reports whether a target waits for a move, as "source/leader@freeze" does.
func AtMove(target string) bool { return fault.AtMove(target) }

// sudden are the kinds that take effect within a step of a move.
var sudden = []string{processes.Kill.Name, processes.Pause.Name, network.Partition.Name, disks.Power.Name}

// AimAtMoves lets faults wait for moves, if the choices make shards move. Kills, pauses, partitions
// and power failures whose targets were not chosen get further ones: at each step of a move, the
// leaders of its two groups, and the given targets.
func AimAtMoves(choices []Choice, targets []string) []Choice {
	if !slices.ContainsFunc(choices, func(c Choice) bool { return c.Kind.Name == shards.Reshard.Name }) {
		return choices
	}
	var moments []string
	for _, target := range append([]string{fault.MoveSource + "/" + Leader, fault.MoveTarget + "/" + Leader}, targets...) {
		for _, step := range fault.MoveSteps {
			moments = append(moments, target+"@"+step)
		}
	}
	choices = slices.Clone(choices)
	for i, c := range choices {
		if slices.Contains(sudden, c.Kind.Name) && slices.Equal(c.Targets, c.Kind.Targets) {
			choices[i].Targets = slices.Concat(c.Targets, moments)
		}
	}
	return choices
}

package harness

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"rift/harness/history"
	"rift/nemesis"
)

// Sized is a system whose options determine its number of nodes.
type Sized interface {
	Size(options map[string]string) int
}

// Sharded is a system that divides its keys among groups of nodes. The nodes of its ClientRole are
// its gateways.
type Sharded interface {
	Roled
	// Groups lists the roles that form replica groups, each with its own leader.
	Groups(t history.Test) []string
	// Movers lists, as fault targets, the nodes involved in a move besides its two groups.
	Movers() []string
	// Fits returns an error if the workload cannot be checked with these options.
	Fits(workload string, options map[string]string) error
	// KeyOf returns a split key that keeps all keys of op in one shard.
	KeyOf(op history.Op, t history.Test) string
	// ShardMap fetches the current shard map from a gateway.
	ShardMap(ctx context.Context, gateway Node) (nemesis.ShardMap, error)
	// Reshard asks a gateway to start a change. If the error wraps [ErrDidNotHappen], the change
	// has not started.
	Reshard(ctx context.Context, gateway Node, c nemesis.ShardChange) error
	// Ownership returns the ranges that a member's group owns, according to that member.
	Ownership(ctx context.Context, member Node) (nemesis.Ownership, error)
}

// StateGateway is the [history.View] state of a gateway that is ready.
const StateGateway = "gateway"

// GroupsOf returns the replica groups of a system that has the method Groups of [Sharded], and nil
// for any other.
func GroupsOf(s System, t history.Test) []string {
	if grouped, ok := s.(interface{ Groups(history.Test) []string }); ok {
		return grouped.Groups(t)
	}
	return nil
}

// GroupTurns picks the group whose leader a fault targets when it names no role. The zero value is
// ready to use.
type GroupTurns struct{ turn atomic.Uint64 }

// Next returns the test's groups in rotation, starting at one chosen by the seed. It returns "" if
// there are none.
func (g *GroupTurns) Next(t history.Test) string {
	if len(t.Groups) == 0 {
		return ""
	}
	return t.Groups[(uint64(t.Seed)+g.turn.Add(1))%uint64(len(t.Groups))]
}

// Shards returns the interface for faults that change shards or wait for a move.
func (c *Cluster) Shards() (nemesis.Shards, error) {
	return ShardsOf(c.system, c.test, c.Roster, c.record)
}

// ShardsOf adapts a [Sharded] system for faults, or returns an error if s is not sharded. record
// supplies the keys that clients use; it is nil if there are no clients.
func ShardsOf(s System, t history.Test, nodes *Roster, record *Recorder) (nemesis.Shards, error) {
	sharded, ok := s.(Sharded)
	if !ok {
		return nil, fmt.Errorf("system %s has no shards", s.Name())
	}
	return shards{sharded, t, nodes, record}, nil
}

// shards implements nemesis.Shards.
type shards struct {
	system Sharded
	test   history.Test
	nodes  *Roster
	record *Recorder
}

func (s shards) Gateways() (names []string) {
	for _, n := range s.nodes.Belonging() {
		if n.Role == s.system.ClientRole() {
			names = append(names, n.Name)
		}
	}
	return names
}

func (s shards) ActiveKey() string {
	if s.record == nil {
		return ""
	}
	return s.system.KeyOf(s.record.lastInvoked(), s.test)
}

func (s shards) Map(ctx context.Context, gateway string) (nemesis.ShardMap, error) {
	n, _ := s.nodes.Node(gateway)
	return s.system.ShardMap(ctx, n)
}

func (s shards) Change(ctx context.Context, gateway string, c nemesis.ShardChange) error {
	n, _ := s.nodes.Node(gateway)
	err := s.system.Reshard(ctx, n, c)
	if errors.Is(err, ErrDidNotHappen) {
		return fmt.Errorf("%w: %w", nemesis.ErrChangeRefused, err)
	}
	return err
}

func (s shards) Ownership(ctx context.Context, member string) (nemesis.Ownership, error) {
	n, _ := s.nodes.Node(member)
	return s.system.Ownership(ctx, n)
}

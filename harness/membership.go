package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/nemesis"
)

// Membership is a system whose members can be changed while it runs. An error that wraps
// [ErrDidNotHappen] means that the change definitely did not happen. A system with
// [nemesis.AbilityRefuseRemoval] also wraps [nemesis.ErrRejected] if it refuses a removal.
type Membership interface {
	// Members returns the committed configuration. It leaves each member's Node empty; the harness
	// fills it in.
	Members(ctx context.Context, nodes []Node) ([]nemesis.Member, error)
	// Joined reports whether n sees itself as a member with the given identity.
	Joined(ctx context.Context, n Node, identity string) (bool, error)
	// LaunchMember returns how to start an empty node with the given identity. The node must ask
	// the others to add it as a non-voter, and must never bootstrap a cluster of its own.
	LaunchMember(n Node, identity string, others []Node, t history.Test) (Launch, error)
	// Promote makes a member a voter, and Remove removes a member. The request is sent to via,
	// which may forward it.
	Promote(ctx context.Context, via Node, identity string) error
	Remove(ctx context.Context, via Node, identity string) error
	// Transfer transfers leadership to a member. If to is empty, the leader chooses one.
	Transfer(ctx context.Context, leader Node, to string) error
}

// Electorate adapts a real or simulated cluster for membership and leadership faults.
type Electorate struct {
	*Roster
	System   Membership
	Test     history.Test
	Machines Machines
	Believed *nemesis.MembershipView // shared by all faults of a run
}

// Machines runs the nodes of an [Electorate].
type Machines interface {
	// Host returns the node's running process, or false if the node is down.
	Host(node string) (nemesis.Host, bool)
	// Start starts a node that is down.
	Start(ctx context.Context, node string) error
	// Wipe removes all data of a node that is down.
	Wipe(ctx context.Context, node string) error
	// Relaunch sets how a stopped node is started from now on.
	Relaunch(ctx context.Context, node string, l Launch) error
	// Lead waits until there is a leader or ctx is done, and returns the leader's view.
	Lead(ctx context.Context) (history.View, error)
}

var _ interface {
	nemesis.Membership
	nemesis.Leadership
} = Electorate{}

// electorate adapts c for membership and leadership faults.
func (c *Cluster) electorate() (Electorate, error) {
	m, err := Reconfigurable(c.system)
	return Electorate{Roster: c.Roster, System: m, Test: c.test, Machines: c, Believed: &c.view}, err
}

// Reconfigurable returns s as a [Membership], or an error if it does not implement it.
func Reconfigurable(s System) (Membership, error) {
	m, ok := s.(Membership)
	if !ok {
		return nil, fmt.Errorf("system %s does not support membership changes or leadership transfer", s.Name())
	}
	return m, nil
}

// Membership returns the interface for membership faults.
func (c *Cluster) Membership() (nemesis.Membership, error) { return c.electorate() }

// Leadership returns the interface for leadership faults.
func (c *Cluster) Leadership() (nemesis.Leadership, error) { return c.electorate() }

// Wipe removes all data of a node that is down.
func (c *Cluster) Wipe(ctx context.Context, node string) error {
	c.wiped.Store(node, true)
	return c.hosts.Wipe(ctx, node)
}

// Relaunch sets how a stopped node is started from now on.
func (c *Cluster) Relaunch(ctx context.Context, node string, l Launch) error {
	c.mu.Lock()
	if c.launches == nil {
		c.launches = make(map[string]Launch)
	}
	c.launches[node] = l
	c.mu.Unlock()
	c.versions.Delete(node)
	return c.hosts.Relaunch(ctx, node, l)
}

// View returns the configuration as the faults last saw it.
func (e Electorate) View() *nemesis.MembershipView { return e.Believed }

// Members asks the running nodes for the committed configuration.
func (e Electorate) Members(ctx context.Context) ([]nemesis.Member, error) {
	running := slices.DeleteFunc(e.Belonging(), func(n Node) bool {
		_, up := e.Machines.Host(n.Name)
		return !up
	})
	members, err := e.System.Members(ctx, running)
	for i := range members {
		members[i].Node = e.owner(members[i].Identity)
	}
	return members, err
}

// Joined reports whether node sees itself as a member with the given identity.
func (e Electorate) Joined(ctx context.Context, node, identity string) (bool, error) {
	n, known := e.Node(node)
	if !known {
		return false, unknownNode(node)
	}
	return e.System.Joined(ctx, n, identity)
}

// Wipe removes all data of a node that is down.
func (e Electorate) Wipe(ctx context.Context, node string) error { return e.Machines.Wipe(ctx, node) }

// Rejoin starts a node with a new identity. Views, logs and faults still use the node's name.
func (e Electorate) Rejoin(ctx context.Context, node, identity string) error {
	n, known := e.Node(node)
	if !known {
		return unknownNode(node)
	}
	others := slices.DeleteFunc(e.Belonging(), func(other Node) bool { return other.Name == node })
	launch, err := e.System.LaunchMember(n, identity, others, e.Test)
	if err != nil {
		return err
	}
	if err := e.Machines.Relaunch(ctx, node, launch); err != nil {
		return err
	}
	e.enlist(node, identity)
	return e.Machines.Start(ctx, node)
}

// Promote makes a member a voter.
func (e Electorate) Promote(ctx context.Context, identity string) error {
	return e.ask(ctx, func(via Node) error { return e.System.Promote(ctx, via, identity) })
}

// Remove removes a member from the cluster.
func (e Electorate) Remove(ctx context.Context, identity string) error {
	return e.ask(ctx, func(via Node) error { return e.System.Remove(ctx, via, identity) })
}

// ask sends a request directly to the leader. Another node would forward it, and might lose the
// response.
func (e Electorate) ask(ctx context.Context, do func(via Node) error) error {
	s, err := e.Standing(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", nemesis.ErrRefused, err) // no request was sent
	}
	n, _ := e.Node(s.Leader)
	return refusal(do(n))
}

// refusal translates ErrDidNotHappen into nemesis.ErrRefused.
func refusal(err error) error {
	if errors.Is(err, ErrDidNotHappen) {
		return fmt.Errorf("%w: %w", nemesis.ErrRefused, err)
	}
	return err
}

// Standing returns the current leader and its term.
func (e Electorate) Standing(ctx context.Context) (nemesis.Standing, error) {
	v, err := e.Machines.Lead(ctx)
	return nemesis.Standing{Leader: v.Node, Term: v.Term}, err
}

// Transfer transfers leadership to the node to, or to any member if to is empty.
func (e Electorate) Transfer(ctx context.Context, leader, to string) error {
	n, known := e.Node(leader)
	if !known {
		return unknownNode(leader)
	}
	if to != "" {
		to = e.identity(to)
	}
	return refusal(e.System.Transfer(ctx, n, to))
}

func unknownNode(name string) error {
	return fmt.Errorf("unknown node %q", name)
}

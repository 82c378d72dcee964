package nemesis

import (
	"context"
	"math/rand/v2"

	"rift/harness/history"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/clocks"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
	"rift/nemesis/internal/members"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/processes"
)

// The names by which other packages know what is in the packages below internal.

// What a fault is, and what it needs.
type (
	// Host is a running node as a fault sees it, whatever started it.
	Host = fault.Host
	// Cluster is what faults need of a cluster.
	Cluster = fault.Cluster
	// Roled is a Cluster whose nodes have roles.
	Roled = fault.Roled
	// Fault is one planned fault, made ready to be carried out once.
	Fault = fault.Fault
	// Reapplier is a fault that a restart of a node undoes.
	Reapplier = fault.Reapplier
	// Reporter is a fault that does things by itself between Inject and Heal.
	Reporter = fault.Reporter
	// Teller takes down a step that a fault has just taken by itself.
	Teller = fault.Teller
	// Kind is one kind of fault.
	Kind = fault.Kind
	// Setting is what a run offers to faults, as far as it is known before anything starts.
	Setting = fault.Setting
	// Clock is the time by which faults wait, where it is not this machine's.
	Clock = fault.Clock
	// UnknownError is the error of a name that does not exist.
	UnknownError = fault.UnknownError
	// Board keeps what faults have done to the nodes, and leaves a quorum where a test asks for
	// one. The zero value is ready.
	Board = board.Board
)

// Abilities of a system under test, beyond what every system can.
const (
	AbilityMembership = members.AbilityMembership
	AbilityTransfer   = members.AbilityTransfer
	AbilitySnapshot   = processes.AbilitySnapshot
)

// Targets that name nodes.
const (
	Leader   = fault.Leader
	One      = fault.One
	Minority = fault.Minority
	Majority = fault.Majority
	All      = fault.All
	Random   = fault.Random

	Followers = fault.Followers
	Clients   = fault.Clients

	IsolateOne = fault.IsolateOne
)

// NodeTargets are the targets that Pick knows.
var NodeTargets = fault.NodeTargets

var (
	// ErrNoLeader is the error of a system that has no leader at the moment.
	ErrNoLeader = fault.ErrNoLeader
	// ErrQuorum is the error of a fault that would leave no quorum, in a test that keeps one.
	ErrQuorum = board.ErrQuorum
	// ErrEndedAtOnce is the error of a node that was started, and whose process ended at once.
	ErrEndedAtOnce = lifecycle.ErrEndedAtOnce
)

// LearnRoles has targets name these roles from now on: "postgres" is one node of that role, and
// "postgres/all" all of them. It refuses names that mean something else.
func LearnRoles(roles []string) error { return fault.LearnRoles(roles) }

// Skip is the evidence of a fault that had nothing to hit.
func Skip(why string) history.Evidence { return fault.Skip(why) }

// On is the context with a clock of its own.
func On(ctx context.Context, c Clock) context.Context { return fault.On(ctx, c) }

// Pick chooses the nodes that a target means, sorted: one of NodeTargets, or nodes by their names.
// Only nodes that are up and that no other fault has taken are chosen.
func Pick(ctx context.Context, c Cluster, target string, r *rand.Rand) ([]string, error) {
	return fault.Pick(ctx, c, target, r)
}

// RefuseTime bounds how long a node may take to find its data damaged and end.
const RefuseTime = lifecycle.RefuseTime

// StartAgain starts a node that ended by itself. One whose data was damaged may refuse to start,
// and then stays down, which is no error: the board tells.
func StartAgain(ctx context.Context, c Cluster, node string) error {
	return lifecycle.StartAgain(ctx, c, node)
}

// StayDown tells, as the end of a summary, which of the nodes stay down for the rest of the run;
// nothing if none does.
func StayDown(b *Board, nodes []string) string { return lifecycle.StayDown(b, nodes) }

// ClockPath describes how the clocks of one node go wrong during a clock fault. It serves clusters
// that provide the clocks of their nodes themselves, as the simulation does.
type ClockPath = clocks.ClockPath

// AimClocks gives each of the nodes that a planned clock fault has picked its part of the skew.
func AimClocks(p history.PlannedFault, nodes []string, r *rand.Rand) (map[string]ClockPath, error) {
	return clocks.AimClocks(p, nodes, r)
}

// Disks is a cluster whose nodes' data lies on file systems that can be made to fail.
type Disks = disks.Disks

// RemoteDisks is Disks for nodes on other machines.
type RemoteDisks = disks.RemoteDisks

// Snapshotter is a cluster whose nodes can be asked to write a snapshot.
type Snapshotter = processes.Snapshotter

// What faults that change the members need of a cluster.
type (
	// Reconfigurable is a Cluster of a system whose members can be changed while it runs.
	Reconfigurable = members.Reconfigurable
	// Membership has what the faults that change the members need of a cluster.
	Membership = members.Membership
	// MembershipView is what is believed of the configuration.
	MembershipView = members.MembershipView
	// Member is a member of a cluster, as its configuration has it.
	Member = members.Member
	// Led is a Cluster whose leader can transfer its leadership.
	Led = members.Led
	// Leadership has what transfers need of a cluster.
	Leadership = members.Leadership
	// Standing has the leader and its term.
	Standing = members.Standing
)

// ErrRefused marks a change that was certainly not made.
var ErrRefused = members.ErrRefused

// Targets of membership faults and transfers.
const (
	Replace = members.Replace
	Shrink  = members.Shrink
	Promote = members.Promote
	Grow    = members.Grow
	Wipe    = members.Wipe
	Anyone  = members.Anyone
)

// Targets of a partition.
const (
	IsolateLeader    = network.IsolateLeader
	LeaderMinority   = network.LeaderMinority
	MajorityMinority = network.MajorityMinority
	Halves           = network.Halves
	Ring             = network.Ring
	Bridge           = network.Bridge
	OneWay           = network.OneWay
	Links            = network.Links
)

// Directions of a one-way partition, as seen from the node that it hits.
const (
	Outgoing = network.Outgoing
	Incoming = network.Incoming
)

// Pair is the target of a fault on the two links between any two nodes.
const Pair = network.Pair

var (
	// Shapes are the targets of a partition, the common ones first.
	Shapes = network.Shapes
	// LinkTargets are the targets of faults on packets.
	LinkTargets = network.LinkTargets
)

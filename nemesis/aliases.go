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

// The types in this file are defined in internal packages, which documentation tools do not show.
// So their comments describe the fields and methods as well.

type (
	// A Host describes a running node to a fault, however the node was started. Its fields are:
	//   - Node: the node's name, such as "n1".
	//   - PID: its first process; 0 in the simulation.
	//   - NetNS, Cgroup: the paths of its network namespace and its cgroup.
	//   - IP, Port: where it listens for peers.
	//   - Data: its data directory, as its process sees it.
	//   - Image, Stop: its container image, if any, and the signal that shuts it down.
	//   - Machine: nil, unless it runs on a remote machine. PID and paths are valid only there.
	Host = fault.Host
	// A Cluster is the view that faults have of the nodes:
	//
	//	Nodes() []string                 // all nodes in order: n1, n2, ...
	//	Host(node) (Host, bool)          // the running process, or false if the node is down
	//	Peer(node) netip.AddrPort        // where it listens for peers, even while it is down
	//	Leader(ctx) (string, error)      // waits for a leader; ErrNoLeader if there is none
	//	Kill(ctx, node) error            // sends SIGKILL and waits for the exit
	//	Start(ctx, node) error           // starts a node with its existing data
	//	Board() *Board                   // which faults hold which nodes
	//	Bridge() string                  // the Linux bridge that joins the nodes
	//	Tag() string                     // marks everything that the run creates
	//
	// Some faults need optional interfaces as well: [Roled], [Disks], [Snapshotter],
	// [Reconfigurable], [Led] and [Commander].
	Cluster = fault.Cluster
	// Roled is a [Cluster] whose nodes have roles:
	//
	//	Role(node) string                      // "" if the node has none
	//	RoleLeader(ctx, role) (string, error)  // like Leader, within one role
	Roled = fault.Roled
	// A Fault is one planned fault, ready to be injected once:
	//
	//	Inject(ctx, Cluster, *rand.Rand) (history.Evidence, error)
	//	Heal(ctx, Cluster) (history.Evidence, error)
	//
	// Inject injects the fault and measures its effect. The evidence lists the Nodes that were hit,
	// sets Proven if the fault took effect, and has a Summary. Inject must take all randomness from
	// its argument. If there is nothing to hit, it changes nothing and returns [Skip]; it may then
	// be called again.
	//
	// Heal is called even if Inject failed, and must undo whatever Inject did. It is retried until
	// its evidence is proven or skipped, or its time is up. The two methods are never called
	// concurrently.
	Fault = fault.Fault
	// Reapplier is a [Fault] that is undone when a node restarts:
	//
	//	Reapply(ctx, Cluster, node) (history.Evidence, bool, error)
	//
	// Reapply injects the fault again on a node that has just started, or returns false if the
	// fault had not hit that node.
	Reapplier = fault.Reapplier
	// Reporter is a [Fault] that takes further steps in the background. Its method Report(Teller)
	// is called once, before Inject.
	Reporter = fault.Reporter
	// A Teller records a background step of a [Reporter]:
	//
	//	func(step string, took time.Duration, e history.Evidence, err error)
	//
	// It may be called from any goroutine, from the start of Inject until Heal returns.
	Teller = fault.Teller
	// A Kind describes a kind of fault, such as kill or partition. These fields are required:
	//   - Name, Doc: its name in plans, and one sentence for `rift list`.
	//   - Targets: the valid targets; the first is the default.
	//   - Draw(r, allowed): generates a random [history.PlannedFault] with one of the allowed
	//     targets, its Args and its duration For. It must depend only on its arguments.
	//   - New(planned): validates a planned fault, and returns a [Fault].
	//
	// These tell the rest of Rift how the fault behaves:
	//   - Effects: what it does to its nodes, for checkers and reports; see [history.Effect].
	//   - Class: its column in the table of guarantees; see [history.FaultClass].
	//   - Milder: a kind without arguments that does only a part of what this one does.
	//   - Simulated: it uses nothing but the cluster's methods, so the simulation can inject it.
	//   - Base: the built-in kind that it is a copy of. Clear it if you replace New.
	//   - Harmless: it damages no data, so a system can guarantee to recover from it.
	//   - Exclusive: its nodes are down or paused, so other faults cannot hit them.
	//   - Disk: it needs lossy disks; see [Disks].
	//   - Remote: it works on nodes on remote machines.
	//   - Continual: schedules repeat it for the whole main phase.
	//   - Named: further targets, used only if a test names them.
	//
	// The optional functions Fits, Here and Able return an error if the fault cannot be used;
	// [Fit], [Here] and [Able] call them. How, Needs and Proof describe the fault for the manual.
	Kind = fault.Kind
	// A Setting describes a run before anything has started, for Kind.Fits. It has the Test, the
	// system's Abilities, whether the nodes use the machine's own disk (OwnDisk), and the fault
	// being checked (Planned), if one is planned yet.
	Setting = fault.Setting
	// A Clock replaces real time for faults that are called without a [Runner]. See [On].
	Clock = fault.Clock
	// An UnknownError reports a name that does not exist, such as a misspelled kind or target.
	// Field says what the name stands for, Given is the name, and Allowed lists the valid ones.
	UnknownError = fault.UnknownError
	// A Board tracks what faults have done to the nodes, so that overlapping faults leave each
	// other's nodes alone. The zero value is ready to use. Faults identify themselves by their
	// planned ID:
	//
	//	Claim(node, id, state) error  // reserves a node before killing or pausing it
	//	Release(node, id)             // ends the claim
	//	Impair(node, id) error        // marks a running node as unable to serve
	//	Sever(links, id) error        // marks links as cut
	//	Free(node) bool               // reports whether no fault holds the node
	//
	// After KeepQuorum, Claim, Impair and Sever return [ErrQuorum] if no quorum would be left.
	Board = board.Board
)

// Optional abilities of a system under test, as listed in Setting.Abilities.
const (
	AbilityMembership = members.AbilityMembership // its members can change while it runs
	AbilityTransfer   = members.AbilityTransfer   // it transfers leadership on request
	AbilitySnapshot   = processes.AbilitySnapshot // it writes a snapshot on request
)

// Targets that select nodes. They are resolved when the fault is injected.
const (
	Leader   = fault.Leader   // "leader": the current leader
	One      = fault.One      // "one": any one node
	Minority = fault.Minority // "minority": the largest minority, at least one node
	Majority = fault.Majority // "majority": the smallest majority
	All      = fault.All      // "all": every node
	Random   = fault.Random   // "random": a random subset of at least one node

	Followers = fault.Followers // "followers": every node but the leader
	Clients   = fault.Clients   // "clients": the links between clients and nodes

	IsolateOne = fault.IsolateOne // "isolate-one": a partition around any one node
)

// NodeTargets lists the targets from [Leader] to [Random], which [Pick] resolves.
var NodeTargets = fault.NodeTargets

var (
	// ErrNoLeader reports that the system currently has no leader.
	ErrNoLeader = fault.ErrNoLeader
	// ErrQuorum reports that a fault would leave no quorum, in a test that keeps one.
	ErrQuorum = board.ErrQuorum
	// ErrEndedAtOnce reports that a node exited immediately after it was started.
	ErrEndedAtOnce = lifecycle.ErrEndedAtOnce
)

// LearnRoles makes the roles valid targets: "postgres" is one node of that role, and "postgres/all"
// is all of them. It rejects names that are already targets.
func LearnRoles(roles []string) error { return fault.LearnRoles(roles) }

// InForce reports that a fault has been applied, and only has to be measured. If it has waited for
// a call or a message, that continues.
func InForce(ctx context.Context) { fault.InForce(ctx) }

// Types for clusters whose machines are simulated.
type (
	// MessageTrapper is a cluster that catches messages itself: its method TrapMessage takes a
	// node, a MessageFilter, and returns a MessageTrap.
	MessageTrapper = network.Trapper
	// A MessageFilter says which message to catch: the Nth with some Content, Outgoing or not, to
	// or from one of Peers.
	MessageFilter = network.MessageFilter
	// A MessageTrap waits for a message (Await), and holds it (Waiting) until Release or Close.
	MessageTrap = network.Catcher
	// ThreadHolder is a cluster that can hold a single thread: its method HoldThread takes a node
	// and the number of a call, and returns a HeldThread.
	ThreadHolder = processes.ThreadHolder
	// A HeldThread describes the thread once there is one (Thread), and lets it continue (Release).
	HeldThread = processes.HeldThread
)

// Skip returns the evidence of a fault that had nothing to hit.
func Skip(why string) history.Evidence { return fault.Skip(why) }

// On returns a context that makes faults wait on the given clock instead of real time.
func On(ctx context.Context, c Clock) context.Context { return fault.On(ctx, c) }

// Pick resolves a target to a sorted list of nodes. The target is one of [NodeTargets] or
// [Followers], optionally within a role, or a list of node names such as "n1,n3". Pick returns only
// nodes that are up and not held by another fault, so there may be fewer than the target asks for.
func Pick(ctx context.Context, c Cluster, target string, r *rand.Rand) ([]string, error) {
	return fault.Pick(ctx, c, target, r)
}

// PickAmong is like [Pick], but chooses among the nodes for which canHit returns true, whether they
// are up or not.
func PickAmong(ctx context.Context, c Cluster, target string, r *rand.Rand, canHit func(node string) bool) ([]string, error) {
	return fault.PickAmong(ctx, c, target, r, canHit)
}

// RefuseTime is how long a node may take to detect damaged data and exit.
const RefuseTime = lifecycle.RefuseTime

// StartAgain restarts a node that exited by itself. A node with damaged data may refuse to start.
// That is not an error: the board records that it stays down.
func StartAgain(ctx context.Context, c Cluster, node string) error {
	return lifecycle.StartAgain(ctx, c, node)
}

// ShutDown asks a node to shut down, unless it is down, and kills it if it does not exit in time.
func ShutDown(ctx context.Context, c Cluster, node string) error {
	return lifecycle.ShutDown(ctx, c, node)
}

// StayDown returns a suffix for a summary that names those of the nodes that stay down for the rest
// of the run, or "" if there are none.
func StayDown(b *Board, nodes []string) string { return lifecycle.StayDown(b, nodes) }

// A ClockPath describes one node's clock skew over time, for clusters that provide their nodes'
// clocks themselves, as the simulation does. Its methods take the time since the injection. Wall
// and Monotonic return the offset of each clock, and Rate the rate of the monotonic one.
type ClockPath = clocks.ClockPath

// AimClocks returns the skew that a planned clock fault gives each of the nodes.
func AimClocks(p history.PlannedFault, nodes []string, r *rand.Rand) (map[string]ClockPath, error) {
	return clocks.AimClocks(p, nodes, r)
}

// Disks is a [Cluster] whose nodes keep their data on lossy disks:
//
//	Disk(node) *lossyfs.FS  // nil if the node has none
type Disks = disks.Disks

// RemoteDisks is like [Disks], for nodes on remote machines. Only Rift's own clusters implement it.
type RemoteDisks = disks.RemoteDisks

// Snapshotter is a [Cluster] whose nodes write a snapshot on request:
//
//	Snapshot(ctx, node) error                    // waits until the snapshot is written
//	Unfinished(node) (dir, pattern, ok)          // matches the files of a partial snapshot
type Snapshotter = processes.Snapshotter

type (
	// Reconfigurable is a [Cluster] whose members can change while it runs. Its method Membership
	// returns a [Membership], or an error if the system does not support that.
	Reconfigurable = members.Reconfigurable
	// Membership lets faults change the members of a cluster:
	//
	//	Members(ctx) ([]Member, error)            // the configuration in force
	//	Joined(ctx, node, identity) (bool, error) // whether the node knows it is a member
	//	Promote(ctx, identity) error              // makes a learner a voter
	//	Remove(ctx, identity) error               // removes a member
	//	Wipe(ctx, node) error                     // deletes a stopped node's data
	//	NewIdentity(node) string                  // an identity that was never used
	//	Rejoin(ctx, node, identity) error         // starts an empty node as a learner
	//	Spares() []string                         // nodes that may be added
	//	Retire(node)                              // makes a removed node a spare
	//	View() *MembershipView                    // shared by all faults of a run
	//
	// If an error from Promote or Remove wraps [ErrRefused], the change definitely did not happen.
	// After any other error, it may have.
	Membership = members.Membership
	// A MembershipView is what the faults of a run know about the configuration: the members that
	// the nodes last reported (Told, Members), and a change whose outcome is unknown (Pending). The
	// zero value is ready to use, and it is safe for concurrent use.
	MembershipView = members.MembershipView
	// A Member is an entry in a cluster's configuration. It has an Identity, runs on a Node, and is
	// a Voter or else a learner. A node that has lost its data gets a new identity.
	Member = members.Member
	// Led is a [Cluster] that supports leadership transfer. Its method Leadership returns a
	// [Leadership], or an error if the system does not support that.
	Led = members.Led
	// Leadership lets faults transfer the leadership of a cluster:
	//
	//	Standing(ctx) (Standing, error)  // waits for a leader; ErrNoLeader if there is none
	//	Transfer(ctx, leader, to) error  // if to is "", the leader chooses
	//
	// If the leader refuses, the error wraps [ErrRefused].
	Leadership = members.Leadership
	// A Standing is a Leader and its Term.
	Standing = members.Standing
)

// ErrRefused is wrapped by the error of a membership change or leadership transfer that definitely
// did not happen.
var ErrRefused = members.ErrRefused

// Targets of the membership and transfer faults.
const (
	Replace = members.Replace // a voter loses its disk, and a new member replaces it
	Shrink  = members.Shrink  // a voter is removed until the heal
	Promote = members.Promote // a learner replaces a voter, and is promoted by the heal
	Grow    = members.Grow    // a spare node is a voter until the heal
	Wipe    = members.Wipe    // a voter loses its disk, but keeps its identity
	Secede  = members.Secede  // the leader is cut off, and asked to remove the others
	Expel   = members.Expel   // a voter is removed while it is cut off, and runs on
	Demote  = members.Demote  // a voter loses its vote while it is cut off, and runs on
	Anyone  = members.Anyone  // in a transfer, the leader chooses its successor
)

// Targets of a partition, which name its shape.
const (
	IsolateLeader    = network.IsolateLeader    // the leader is cut off from all others
	LeaderMinority   = network.LeaderMinority   // the leader is on the minority side
	MajorityMinority = network.MajorityMinority // two sides, one with a majority
	Halves           = network.Halves           // two sides, as equal as possible
	Ring             = network.Ring             // each node sees a different majority
	Bridge           = network.Bridge           // two sides, and one node that sees both
	OneWay           = network.OneWay           // one node loses one direction of its links
	Links            = network.Links            // the given links, or random ones
)

// Directions of a one-way partition, as seen from the node that it hits.
const (
	Outgoing = network.Outgoing
	Incoming = network.Incoming
)

// Pair targets both directions of the link between two random nodes.
const Pair = network.Pair

var (
	// Shapes lists the targets of a partition, the most common first.
	Shapes = network.Shapes
	// LinkTargets lists the targets of packet faults, such as delay and loss.
	LinkTargets = network.LinkTargets
)

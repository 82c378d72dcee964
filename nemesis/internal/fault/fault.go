// Package fault defines what a fault is, and has the code that several families of faults share:
// targets, arguments and their ranges, and evidence. Read Cluster, Fault and Kind first.
package fault

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/nemesis/internal/board"
)

// Host describes a running node to a fault, however the node was started.
type Host struct {
	Node string
	// Machine is where the node runs, and is set even while the node is down. It is nil for the
	// harness's own machine. The IDs and paths below are valid only on that machine.
	Machine *remote.Machine `json:"-"`
	// PID is the node's first process. It is 0 in the simulation, where faults trust the cluster's
	// own report of what happened to the process.
	PID   int
	NetNS string // path of its network namespace: /proc/PID/ns/net
	// its cgroup, relative to the root of every hierarchy: "/docker/0123"; empty if it has none of
	// its own
	Cgroup string
	IP     netip.Addr // stable across restarts
	Port   uint16     // for probes: the TCP port for peers, or for clients if it has no peers
	Data   string     // the directory that has all its data, as its process sees it
	Image  string     // of its container; empty if it has none
	Stop   string     // the signal for a graceful shutdown, such as SIGINT; empty means SIGTERM
}

// Cluster is the view that faults have of a cluster.
type Cluster interface {
	// Nodes returns all nodes in order: n1, n2, ...
	Nodes() []string
	// Host returns the node's running process, or false if the node is down.
	Host(node string) (Host, bool)
	// Peer returns the address on which the node listens for peers, even if it is down.
	Peer(node string) netip.AddrPort
	// Bridge returns the name of the Linux bridge that joins the nodes' network namespaces. The
	// bridge is in the harness's own namespace.
	Bridge() string
	// Leader returns the current leader. It waits for one until the context is done, and then
	// returns ErrNoLeader.
	Leader(ctx context.Context) (string, error)
	// Kill sends SIGKILL to the node's processes and waits until they have exited.
	Kill(ctx context.Context, node string) error
	// Start starts a node that is down, with its existing data. It returns once the process is
	// running; the node may not be ready yet.
	Start(ctx context.Context, node string) error
	// Board returns the record of which nodes are down or paused, and by which fault.
	Board() *board.Board
	// Tag identifies the run, in at most 12 lower-case letters and digits. Everything that a fault
	// creates on the machine carries it.
	Tag() string
}

// Fault is one planned fault, ready to be injected once. Its methods are called one at a time:
// Inject, then Reapply any number of times, then Heal. Heal is called even if Inject failed, and
// must undo whatever Inject did. Heal is retried while it returns an error, or evidence that is
// neither proven nor skipped. So a fault must remember a node until it has seen it recover.
type Fault interface {
	// Inject injects the fault, measures its effect and returns the evidence: the nodes it hit,
	// whether it took effect, and the measurements. It must use r for all randomness. An error
	// means that the injection failed. If there is nothing to hit, Inject changes nothing and
	// returns Skip(why); it may then be called again.
	Inject(ctx context.Context, c Cluster, r *rand.Rand) (history.Evidence, error)
	// Heal removes the fault and verifies that its effect is gone.
	Heal(ctx context.Context, c Cluster) (history.Evidence, error)
}

// Reapplier is a fault that is undone when a node restarts. Reapply injects it again on a node that
// has just started, or returns false if the fault had not hit that node.
type Reapplier interface {
	Reapply(ctx context.Context, c Cluster, node string) (history.Evidence, bool, error)
}

// Slow is a fault that may need more time to heal than others.
type Slow interface {
	HealTime() time.Duration // the time limit for Heal
}

// Prolonger is a fault that may have to last longer than planned. Prolong returns when the fault
// can be healed, or the context ends.
type Prolonger interface {
	Prolong(context.Context, Cluster)
}

// Reporter is a fault that takes further steps in the background between Inject and Heal. Report is
// called once, before Inject.
type Reporter interface {
	Report(tell Teller)
}

// Teller records a background step of a fault, and how long it took. It may be called from any
// goroutine, from the start of Inject until Heal returns.
type Teller func(step string, took time.Duration, e history.Evidence, err error)

// Kind describes a kind of fault.
type Kind struct {
	Name    string
	Doc     string   // one sentence for `rift list`
	Targets []string // valid targets, the most common first
	Named   []string // further targets, used only if a test names them
	// Effects lists what the fault does to the nodes it hits. The runner copies it into the
	// evidence, where checkers and reports read it.
	Effects []history.Effect
	// Class is its column in the table of guarantees. The default is "admin".
	Class history.FaultClass
	// Milder names a kind without arguments that does only a part of what this one does. Rift tries
	// that in its place, to learn what a failure needs.
	Milder string
	// Simulated means that it works in the simulation of unmodified programs. That is so if it uses
	// nothing but the cluster's methods, or if the simulation has its own form of its Base.
	Simulated bool
	// Base names the built-in kind that this one is, or is a copy of. A copy takes that kind's
	// place in scenarios and crash states. Clear it in a copy that has another New.
	Base string
	How  string // how it works, for nemesis/README.md
	// what it requires of the machine, cluster or system besides root, in a few words
	Needs string
	Proof string // how its effect is measured, in a few words
	// Draw generates a random fault. It sets Target (one of allowed), Args, For and perhaps
	// Trigger; the schedule sets the rest. It must depend only on its arguments.
	Draw func(r *rand.Rand, allowed []string) history.PlannedFault
	// New validates a planned fault's target and arguments, and returns it ready to inject.
	New func(p history.PlannedFault) (Fault, error)
	// Harmless means that the fault damages no data, and that its effects end when it is healed or
	// the process exits. A system can therefore guarantee to recover soon.
	Harmless bool
	Disk     bool // it needs lossy disks under the nodes' data; see Disks
	// Exclusive means that its nodes are down or paused, so that other faults cannot hit them.
	Exclusive bool
	// Remote means that it works on remote nodes: it uses a Host's PID and paths only on
	// Host.Machine. All built-in kinds do. A custom kind must set Remote to be used on such nodes.
	Remote bool
	// Continual means that schedules repeat it for the whole main phase, and swarms always include
	// it.
	Continual bool
	// Fits, if not nil, returns an error if a run with these settings cannot have the fault.
	Fits func(s Setting) error
	// Here, if not nil, returns an error if this machine does not support the fault. It is called
	// before there is a cluster.
	Here func() error
	// Able, if not nil, returns an error if the running cluster does not support the fault.
	Able func(c Cluster) error
}

// Setting describes a run to a fault, before anything has started.
type Setting struct {
	Test history.Test
	// optional features of the system under test, such as "membership"
	Abilities []string
	OwnDisk   bool // the nodes' data is on the machine's own disk, not a lossy one
	// the fault being checked; zero if none is planned yet
	Planned history.PlannedFault
}

// Skip returns the evidence of a fault that had nothing to hit.
func Skip(why string) history.Evidence {
	return history.Evidence{Skipped: true, Summary: why}
}

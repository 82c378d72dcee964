package harness

import (
	"context"
	"encoding/json"
	"net/http"
	"reflect"
	"time"

	"rift/harness/history"
	"rift/harness/internal/ops"
	"rift/nemesis"
)

// ErrDidNotHappen marks an error as a definite failure: the operation had no effect, and never
// will. A client must wrap it only where the system guarantees that. Every other error leaves the
// outcome unknown.
var ErrDidNotHappen = ops.ErrDidNotHappen

// Client is one worker's connection to one node. It is used by one goroutine at a time.
//
// Invoke makes one attempt and never retries. A nil error means that the operation succeeded, and
// an error that wraps [ErrDidNotHappen] means that it failed. After any other error the outcome is
// unknown.
type Client interface {
	Invoke(ctx context.Context, op history.Op) (json.RawMessage, error)
	Close() error
}

// System is a system under test. See the package documentation for its optional methods, and
// package [rift/harness/system] for the built-in systems.
type System interface {
	Name() string
	Doc() string
	// Functions lists the operations that its client supports. They determine which workloads it
	// can run.
	Functions() []string
	// Bugs lists the planted bugs that a test can enable, if any.
	Bugs() []Bug
	// Launch returns how to start node n. all lists every initial member, including n.
	Launch(n Node, all []Node, t history.Test) (Launch, error)
	// PeerPort returns the TCP port for traffic between nodes.
	PeerPort() uint16
	// Form waits until the nodes form one working cluster. It is called after all nodes have
	// started, and again after faults have healed, when it must also wait for the replicas to catch
	// up.
	Form(ctx context.Context, all []Node) error
	// Open returns a client for a node. It may succeed while the node is down; the client's calls
	// then fail.
	Open(ctx context.Context, n Node, t history.Test) (Client, error)
	// View returns a node's view of the cluster: its state, the leader and so on.
	View(ctx context.Context, n Node) (history.View, error)
}

// Simulated is a system that can run in the simulation (package [rift/harness/sim]). Its program
// must also be built for WebAssembly, and its clients must speak HTTP.
type Simulated interface {
	System
	// Over returns a copy of the system whose clients send their requests through the transport for
	// each node.
	Over(transport func(n Node) http.RoundTripper) Simulated
	// Missing asks each node once, and returns why the nodes are not yet a working cluster, or ""
	// if they are.
	Missing(ctx context.Context, all []Node) string
	// ClientPort returns the TCP port on which nodes serve clients.
	ClientPort() uint16
}

// systemFor returns the system to use in a test. A system with the method For returns a copy of
// itself, whose other methods then know the test's options even if they are not given the test.
func systemFor(s System, t history.Test) System {
	c, ok := s.(interface{ For(history.Test) System })
	if !ok {
		return s
	}
	// A type that embeds a system inherits the method, which would drop all that the type adds.
	if configured := c.For(t); reflect.TypeOf(configured) == reflect.TypeOf(s) {
		return configured
	}
	return s
}

// Describer is a system whose running nodes can report their version and other facts for the run's
// record.
type Describer interface {
	Describe(ctx context.Context, n Node) (map[string]string, error)
}

// Metered is a system whose nodes export metrics in the Prometheus text format.
type Metered interface {
	// Metrics scrapes a node's metrics.
	Metrics(ctx context.Context, n Node) ([]byte, error)
	// Metered lists the metrics to record.
	Metered() []Metric
}

// Hasher is a system whose nodes can hash all their data, but too slowly to include the hash in
// every view.
type Hasher interface {
	// StateHash returns the hash of a node's data at a revision. Nodes with the same data must
	// return the same hash.
	StateHash(ctx context.Context, n Node, revision uint64) (string, error)
}

// Digester is a system whose nodes can summarize their data more weakly than a [Hasher], but also
// where that is unsupported.
type Digester interface {
	// Digest is like StateHash, but nodes with different data may return the same digest.
	Digest(ctx context.Context, n Node, revision uint64) (string, error)
}

// Resilient is a system that declares which faults it survives.
type Resilient interface {
	// Survives returns the kinds of fault from which all nodes recover, and how soon after healing.
	// A run in which they do not is invalid.
	Survives(t history.Test) (within time.Duration, kinds []string)
}

// Isolated is a system that declares the isolation level of its transactions.
type Isolated interface {
	// Isolation returns the level for a test, as named in package [rift/checker/txn], or "" for the
	// workload's default.
	Isolation(t history.Test) string
}

// A restarter is a system that declares the kinds of fault after which its nodes must start again.
type restarter interface {
	Restarts(t history.Test) (kinds []string)
}

// A laggard is a system whose nodes may serve before they have caught up. Catching up does not
// count toward its recovery time.
type laggard interface {
	// CatchUp waits, for a limited time, until the running nodes have caught up.
	CatchUp(ctx context.Context, all []Node)
}

// Roled is a system with several kinds of node.
type Roled interface {
	// Roles returns the roles of n1, n2 and so on. Roles start in this order, and recover in it
	// too: Form is called after each role, with the nodes started so far.
	Roles(t history.Test) []string
	// ClientRole returns the role whose nodes clients connect to.
	ClientRole() string
}

// Ported is a system whose nodes do not all use the same peer port.
type Ported interface {
	PeerPortOf(n Node) uint16
}

// Preparer is a system that needs a setup step, such as creating tables, before clients can use it.
// All disks are synced afterwards, so that a power failure cannot undo the step.
type Preparer interface {
	// Prepare is called once, after the cluster has formed.
	Prepare(ctx context.Context, all []Node, hosts Executor, t history.Test) error
}

// Assisted is a system that needs helpers on this machine while its nodes run, such as client
// processes.
type Assisted interface {
	// Assist starts the helpers. It is called after the nodes have addresses and before they start;
	// dir is the run directory. end is called after the last client has been used. An error from
	// end is only logged.
	Assist(dir string, all []Node, t history.Test) (end func() error, err error)
}

// Attended is a system that runs commands on its nodes to check whether they are ready.
type Attended interface {
	// Attend passes the system an Executor. It is called before the nodes start.
	Attend(hosts Executor, all []Node, t history.Test)
}

// Breakable is a system that defines its own faults, which are injected and healed by commands on
// its nodes.
type Breakable interface {
	// OwnFaults lists the faults.
	OwnFaults() []nemesis.Own
	// FaultCommand returns the command for one step of such a fault on node n. step is
	// [nemesis.StepInject], [nemesis.StepHeal] or [nemesis.StepProve].
	FaultCommand(fault, step string, n Node, all []Node, t history.Test) (command, env []string, err error)
}

// Versioned is a system that knows how to start another version of its nodes. For other systems,
// the upgrade fault simply replaces the node's program or image.
type Versioned interface {
	// Upgrade returns the default version to upgrade to, or "" if there is none.
	Upgrade() string
	// LaunchVersion returns l, changed to run the given version.
	LaunchVersion(l Launch, version string) (Launch, error)
}

// Snapshotter is a system whose nodes can write a snapshot on request.
type Snapshotter interface {
	// Snapshot asks a node to write a snapshot, and waits until it is complete.
	Snapshot(ctx context.Context, n Node) error
	// Unfinished returns a [path.Match] pattern, relative to the data directory, for the files that
	// exist only while a snapshot is being written. Only its last element may have wildcards.
	Unfinished() string
}

// Bug describes a planted bug that a test can enable, and the test that is expected to find it.
type Bug struct {
	Name     string
	Doc      string
	Workload string            // the workload that exposes it
	Nemesis  []string          // the faults that expose it, as for --nemesis
	Plan     string            // or the plan that exposes it, as for --plan
	Checker  string            // the checker that is expected to find it
	Options  map[string]string // for the test
}

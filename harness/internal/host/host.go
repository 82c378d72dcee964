// Package host defines what all kinds of cluster share: nodes, how their processes are started and
// tracked, and the disks that hold their data.
//
// Package harness re-exports these types, and repeats their documentation for outside readers.
package host

import (
	"context"
	"log/slog"
	"net/netip"
	"path/filepath"

	"rift/harness/history"
	"rift/internal/base/container/containerspec"
	"rift/internal/base/container/kubectl"
	"rift/internal/base/secret"
	"rift/nemesis"
)

// Node is one member of the system under test.
type Node struct {
	Name string     // n1, n2, ...
	Role string     // empty unless the system has several kinds of node
	IP   netip.Addr // stable across restarts; the node may use any port on it
	From netip.Addr // the local address that clients bind to
	DNS  string     // a stable host name where addresses change; otherwise empty
	Data string     // the data directory, as the node's process sees it
}

// NodeError attributes an error to a node, so that the harness can quote that node's log. It does
// not change the error's message.
type NodeError struct {
	Node string
	Err  error
}

// Error returns the message of Err.
func (e NodeError) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e NodeError) Unwrap() error { return e.Err }

// Blame attributes err to a node. It returns nil if err is nil.
func Blame(node string, err error) error {
	if err == nil {
		return nil
	}
	return NodeError{node, err}
}

// CPUWeight is the number of processes that a node counts as under CPU contention. Outside a
// cgroup, each of a server's threads would count.
const CPUWeight = 4

// Launch describes how to start a node's process.
type Launch struct {
	// Program is the host path of the executable. If it is dynamically linked, the node also gets
	// its loader and libraries.
	Program string
	// Root is an optional unpacked package, searched for libraries before the host.
	Root string
	// Files maps paths in the image to further host files or directories.
	Files map[string]string
	Args  []string
	Env   []string
	// Image is a container image to use unchanged, instead of Program, Root and Files. Args follow
	// its entrypoint. A Program such as "image:/bin/sh" replaces the entrypoint.
	Image string
	User  string // runs the program and owns its data; default root
	Stop  string // the signal for a graceful stop; default SIGTERM
	// Texts maps paths, as the node sees them, to text files that are rewritten at each start.
	Texts map[string]string
	// Volumes lists data directories besides the image's own volumes. All are on the node's disk.
	Volumes []string
	Names   []string // host names for this node, if the cluster supports them
	// First, if not nil, is used instead while the data directory is empty.
	First      *Launch
	FirstAgain bool  // whether First is also used after a wipe
	Pods       *Pods // how to run on Kubernetes; nil if unsupported

	// The rest applies only to nodes in containers.

	Container containerspec.Options
	// Addresses is applied to the node's arguments, environment, text files and commands.
	Addresses containerspec.AddressMap
	// Before and After list jobs to run, in order, around the node's first start.
	Before, After []Job
}

// Job is a container that runs once per cluster, however many launches name it. It must exit with
// status 0, or become healthy if it has a health check.
type Job struct {
	Name   string
	Launch Launch
}

// Executor is a Hosts that can run commands in the environment of a running node.
type Executor interface {
	// Exec runs a command with the node's files, network and user, and returns its output. If the
	// command fails, the error ends with the last lines of that output.
	Exec(ctx context.Context, node string, command, env []string) (output []byte, err error)
}

// Hosts starts and stops the nodes' processes. There is one implementation for each kind of
// cluster.
type Hosts interface {
	// Kind returns the name that --cluster takes.
	Kind() string
	// Create creates the network, and gives each node an address and an empty data directory. It
	// starts nothing.
	Create(ctx context.Context, names []string) ([]Node, error)
	// Prepare sets how each node is started. It is called once, between Create and the first Start.
	// A node that is not in launches needs Relaunch before Start.
	Prepare(ctx context.Context, launches map[string]Launch) error
	// Start starts a stopped node, and returns once its process is running. The output is appended
	// to the node's log.
	Start(ctx context.Context, node string) error
	// Kill sends SIGKILL to a node's processes and waits until they are gone.
	Kill(ctx context.Context, node string) error
	// Wipe removes all data of a node that is down.
	Wipe(ctx context.Context, node string) error
	// Relaunch sets how a stopped node is started from now on. The node keeps its address and data
	// directory.
	Relaunch(ctx context.Context, node string, l Launch) error
	// Host returns the node's running process, or false if the node is down.
	Host(node string) (nemesis.Host, bool)
	// Bridge returns the name of the Linux bridge that connects the nodes.
	Bridge() string
	// Gateway returns the host's address on the bridge. Clients bind to it, so that their traffic
	// cannot take another route once the bridge is gone.
	Gateway() netip.Addr
	// Describe returns facts for the run's record, such as image digests and the engine version.
	Describe() map[string]string
	// Close removes everything that Create, Prepare and Start created, except the logs. It is
	// called exactly once, even after an error.
	Close(ctx context.Context) error
}

// Options configures any kind of Hosts.
type Options struct {
	Tag  string // part of the name of every resource
	Dir  string // the run directory
	Data string // the parent of the nodes' data directories
	Disk DiskOptions
	Log  *slog.Logger
	// Secrets masks what the hosts write to Dir. It may be nil.
	Secrets *secret.Redactor
	// Network is shared by nodes on several machines. If it is nil, the hosts choose their own.
	Network *Network
}

// Network is a network that spans machines.
type Network struct {
	Subnet netip.Prefix
	MTU    int
	Nodes  map[string]netip.Addr // the nodes on all machines, by name
}

// CopyPath returns where a node on another machine finds its copy of the local file with the given
// absolute path.
func CopyPath(n Node, path string) string { return filepath.Join(filepath.Dir(n.Data), "files", path) }

// Aside returns a directory for a node's [Launch.Texts] that disk faults do not affect.
func Aside(n Node) string { return n.Data + ".files" }

// LogPath returns the path of a node's log in the run directory.
func LogPath(dir, node string) string {
	return filepath.Join(dir, history.NodesDir, node+".log")
}

// Pods describes how a system runs on Kubernetes. It is the same for all nodes. Without Labels, the
// nodes run Rift's own program with the arguments of their Launch.
type Pods struct {
	Manifests []string       // files or directories
	Chart     kubectl.Chart  // installed if it has a path
	Labels    kubectl.Labels // select the pods that are nodes
	Container string         // the container that faults target; default: the first
	Port      uint16         // the client port

	Operator          kubectl.Labels // selects the operator's pods; nil if there is none
	OperatorNamespace string         // default: the run's
}

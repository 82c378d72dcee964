package harness

import (
	"context"

	dockerclient "github.com/docker/docker/client"

	"rift/harness/internal/docker"
	"rift/harness/internal/host"
	"rift/harness/internal/local"
	"rift/harness/internal/samples"
	"rift/harness/internal/tags"
	"rift/internal/base/remote/sidecar"
)

// This file exports names from internal packages. Since go doc does not show the members of an
// aliased type, the comments list them; TestAliasesDocumentTheirMembers keeps the lists complete.

// Node is one member of the system under test. Its fields are:
//
//	Name string     // n1, n2, ...
//	Role string     // empty unless the system is Roled
//	IP   netip.Addr // stable across restarts; the node may use any port on it
//	From netip.Addr // the local address that clients should bind to
//	DNS  string     // a stable host name where addresses change; otherwise empty
//	Data string     // the data directory, as the node's process sees it
type Node = host.Node

// Launch describes how to start a node's process. Most systems set only Program or Image, and Args.
//
// What to run:
//
//	Program string            // host path of the executable; its shared libraries come along
//	Root    string            // an unpacked package, searched for libraries before the host
//	Files   map[string]string // further files or directories: path in the image -> host path
//	Image   string            // a container image, instead of Program, Root and Files
//	Args    []string          // follow the program, or the image's entrypoint
//	Env     []string          // NAME=value
//	User    string            // runs the program and owns its data; default root
//	Stop    string            // the signal for a graceful stop; default SIGTERM
//
// With an Image, a Program such as "image:/bin/sh" replaces the entrypoint.
//
// What the node gets:
//
//	Texts   map[string]string // files rewritten at each start: path on the node -> content
//	Volumes []string          // data directories besides the image's own volumes
//	Names   []string          // host names for this node, if the cluster supports them
//
// Alternatives:
//
//	First      *Launch // if not nil, used instead while the data directory is empty
//	FirstAgain bool    // whether First is also used after a fault wipes the data
//	Pods       *Pods   // how to run on Kubernetes; nil if unsupported
//
// The remaining fields, Container, Addresses, Before and After, carry the settings of a Compose
// file: container options, fixed addresses, and jobs to run around the node's first start.
type Launch = host.Launch

// Executor runs commands in the environment of a running node. Its method
//
//	Exec(ctx context.Context, node string, command, env []string) (output []byte, err error)
//
// uses the node's files, network and user. If the command fails, the error ends with the last lines
// of its output.
type Executor = host.Executor

// Hosts starts and stops the nodes' processes. Get one from [NewLocal], [NewDocker], [NewSSH] or
// [NewKubernetes], and pass it to [Run], which calls its methods:
//
//	Kind()                    // the name that --cluster takes
//	Create(ctx, names)        // creates the network, addresses and empty data directories
//	Prepare(ctx, launches)    // sets how each node is started; called once, after Create
//	Start(ctx, node)          // starts a stopped node; its output is appended to its log
//	Kill(ctx, node)           // sends SIGKILL and waits until the processes are gone
//	Wipe(ctx, node)           // removes all data of a stopped node
//	Relaunch(ctx, node, l)    // sets how a stopped node is started from now on
//	Host(node)                // the node's running process, or false if it is down
//	Bridge()                  // the Linux bridge that connects the nodes
//	Gateway()                 // the host's address on the bridge
//	Describe()                // facts for the run's record, such as image digests
//	Close(ctx)                // removes everything but the logs; called once, even after an error
type Hosts = host.Hosts

// HostsOptions configures any kind of [Hosts]. Its fields are:
//
//	Tag  string       // the run's tag, from Claim
//	Dir  string       // the run directory
//	Data string       // the parent of the nodes' data directories, usually DataRoot()/Tag
//	Disk DiskOptions  // the disk for those directories
//	Log  *slog.Logger // required
//
// Leave the field Network nil; only hosts that span machines set it. Rift's commands set the field
// Secrets, which masks what the hosts write to Dir.
type HostsOptions = host.Options

// DiskOptions selects the disk for the nodes' data. The zero value is the host's own disk.
//
//	Model        string        // one of DiskModels, to mount a lossy file system
//	DurableAfter time.Duration // when unsynced data becomes durable; 0 means never
type DiskOptions = host.DiskOptions

// Docker is a [Hosts] that runs nodes in containers.
type Docker = docker.Hosts

// Local is a [Hosts] that runs nodes as local processes, each in its own network namespace.
type Local = local.Hosts

// Metric selects a Prometheus metric for a run to record: a gauge's value, a counter's rate per
// second, or a histogram's or summary's mean since the previous sample. Its fields are:
//
//	Name   string  // the name in the run's record, ending in its unit
//	Family string  // the name that the nodes export
//	Scale  float64 // converts the unit: 1000 from seconds to milliseconds
type Metric = samples.Metric

// Enclosure is the set of namespaces in which an unprivileged user can run a local cluster. A
// program starts a copy of itself with the result of the Attributes method, and the copy calls
// Furnish before it creates the cluster.
type Enclosure = local.Enclosure

// Owner is a run's claim on its tag, which is in its Tag field. Call its Release method once the
// run's resources are gone.
type Owner = tags.Owner

// TagPrefix starts every tag.
const TagPrefix = tags.Prefix

// AgentCommand is the subcommand that runs this program as an agent, serving requests on its
// standard input and output.
const AgentCommand = docker.AgentCommand

// DiskModels lists the names of the lossy disk models; see package [rift/nemesis/lossyfs].
var DiskModels = host.DiskModels

// ErrNoAgent means that the engine will not start a container with the privileges that faults need.
var ErrNoAgent = docker.ErrNoAgent

// ErrNamedEngine means that Rift cannot use the engine that DOCKER_HOST or a Docker context names.
var ErrNamedEngine = docker.ErrNamedEngine

// NewDocker returns hosts that use the same container engine as the docker command. It fails if
// the engine does not respond.
func NewDocker(ctx context.Context, o HostsOptions) (*Docker, error) { return docker.New(ctx, o) }

// DockerEngine returns a client for the container engine that the docker command uses. It fails if
// the engine does not respond.
func DockerEngine(ctx context.Context) (*dockerclient.Client, error) { return docker.Engine(ctx) }

// Apart returns why this process cannot directly reach the processes and networks of the engine's
// containers, or "" if it probably can. If it cannot, use [Beside].
func Apart(ctx context.Context, engine *dockerclient.Client) (why string, err error) {
	return docker.Apart(ctx, engine)
}

// Beside runs this program with args in a container that can see the nodes' processes and networks,
// and returns its exit code.
func Beside(ctx context.Context, engine *dockerclient.Client, args []string, here sidecar.Side) (exit int, err error) {
	return docker.Beside(ctx, engine, args, here)
}

// NewLocal returns hosts that run nodes as local processes. It checks that this process may create
// network namespaces, but creates nothing yet.
func NewLocal(o HostsOptions) (*Local, error) { return local.New(o) }

// LocalAble returns why this process cannot run a local cluster, or nil if it can.
func LocalAble() error { return local.Able() }

// TryForwarding checks that the host's firewall lets the nodes of a local cluster reach each other.
// It names its temporary resources after tag.
func TryForwarding(ctx context.Context, tag string) error { return local.TryForwarding(ctx, tag) }

// SweepLocal removes the resources of one run's local cluster, and returns a list of them.
//
// Deprecated: Use [Sweep], which also removes a dead run's containers, mounts and data.
func SweepLocal(ctx context.Context, tag string) (removed []string, err error) {
	return local.Sweep(ctx, tag)
}

// Claim creates a tag for a new run, and locks it until it is released or this process exits.
func Claim() (*Owner, error) { return tags.Claim() }

// Alive reports whether the run with this tag is still running.
func Alive(tag string) bool { return tags.Alive(tag) }

// DeadTags returns the sorted tags of runs that died without releasing them.
//
// Deprecated: Use [Sweep], which finds dead runs itself, including those from before a reboot.
func DeadTags() ([]string, error) { return tags.Dead() }

// Forget removes a dead run's tag. [Sweep] does this once it has removed the run's resources.
func Forget(tag string) error { return tags.Forget(tag) }

// DataRoot returns the directory in which runs keep their nodes' data, one subdirectory per tag.
func DataRoot() string { return tags.DataRoot() }

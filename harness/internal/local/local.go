//go:build linux

// Package local runs nodes as local processes, each in its own network namespace, without a
// container engine.
package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/internal/bridge"
	"rift/harness/internal/host"
	"rift/harness/internal/libraries"
	"rift/harness/internal/sandbox"
	"rift/internal/base/secret"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
	"rift/nemesis/netspace"
)

// shutdownTime is how long nodes have to shut down by themselves when the cluster closes.
const shutdownTime = 2 * time.Second

// Hosts runs nodes as processes in network namespaces, connected by a bridge in the harness's
// namespace. It needs root, or an Enclosure. Each node runs in a sandbox, so it can read this
// machine's files, but cannot change them.
type Hosts struct {
	host.Exits

	tag     string
	dir     string           // the run directory, for the nodes' logs
	secrets *secret.Redactor // masks those logs
	data    string           // base of the nodes' data directories
	log     *slog.Logger

	disks *host.Disks

	assertions host.Assertions
	subnet     netip.Prefix
	shared     *host.Network

	mu    sync.Mutex
	nodes map[string]*node
}

// node is a node, and how it runs.
type node struct {
	host.Node
	launch  host.Launch
	owner   host.Owner // of its data
	wiped   bool
	process *process // the last that was started; nil before
	group   string   // its cgroup, if the machine provides one

	sandbox    *sandbox.Sandbox // nil before its first start
	volumes    []sandbox.Mount  // the data directory comes first; a relaunch keeps them
	hasVolumes bool             // whether their directories exist
}

// New checks that this process may create network namespaces, but creates nothing yet.
func New(o host.Options) (*Hosts, error) {
	if err := Able(); err != nil {
		return nil, err
	}
	var err error
	if o.Data, err = filepath.Abs(o.Data); err != nil {
		return nil, err
	}
	return &Hosts{
		tag: o.Tag, shared: o.Network, dir: o.Dir, secrets: o.Secrets, data: o.Data, log: o.Log,
		disks: host.NewDisks(o), assertions: host.Assertions{Options: o}, nodes: make(map[string]*node),
	}, nil
}

// Able returns why this process cannot run a local cluster, or nil if it can.
func Able() error {
	if err := netspace.Able(); err != nil {
		return fmt.Errorf("a local cluster needs root or a user namespace to create network namespaces: %w", err)
	}
	return nil
}

// TryForwarding checks that the host's firewall lets the nodes of a local cluster reach each other.
// It names its temporary resources after tag.
func TryForwarding(ctx context.Context, tag string) error { return bridge.TryForwarding(ctx, tag) }

// Kind returns "local".
func (l *Hosts) Kind() string { return "local" }

// Create creates the bridge, the nodes' namespaces and their data directories.
func (l *Hosts) Create(ctx context.Context, names []string) (nodes []host.Node, err error) {
	err = bridge.WithSubnet(l.tag, l.shared, func(subnet netip.Prefix) (err error) {
		l.subnet = subnet
		nodes, err = l.create(ctx, names)
		return err
	})
	return nodes, err
}

// create is Create, once the subnet is chosen.
func (l *Hosts) create(ctx context.Context, names []string) (nodes []host.Node, err error) {
	for i, name := range names {
		n := host.Node{Name: name, IP: bridge.NodeAddr(l.subnet, i), Data: filepath.Join(l.data, name)}
		if l.shared != nil {
			n.IP = l.shared.Nodes[name]
		}
		if err := l.disks.MakeData(name, n.Data); err != nil {
			return nil, err
		}
		if err := l.assertions.Make(name); err != nil {
			return nil, err
		}
		l.nodes[name] = &node{Node: n}
		nodes = append(nodes, n)
	}
	if err := bridge.Create(ctx, l.tag, l.subnet, nodes); err != nil {
		return nil, fmt.Errorf("create the local network: %w", err)
	}
	for name, path := range makeGroups(l.tag, nodes, l.log) {
		l.nodes[name].group = path
	}
	return nodes, nil
}

// Prepare sets how the nodes are started. It rejects a node that needs files at other paths than
// the host's.
func (l *Hosts) Prepare(_ context.Context, launches map[string]host.Launch) error {
	for name, launch := range launches {
		n, err := l.node(name)
		if err != nil {
			return err
		}
		if err := n.take(launch); err != nil {
			return fmt.Errorf("prepare %s: %w", name, err)
		}
	}
	return nil
}

// take sets how a node is started from now on.
func (n *node) take(launch host.Launch) (err error) {
	taken, err := resolve(launch)
	if err != nil {
		return err
	}
	if launch.First != nil {
		first, err := resolve(*launch.First)
		if err != nil {
			return err
		}
		taken.First = &first
	}
	if err := checkVolumes(taken); err != nil {
		return err
	}
	if n.launch = taken; n.volumes == nil {
		n.volumes = volumesOf(n.Node, launch)
	}
	if n.owner, err = ownerOf(launch.User); err != nil {
		return err
	}
	return n.owner.Own(n.Data)
}

// resolve finds the program and its libraries on this machine.
func resolve(launch host.Launch) (host.Launch, error) {
	if launch.Image != "" {
		return launch, fmt.Errorf("it runs image %s, which needs a container engine; use --cluster docker", launch.Image)
	}
	for there, here := range launch.Files {
		if there != here {
			return launch, fmt.Errorf("it needs %s at %s, but local nodes see this machine's files at their own paths; use --cluster docker", here, there)
		}
	}
	program, err := filepath.Abs(launch.Program)
	if err == nil {
		_, err = os.Stat(program)
	}
	if err != nil {
		return launch, fmt.Errorf("find its program: %w", err)
	}
	launch.Program = program
	if launch.Root == "" { // this machine's loader finds what its programs need
		return launch, nil
	}
	needed, err := libraries.Find(program, launch.Root)
	if err != nil {
		return launch, err
	}
	launch.Env = slices.Concat(needed.MachineEnv(), launch.Env)
	return launch, nil
}

// Relaunch sets how a stopped node is started from now on.
func (l *Hosts) Relaunch(_ context.Context, node string, launch host.Launch) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	n, err := l.stopped(node)
	if err != nil {
		return fmt.Errorf("relaunch %s: %w", node, err)
	}
	if err := n.take(launch); err != nil {
		return fmt.Errorf("relaunch %s: %w", node, err)
	}
	return nil
}

// Wipe removes all data of a node that is down.
func (l *Hosts) Wipe(_ context.Context, node string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	n, err := l.stopped(node)
	if err != nil {
		return fmt.Errorf("wipe %s: %w", node, err)
	}
	n.wiped, n.hasVolumes = true, false
	return host.EmptyFolder(n.Data)
}

// stopped returns the named node, or an error if it is running. The lock must be held.
func (l *Hosts) stopped(name string) (*node, error) {
	n, err := l.node(name)
	if err == nil && n.process.runs() {
		err = fmt.Errorf("it is running as process %d", n.process.pid)
	}
	return n, err
}

// Start starts a node's process in its namespace.
func (l *Hosts) Start(_ context.Context, node string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	n, err := l.node(node)
	if err != nil {
		return err
	}
	if n.process.runs() {
		return fmt.Errorf("start %s: it is already running as process %d", node, n.process.pid)
	}
	if n.launch.Program == "" {
		return fmt.Errorf("start %s: it has not been prepared", node)
	}
	if err := l.assertions.Keep(node); err != nil {
		return err
	}
	launch, err := l.prepareFiles(n)
	if err != nil {
		return fmt.Errorf("start %s: %w", node, err)
	}
	launch.Env = append([]string{l.assertions.Env(l.assertions.Folder(node))}, launch.Env...)
	n.process, err = l.start(n, launch)
	if err != nil {
		return fmt.Errorf("start %s: %w", node, err)
	}
	if n.group == "" {
		return nil
	}
	if err := joinGroup(n.group, bridge.Namespace(l.tag, node), n.process.pid); err != nil {
		return fmt.Errorf("start %s: %w", node, err)
	}
	return nil
}

// Kill sends SIGKILL to all processes in a node's namespace.
func (l *Hosts) Kill(ctx context.Context, node string) error {
	l.mu.Lock()
	n, err := l.node(node)
	var p *process
	if err == nil {
		p = n.process
	}
	l.mu.Unlock()
	if err != nil {
		return err
	}
	if err := errors.Join(host.Thaw(n.group), p.kill(ctx)); err != nil {
		return fmt.Errorf("kill %s: %w", node, err)
	}
	if _, err := killInside(ctx, bridge.Namespace(l.tag, node)); err != nil {
		return fmt.Errorf("kill %s: %w", node, err)
	}
	return nil
}

// Host returns the node's process, if it is running.
func (l *Hosts) Host(node string) (nemesis.Host, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.nodes[node]
	if n == nil || !n.process.runs() {
		return nemesis.Host{}, false
	}
	return nemesis.Host{
		Node: node, PID: n.process.pid, NetNS: netspace.Path(bridge.Namespace(l.tag, node)), Cgroup: n.group,
		IP: n.IP, Stop: n.launch.Stop, Data: n.wholeDisk(),
	}, true
}

// Disk returns a node's lossy file system, or nil if the run has none.
func (l *Hosts) Disk(node string) *lossyfs.FS { return l.disks.Of(node) }

// Bridge returns the bridge's name, which is the run's tag.
func (l *Hosts) Bridge() string { return l.tag }

// Gateway returns the host's address on the bridge.
func (l *Hosts) Gateway() netip.Addr { return bridge.Gateway(l.subnet) }

// Describe returns the kernel version and the disk model.
func (l *Hosts) Describe() map[string]string {
	about := map[string]string{"engine": "network namespaces"}
	var u unix.Utsname
	if unix.Uname(&u) == nil {
		about["kernel"] = unix.ByteSliceToString(u.Release[:])
	}
	l.disks.Describe(about)
	return about
}

// Close asks the nodes to shut down, kills those that do not, and removes the namespaces, the
// bridge and the data.
func (l *Hosts) Close(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	shutdown, cancel := context.WithTimeout(ctx, shutdownTime)
	defer cancel()
	var thawed error
	for _, n := range l.nodes {
		thawed = errors.Join(thawed, host.Thaw(n.group)) // a frozen process does not get the signal
		n.process.terminate(n.launch.StopSignal())
	}
	for _, n := range l.nodes {
		_ = n.process.wait(shutdown) // one that is late is killed
	}
	_, err := Sweep(ctx, l.tag)
	for _, n := range l.nodes {
		err = errors.Join(err, n.process.wait(ctx), l.assertions.Keep(n.Name))
		n.sandbox.Close()
	}
	return errors.Join(thawed, err, l.disks.Close(), os.RemoveAll(l.data))
}

func (l *Hosts) node(name string) (*node, error) {
	n := l.nodes[name]
	if n == nil {
		return nil, fmt.Errorf("unknown node %q", name)
	}
	return n, nil
}

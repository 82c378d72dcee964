//go:build linux

package docker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/docker/docker/api/types/container"
	dockerclient "github.com/docker/docker/client"
	mobycontainer "github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"
	tclog "github.com/testcontainers/testcontainers-go/log"

	"rift/harness/internal/bridge"
	"rift/harness/internal/host"
	"rift/internal/base/remote/sidecar"
	"rift/internal/base/secret"
	"rift/nemesis"
	"rift/nemesis/cgroup"
	"rift/nemesis/lossyfs"
)

// Labels on every Docker resource that a run creates.
const (
	labelTag    = "rift.tag"    // the run's tag
	labelKeeper = "rift.keeper" // where the tag is claimed
	labelNode   = "rift.node"   // the node's name
)

// Hosts runs nodes in containers. testcontainers creates the network and the containers. The
// engine's own client does the rest: finding the PID, killing, and following the log.
type Hosts struct {
	host.Exits

	tag     string
	dir     string           // the run directory, for the nodes' logs
	secrets *secret.Redactor // masks those logs
	data    string           // base of the nodes' data directories
	log     *slog.Logger
	engine  *dockerclient.Client

	disks      *host.Disks
	assertions host.Assertions
	resources  mobycontainer.Resources // of each node

	network *testcontainers.DockerNetwork
	shared  *host.Network
	others  []string // NAME:ADDRESS of nodes on other machines
	subnet  netip.Prefix
	bridge  string // name of the network's device

	mu      sync.Mutex
	digests map[string]string     // of the images, by name
	built   map[string]builtImage // by program, root and files
	nodes   map[string]*node

	reading  sync.Mutex
	readers  map[string]string // containers that are never started, by the image that is read
	archives map[string][]byte // of small paths in images, by image and path

	seeding  sync.Mutex
	common   map[string]bool // the directories of shared volumes that have been seeded
	prepared map[string]bool // the volumes that jobs have prepared for nodes, by name

	jobs      sync.Mutex      // held while a job runs
	done      map[string]bool // jobs, by name
	lingering []*logFollower  // of jobs that still ran when they were healthy
}

// node is a node, and how it runs.
type node struct {
	host.Node
	storage
	launch  host.Launch
	wiped   bool
	started bool // whether it has ever been started
	warned  bool // whether the log says that its calls of sync have no effect
	// restarts it during setup; may be nil
	supervisor *supervisor
	first      bool // whether the container is that of launch.First
	container  *testcontainers.DockerContainer
	process    *host.Process // nil while it is down
	group      string        // its cgroup while it runs, if it has one
	awaitExit  func()        // see watchExit; nil while it is down
}

// New connects to the engine selected by the environment. It fails if the engine does not respond.
func New(ctx context.Context, o host.Options) (*Hosts, error) {
	if o.Disk.Model != "" && sidecar.Inside() {
		if err := sharesMounts(o.Data); err != nil {
			return nil, err
		}
	}
	engine, err := Engine(ctx)
	if err != nil {
		return nil, err
	}
	return On(engine, o), nil
}

// On returns hosts that use an existing connection to an engine, which their Close closes.
func On(engine *dockerclient.Client, o host.Options) *Hosts {
	tclog.SetDefault(debugLogger{o.Log})
	return &Hosts{
		tag: o.Tag, dir: o.Dir, secrets: o.Secrets, data: o.Data, log: o.Log, engine: engine, disks: host.NewDisks(o), assertions: host.Assertions{Options: o},
		shared: o.Network, digests: make(map[string]string), built: make(map[string]builtImage), nodes: make(map[string]*node),
		readers: make(map[string]string), archives: make(map[string][]byte),
		common: make(map[string]bool), prepared: make(map[string]bool), done: make(map[string]bool),
	}
}

// Kind returns "docker".
func (d *Hosts) Kind() string { return "docker" }

// Create creates the network and the data directories.
func (d *Hosts) Create(ctx context.Context, names []string) ([]host.Node, error) {
	info, err := d.engine.Info(ctx)
	if err != nil {
		return nil, fmt.Errorf("get Docker's cgroup settings: %w", err)
	}
	d.resources = nodeResources(info)
	if err := shareEngine(ctx); err != nil {
		return nil, err
	}
	if err := d.createNetwork(ctx); err != nil {
		return nil, err
	}
	if err := bridge.TryFirewall(ctx, d.tag, d.bridge, d.subnet); err != nil {
		return nil, fmt.Errorf("test the Docker network: %w", err)
	}
	var nodes []host.Node
	for i, name := range names {
		if err := d.disks.MakeData(name, d.dataDir(name)); err != nil {
			return nil, err
		}
		if err := d.assertions.Make(name); err != nil {
			return nil, err
		}
		n := host.Node{Name: name, IP: bridge.NodeAddr(d.subnet, i), Data: containerData}
		if d.shared != nil {
			n.IP = d.shared.Nodes[name]
		}
		d.nodes[name] = &node{Node: n, storage: d.newStorage(name, d.dataDir(name))}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

// dataDir is a node's data directory on this machine.
func (d *Hosts) dataDir(node string) string { return filepath.Join(d.data, node) }

// Prepare builds the images and creates the containers, without starting them.
func (d *Hosts) Prepare(ctx context.Context, launches map[string]host.Launch) error {
	for name, launch := range launches {
		n := d.nodes[name]
		if n == nil {
			return fmt.Errorf("prepare: unknown node %q", name)
		}
		if err := d.take(ctx, n, launch); err != nil {
			return err
		}
	}
	return nil
}

// Start starts a node's container. The first start also runs the node's jobs.
func (d *Hosts) Start(ctx context.Context, node string) error {
	n, err := d.node(node)
	if err != nil {
		return err
	}
	if !n.started {
		n.started = true
		return d.firstStart(ctx, n)
	}
	return d.start(ctx, n)
}

func (d *Hosts) start(ctx context.Context, n *node) error {
	node := n.Name
	if err := d.assertions.Keep(node); err != nil {
		return err
	}
	if err := d.refresh(ctx, n); err != nil {
		return fmt.Errorf("start %s: %w", node, err)
	}
	id := n.container.GetContainerID()
	logs, err := d.followLog(ctx, id, host.LogPath(d.dir, node))
	if err != nil {
		return fmt.Errorf("follow the log of %s: %w", node, err)
	}
	if err := d.engine.ContainerStart(ctx, id, container.StartOptions{}); err != nil {
		logs.stop()
		return fmt.Errorf("start %s: %w", node, whyNotStarted(err))
	}
	d.mu.Lock()
	n.awaitExit = d.watchExit(n, id, logs) // even if the container exits at once
	d.mu.Unlock()
	p, err := d.firstProcess(ctx, n)
	if err != nil {
		return fmt.Errorf("start %s: %w", node, err)
	}
	if disk := d.disks.Of(node); disk != nil {
		if err := disk.CountSyncs(p.PID); err != nil && !n.warned {
			n.warned = true
			d.log.Warn("sync and syncfs will have no effect; test a store that uses them with --cluster local, or in the simulation", "node", node, "error", err)
		}
	}
	group, err := cgroup.OfProcess(p.PID, id)
	if err != nil {
		d.log.Info("node has no cgroup", "node", node, "error", err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	n.process, n.group = p, group
	return nil
}

// Kill sends SIGKILL to a node. It waits until the engine sees that the container has exited, since
// it cannot be restarted before that.
func (d *Hosts) Kill(ctx context.Context, node string) error {
	n, err := d.node(node)
	if err != nil {
		return err
	}
	d.endSupervision(n)
	return d.kill(ctx, n)
}

func (d *Hosts) kill(ctx context.Context, n *node) error {
	node, id := n.Name, n.container.GetContainerID()
	d.mu.Lock()
	group := n.group
	d.mu.Unlock()
	if err := host.Thaw(group); err != nil {
		return fmt.Errorf("kill %s: %w", node, err)
	}
	ended, failed := d.engine.ContainerWait(ctx, id, container.WaitConditionNotRunning)
	if err := d.engine.ContainerKill(ctx, id, "KILL"); err != nil && !strings.Contains(err.Error(), "is not running") {
		return fmt.Errorf("kill %s: %w", node, err)
	}
	select {
	case <-ended:
	case err := <-failed:
		return fmt.Errorf("kill %s: %w", node, err)
	}
	d.release(n)
	return nil
}

// release closes the process handle of a container that has exited, and waits for the rest of its
// log.
func (d *Hosts) release(n *node) {
	d.mu.Lock()
	p, awaitExit := n.process, n.awaitExit
	n.process, n.awaitExit = nil, nil
	d.mu.Unlock()
	if p != nil {
		p.Close()
	}
	if awaitExit != nil {
		awaitExit()
	}
}

// Host returns the node's process, if it is running. A node that is being restarted during setup
// counts as running, but has no process.
func (d *Hosts) Host(node string) (nemesis.Host, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := d.nodes[node]
	if n == nil {
		return nemesis.Host{}, false
	}
	if n.process == nil || n.process.Ended() {
		return nemesis.Host{}, n.supervisor.active()
	}
	pid := n.process.PID
	return nemesis.Host{
		Node: node, PID: pid, NetNS: fmt.Sprintf("/proc/%d/ns/net", pid), Cgroup: n.group,
		IP: n.IP, Image: imageName(n), Stop: n.launch.Stop,
	}, true
}

// Disk returns a node's lossy file system, or nil if the run has none.
func (d *Hosts) Disk(node string) *lossyfs.FS { return d.disks.Of(node) }

// Bridge returns the name of the network's bridge.
func (d *Hosts) Bridge() string { return d.bridge }

// Gateway returns the host's address on the network.
func (d *Hosts) Gateway() netip.Addr { return bridge.Gateway(d.subnet) }

// Describe returns the engine's version and the image digests.
func (d *Hosts) Describe() map[string]string {
	about := make(map[string]string)
	ctx, cancel := context.WithTimeout(context.Background(), pingTime)
	defer cancel()
	if v, err := d.engine.ServerVersion(ctx); err == nil {
		about["engine"] = "Docker " + v.Version
		about["kernel"] = v.KernelVersion
	}
	d.disks.Describe(about)
	d.mu.Lock()
	defer d.mu.Unlock()
	for name, digest := range d.digests {
		about["image "+name] = digest
	}
	return about
}

// Close removes the containers, the network and the data. It finds them by label, since the engine
// may have created something whose response an interrupted run never received.
func (d *Hosts) Close(ctx context.Context) error {
	for _, n := range d.nodes {
		d.endSupervision(n)
	}
	_, err := removeLabelled(ctx, d.engine, func(labels map[string]string) bool { return labels[labelTag] == d.tag })
	for _, n := range d.nodes {
		d.release(n)
		err = errors.Join(err, d.assertions.Keep(n.Name))
	}
	for _, logs := range d.lingering {
		logs.wait()
	}
	return errors.Join(err, d.disks.Close(), os.RemoveAll(d.data), d.engine.Close())
}

func (d *Hosts) node(name string) (*node, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := d.nodes[name]
	if n == nil || n.container == nil {
		return nil, fmt.Errorf("node %q is unknown or not prepared", name)
	}
	return n, nil
}

package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// viewTimeout is the time limit for requesting a node's view.
const viewTimeout = 400 * time.Millisecond

// A Cluster is a system under test together with the hosts that run it. Faults act on it.
type Cluster struct {
	*Roster  // nil until the cluster is up
	hosts    Hosts
	system   System
	original System // see declared
	test     history.Test
	tag      string
	dir      string // the run directory
	log      *slog.Logger
	board    nemesis.Board
	view     nemesis.MembershipView
	turns    GroupTurns
	record   *Recorder // nil if the cluster has no clients
	// how each node is started with its own version
	launches map[string]Launch
	versions sync.Map     // the version that each node runs; see Cluster.Upgrade
	wiped    sync.Map     // has the nodes whose data was removed since their last start
	end      func() error // stops what Assisted started; may be nil
	// replaces startRoles; may be nil
	firstStart func(ctx context.Context) error
	exitsEnd   atomic.Pointer[time.Duration] // see endExits
	requests   requestCounts

	staging    sync.Mutex
	stages     map[string]string // by node; see history.StageStart
	recovering time.Duration     // when the latest recovery began

	mu        sync.Mutex
	restarted func(ctx context.Context, node string) // nil until faults run
	starts    map[string]int                         // how often each node has been started again
	startedAt map[string]time.Duration               // when that was last done
}

// NodeNames returns the names of the nodes of a cluster: n1, n2, ...
func NodeNames(nodes int) []string {
	var names []string
	for i := range nodes {
		names = append(names, fmt.Sprintf("n%d", i+1))
	}
	return names
}

// Up creates the hosts, starts every node, waits until they serve, and prepares the system.
func (c *Cluster) Up(ctx context.Context) error {
	all, err := c.hosts.Create(ctx, NodeNames(c.test.Nodes+c.test.Spares))
	if err != nil {
		return err
	}
	if !c.virtual() {
		from := secondAddress(c.hosts.Bridge(), c.hosts.Gateway())
		for i := range all {
			all[i].From = from
		}
	}
	if err := c.assignRoles(all[:c.test.Nodes]); err != nil {
		return err
	}
	c.Roster = NewRoster(all[:c.test.Nodes:c.test.Nodes], all[c.test.Nodes:])
	if s, ok := c.system.(Attended); ok {
		s.Attend(c, c.nodes, c.test)
	}
	if s, ok := c.system.(Assisted); ok {
		if c.end, err = s.Assist(c.dir, c.nodes, c.test); err != nil {
			return err
		}
	}
	c.launches = make(map[string]Launch)
	for _, n := range c.nodes {
		if c.launches[n.Name], err = c.declared().Launch(n, c.nodes, c.test); err != nil {
			return fmt.Errorf("configure %s: %w", n.Name, err)
		}
	}
	first, err := c.firstLaunches()
	if err != nil {
		return err
	}
	if err := c.hosts.Prepare(ctx, first); err != nil {
		return err
	}
	start := c.firstStart
	if start == nil {
		start = c.startRoles
	}
	c.setStage(ctx, history.StageStart, namesOf(c.nodes)...)
	if err := start(ctx); err != nil {
		return err
	}
	c.setStage(ctx, "", namesOf(c.nodes)...) // no fault can hit the preparation
	defer c.setStage(ctx, history.StageServing, namesOf(c.nodes)...)
	return c.prepare(ctx)
}

// startRoles starts the nodes of one role after the other, each when those before it serve.
func (c *Cluster) startRoles(ctx context.Context) error {
	var started []Node
	for _, group := range byRole(c.nodes) {
		for i, n := range group {
			if err := c.hosts.Start(ctx, n.Name); err != nil {
				return err
			}
			if i == 0 && len(group) > 1 {
				c.awaitFirst(ctx, n)
			}
		}
		started = append(started, group...)
		if err := c.form(ctx, started); err != nil {
			return err
		}
	}
	return nil
}

// tearDown removes everything that Up created.
func (c *Cluster) tearDown(ctx context.Context) error {
	c.endExits()
	if c.end != nil {
		if err := c.end(); err != nil {
			c.log.Warn(err.Error())
		}
	}
	return c.hosts.Close(ctx)
}

// Recover starts the nodes that are down, whatever brought them down, and waits until the cluster
// serves again. A node that refuses to start on data that a fault has damaged stays down, and the
// others have to serve without it. The roles come back in the order in which they were started. It
// returns the nodes that it had to start.
func (c *Cluster) Recover(ctx context.Context) (started []string, err error) {
	var belonging []Node
	for _, group := range byRole(c.Belonging()) {
		again, err := c.startDown(ctx, namesOf(group))
		started = append(started, again...)
		if err != nil {
			return started, err
		}
		belonging = append(belonging, group...)
		if err := c.formAgain(ctx, c.remaining(belonging)); err != nil {
			return started, err
		}
	}
	return started, nil
}

// remaining returns the nodes without those that stay down for the rest of the run.
func (c *Cluster) remaining(nodes []Node) []Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return c.board.Kept(n.Name) != "" })
}

// down returns the nodes that should run, and do not.
func (c *Cluster) down() []string {
	return slices.DeleteFunc(namesOf(c.remaining(c.Belonging())), func(node string) bool {
		_, up := c.hosts.Host(node)
		return up
	})
}

// startDown starts those of the nodes that are down and need not stay so, and returns them. It
// tries all of them, even if one does not start.
func (c *Cluster) startDown(ctx context.Context, nodes []string) (started []string, err error) {
	for _, node := range nodes {
		if _, up := c.Host(node); up || c.board.Kept(node) != "" {
			continue
		}
		// A fault that waits for an event may hit at any time, and then starts the node itself.
		const harness = -1 // in place of a fault's ID
		if c.board.Claim(node, harness, "restarting") != nil && c.board.Urgent(node) {
			continue
		}
		if _, up := c.Host(node); up { // it has just done so
			c.board.Release(node, harness)
			continue
		}
		failed := nemesis.StartAgain(ctx, c, node)
		c.board.Release(node, harness)
		if failed != nil {
			err = errors.Join(err, failed)
			continue
		}
		if c.board.Kept(node) == "" {
			started = append(started, node)
		}
	}
	return started, err
}

// keepQuorum makes the board refuse faults that would leave no quorum. A node counts as unavailable
// if it has exited by itself, or has not responded since it was restarted.
func (c *Cluster) keepQuorum() {
	c.board.KeepQuorum(c.Nodes, func(node string) bool {
		_, up := c.Host(node)
		return up && !c.inRecovery(node)
	})
}

// Nodes lists the names of the nodes, without the spares that are no members, and without those
// that are exempt from faults.
func (c *Cluster) Nodes() []string { return slices.DeleteFunc(namesOf(c.Belonging()), c.test.IsExempt) }

func namesOf(nodes []Node) []string {
	return lists.Map(nodes, func(n Node) string { return n.Name })
}

// Host returns the node's running process, or false if the node is down.
func (c *Cluster) Host(node string) (nemesis.Host, bool) {
	h, up := c.hosts.Host(node)
	n, _ := c.Node(node)
	h.Port, h.Stop, h.Data = c.Peer(node).Port(), c.launch(node).Stop, cmp.Or(h.Data, n.Data)
	if s, ok := c.declared().(listening); ok && len(c.All()) == 1 { // it may not listen for peers
		h.Port = cmp.Or(s.ClientPortOf(n), h.Port)
	}
	return h, up
}

// Peer returns the address on which the node listens for its peers.
func (c *Cluster) Peer(node string) netip.AddrPort {
	n, known := c.Node(node)
	if !known {
		return netip.AddrPort{}
	}
	port := c.declared().PeerPort()
	if p, ok := c.declared().(Ported); ok {
		port = p.PeerPortOf(n)
	}
	if c.Kubernetes() != nil { // each new pod has another address
		pod, _ := c.hosts.Host(node)
		n.IP = pod.IP
	}
	return netip.AddrPortFrom(n.IP, port)
}

// Bridge returns the name of the bridge that connects the nodes.
func (c *Cluster) Bridge() string { return c.hosts.Bridge() }

// Tag returns the run's tag.
func (c *Cluster) Tag() string { return c.tag }

// Board returns the record of which nodes are claimed by faults.
func (c *Cluster) Board() *nemesis.Board { return &c.board }

// Disk returns the lossy file system under a node's data directory, or nil if there is none.
func (c *Cluster) Disk(node string) *lossyfs.FS {
	if d, ok := c.hosts.(nemesis.Disks); ok {
		return d.Disk(node)
	}
	return nil
}

// Kill kills a node's processes.
func (c *Cluster) Kill(ctx context.Context, node string) error { return c.hosts.Kill(ctx, node) }

// Start starts a node that is down, and injects the faults again that its restart has undone.
func (c *Cluster) Start(ctx context.Context, node string) error {
	c.mu.Lock()
	if c.starts == nil {
		c.starts, c.startedAt = make(map[string]int), make(map[string]time.Duration)
	}
	c.starts[node]++
	c.mu.Unlock()
	// If the process exited by itself, its container or its control group is still there. Kill
	// tidies up.
	if err := c.hosts.Kill(ctx, node); err != nil {
		return err
	}
	if c.record != nil {
		c.mu.Lock()
		c.startedAt[node] = c.record.Now()
		c.mu.Unlock()
		c.recordStart(node)
	}
	c.beginRecovery(ctx, node)
	release := c.board.HoldStart(node)
	err := c.hosts.Start(ctx, node)
	release()
	if err != nil {
		return err
	}
	c.mu.Lock()
	restarted := c.restarted
	c.mu.Unlock()
	if restarted != nil {
		restarted(ctx, node)
	}
	return nil
}

// recordStart records among the views that a node is being started again. Its terms and votes are
// checked by that.
func (c *Cluster) recordStart(node string) {
	n, _ := c.Node(node)
	_, wiped := c.wiped.LoadAndDelete(node)
	c.record.views.record(history.View{
		Time: c.record.Now(), Node: node, State: history.Unreachable, Internal: c.internal(n), Group: c.test.Group(node),
		Started: true, Wiped: wiped, Logged: fileSize(c.LogPath(node)),
	})
}

// startsOf returns how often a node has been started again.
func (c *Cluster) startsOf(node string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.starts[node]
}

// lastStart returns when a node was last started again, which is after its previous exit.
func (c *Cluster) lastStart(node string) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.startedAt[node]
}

// onRestart registers f to be called after each restart of a node.
func (c *Cluster) onRestart(f func(ctx context.Context, node string)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.restarted = f
}

// Views requests the view of every node concurrently. A node that does not respond in time is
// unreachable. Unused spares and nodes that stay down are not asked. The views refer to nodes by
// name, even if the system knows them under other identities.
func (c *Cluster) Views(ctx context.Context) []history.View {
	ctx, cancel := sched.WithTimeout(ctx, viewTimeout)
	defer cancel()
	all := c.All()
	views := make([]history.View, len(all))
	_ = sched.Each(ctx, len(all), func(i int) error { // a view holds its own error
		views[i] = c.viewOf(ctx, all[i])
		return nil
	})
	nameLeader(views)
	return views
}

func (c *Cluster) viewOf(ctx context.Context, n Node) history.View {
	if !c.Belongs(n.Name) {
		return history.View{Node: n.Name, State: history.NoMember}
	}
	if c.board.Kept(n.Name) != "" {
		return history.View{Node: n.Name, State: history.Retired, Group: c.test.Group(n.Name)}
	}
	v, err := c.system.View(ctx, n)
	if err != nil {
		v = history.View{State: history.Unreachable}
	}
	v.Node, v.Internal, v.Group = n.Name, c.internal(n), c.test.Group(n.Name)
	return c.ByNode(v)
}

package sim

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/internal/scheduler"
	"rift/nemesis"
)

// cluster is a simulated cluster of the system under test.
type cluster struct {
	world  *world
	system harness.Simulated
	test   history.Test
	*harness.Roster
	nodes    []harness.Node // the initial members
	serving  []harness.Node // those of them that clients use
	turns    harness.GroupTurns
	machines map[string]*machine
	board    nemesis.Board
	believed nemesis.MembershipView
	patience time.Duration // timeout of one operation of a client
	askers   int           // number of clients that have an address
	lanes    int           // number of lanes that have a number
}

// askTime is the timeout of one question to one node, in virtual time.
const askTime = 400 * time.Millisecond

// newCluster returns a cluster whose machines have addresses and empty disks.
func newCluster(w *world, s Spec, log func(node string) io.Writer) (*cluster, error) {
	t := s.Test
	c := &cluster{world: w, system: s.System, test: t, patience: time.Duration(t.OpTimeout), machines: make(map[string]*machine)}
	var all []harness.Node
	for i, name := range harness.NodeNames(t.Nodes + t.Spares) {
		ip := netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)})
		n := harness.Node{Name: name, Role: t.Role(name), IP: ip, Data: dataDir}
		all = append(all, n)
		c.machines[n.Name] = &machine{
			world: w, program: s.Program, name: n.Name, output: log(n.Name), disk: newDisk(w.net.syncs[i]), clock: newClock(w), host: w.net.join(ip.String()),
			refuses: func(lived time.Duration) bool { return c.refuses(name, lived) },
			always:  []string{"GOGC=400", "GOMEMLIMIT=1GiB", scheduler.Variable + "=" + cmp.Or(t.Schedule, Schedules[0])},
		}
	}
	c.nodes = all[:t.Nodes:t.Nodes]
	c.Roster = harness.NewRoster(c.nodes, all[t.Nodes:])
	c.serving = slices.DeleteFunc(slices.Clone(c.nodes), c.internal)
	c.board.GiveRoles(t.Role)
	w.who = c.whoWaits
	if t.KeepQuorum {
		c.board.KeepQuorum(c.names, func(node string) bool { return c.machines[node].process != nil })
	}
	for _, n := range c.nodes {
		launch, err := s.System.Launch(n, c.nodes, t)
		if err != nil {
			return nil, fmt.Errorf("how to start %s: %w", n.Name, err)
		}
		c.machines[n.Name].relaunch(launch)
	}
	return c, nil
}

// refuses is called when a node has exited by itself. It reports whether the node must stay down
// because its data are damaged.
func (c *cluster) refuses(node string, lived time.Duration) bool {
	if lived <= nemesis.RefuseTime {
		c.board.Refused(node)
	}
	return c.board.Kept(node) != ""
}

// standing returns the members, except those that stay down for the rest of the run.
func (c *cluster) standing() []harness.Node {
	return slices.DeleteFunc(c.Belonging(), func(n harness.Node) bool { return c.board.Kept(n.Name) != "" })
}

// up starts all nodes, and waits until they serve, for at most limit.
func (c *cluster) up(limit time.Duration) error {
	if err := c.raise(c.names()); err != nil {
		return err
	}
	const between = 100 * time.Millisecond
	until := c.world.now + limit
	missing, done := "", false
	c.world.spawn(func(t *task) {
		s := c.asking(t, askTime)
		for c.world.now < until {
			if missing = s.Missing(context.Background(), c.standing()); missing == "" || !t.sleep(between) {
				break
			}
		}
		done = true
	})
	if err := c.world.until(func() bool { return done }); err != nil {
		return err
	}
	if missing != "" {
		return fmt.Errorf("the nodes have not formed a cluster within %s: %s", limit, missing)
	}
	return nil
}

// raise starts those of the nodes that are down.
func (c *cluster) raise(nodes []string) error {
	for _, name := range nodes {
		if _, err := c.node(name); err != nil {
			return err
		}
		if m := c.machines[name]; m.process == nil {
			m.start()
		}
	}
	return nil
}

// whoWaits describes what each node waits for, to explain a deadlock.
func (c *cluster) whoWaits() string {
	var said []string
	for _, n := range c.Belonging() {
		m := c.machines[n.Name]
		what := "waits for a message"
		switch {
		case m.process == nil:
			what = "is down"
		case m.paused:
			what = "is paused"
		case !m.process.reads:
			what = "waits for something that cannot come"
		}
		said = append(said, n.Name+" "+what)
	}
	return strings.Join(said, ", ")
}

// down ends all nodes and tasks.
func (c *cluster) down() {
	for _, n := range c.All() {
		c.machines[n.Name].kill()
	}
}

// asking returns the system with a transport for a task, and a timeout for each answer.
func (c *cluster) asking(t *task, timeout time.Duration) harness.Simulated {
	transports := make(map[string]*transport)
	return c.system.Over(func(n harness.Node) http.RoundTripper {
		if transports[n.Name] == nil {
			transports[n.Name] = c.transport(t, n, timeout)
		}
		return transports[n.Name]
	})
}

// transport returns a transport with a new address. Clients have other addresses than nodes, so
// network faults do not affect their links.
func (c *cluster) transport(t *task, n harness.Node, timeout time.Duration) *transport {
	c.askers++
	ip := netip.AddrFrom4([4]byte{10, 1, byte(c.askers >> 8), byte(c.askers)})
	return newTransport(t, ip.String(), netip.AddrPortFrom(n.IP, c.system.ClientPort()).String(), timeout)
}

// client opens a worker's client.
func (c *cluster) client(t *task, worker int) (harness.Node, harness.Client) {
	n := c.serving[worker%len(c.serving)]
	carrier := c.transport(t, n, c.patience)
	client, err := c.system.Over(func(harness.Node) http.RoundTripper { return carrier }).Open(context.Background(), n, c.test)
	if err != nil {
		client = failedClient{err}
	}
	return n, client
}

// failedClient is a client that could not be opened.
type failedClient struct{ error }

// Invoke fails.
func (r failedClient) Invoke(context.Context, history.Op) (json.RawMessage, error) {
	return nil, errors.Join(r.error, harness.ErrDidNotHappen)
}

// Close does nothing.
func (failedClient) Close() error { return nil }

// views asks one node after another for its view.
func (c *cluster) views(s harness.Simulated) []history.View { return c.viewsOf(s, c.All()) }

// viewsOf is views for some of the nodes.
func (c *cluster) viewsOf(s harness.Simulated, nodes []harness.Node) []history.View {
	var views []history.View
	for _, n := range nodes {
		v, err := history.View{State: history.NoMember}, error(nil)
		switch {
		case c.board.Kept(n.Name) != "":
			v.State = history.Retired
		case c.Belongs(n.Name):
			v, err = s.View(context.Background(), n)
		}
		if err != nil {
			v = history.View{State: history.Unreachable}
		}
		v.Node, v.Time, v.Internal, v.Group = n.Name, c.world.now, c.internal(n), c.test.Group(n.Name)
		views = append(views, c.ByNode(v))
	}
	return views
}

// names returns the names of the members.
func (c *cluster) names() []string {
	var names []string
	for _, n := range c.Belonging() {
		names = append(names, n.Name)
	}
	return names
}

// node returns a node by its name.
func (c *cluster) node(name string) (harness.Node, error) {
	n, known := c.Node(name)
	if !known {
		return n, nemesis.UnknownError{Field: "node", Given: name, Allowed: c.names()}
	}
	return n, nil
}

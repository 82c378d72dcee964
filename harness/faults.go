package harness

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/nemesis"
)

// Clients returns the clients' machine as a fault target, and the nodes that they connect to.
func (c *Cluster) Clients() (machine nemesis.Host, nodes []string) {
	// Any other thread may be in the network namespace of a node for a moment.
	const own = "/proc/thread-self/ns/net"
	return nemesis.Host{NetNS: own, IP: c.hosts.Gateway()}, namesOf(c.serving(c.Belonging()))
}

// serving returns the nodes that clients connect to, with From set to the clients' address. The
// harness probes nodes from a different address, so it can still find the leader while a fault cuts
// the clients' links.
func (c *Cluster) serving(nodes []Node) []Node {
	nodes = slices.DeleteFunc(slices.Clone(nodes), c.internal)
	for i := range nodes {
		nodes[i].From = c.hosts.Gateway()
	}
	return nodes
}

// Snapshot asks a node to write a snapshot. The system must be a [Snapshotter].
func (c *Cluster) Snapshot(ctx context.Context, node string) error {
	s, ok := c.system.(Snapshotter)
	if !ok {
		return fmt.Errorf("snapshot %s: system %s does not support snapshots on request", node, c.system.Name())
	}
	n, known := c.Node(node)
	if !known {
		return fmt.Errorf("unknown node %q", node)
	}
	return s.Snapshot(ctx, n)
}

// Unfinished returns the directory and pattern of a node's unfinished snapshots. The path leads
// through /proc/PID/root, so it is valid on the node's machine whatever the node has mounted. Both
// are empty if the system writes snapshots on request, but does not name their files.
func (c *Cluster) Unfinished(node string) (folder, pattern string, ok bool) {
	s, ok := c.system.(Snapshotter)
	n, known := c.Node(node)
	if !ok || !known {
		return "", "", false
	}
	if s.Unfinished() == "" {
		return "", "", slices.Contains(Abilities(c.system), nemesis.AbilitySnapshot)
	}
	h, _ := c.Host(node)
	folder, pattern = path.Split(s.Unfinished())
	return filepath.Join(fmt.Sprintf("/proc/%d/root", h.PID), n.Data, folder), pattern, true
}

// Serves reports whether a node responds to a request for its view.
func (c *Cluster) Serves(ctx context.Context, node string) bool {
	n, known := c.Node(node)
	if !known {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, viewTimeout)
	defer cancel()
	v, err := c.system.View(ctx, n)
	return err == nil && v.State != history.Unreachable
}

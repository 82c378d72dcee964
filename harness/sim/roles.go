package sim

import (
	"context"
	"slices"

	"rift/harness"
	"rift/nemesis"
)

// internal reports whether clients do not talk to a node.
func (c *cluster) internal(n harness.Node) bool {
	r, ok := c.system.(harness.Roled)
	return ok && n.Role != r.ClientRole()
}

// alike returns the members that have the same role as a node, itself included.
func (c *cluster) alike(node string) []string {
	return slices.DeleteFunc(c.names(), func(other string) bool { return c.Role(other) != c.Role(node) })
}

// withRole returns those of the nodes that have a role.
func withRole(nodes []harness.Node, role string) []harness.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n harness.Node) bool { return n.Role != role })
}

// Role returns a node's role; empty if it has none.
func (c *cluster) Role(node string) string { return c.test.Role(node) }

// RoleLeader is Leader among the nodes of a role.
func (l *lane) RoleLeader(ctx context.Context, role string) (string, error) {
	v, err := l.leadAmong(ctx, withRole(l.All(), role))
	return v.Node, err
}

// Shards returns the interface for faults that change shards, or wait for their moves.
func (l *lane) Shards() (nemesis.Shards, error) {
	return harness.ShardsOf(l.orders, l.test, l.Roster, l.record)
}

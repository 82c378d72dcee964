package harness

import (
	"context"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/nemesis"
)

// Learn registers the system's own faults and roles, so that plans can name them.
func Learn(s System, t history.Test) error {
	if err := nemesis.LearnRoles(RolesOf(s, t)); err != nil {
		return fmt.Errorf("system %s: %w", s.Name(), err)
	}
	if b, ok := s.(Breakable); ok {
		if err := nemesis.Learn(b.OwnFaults()); err != nil {
			return fmt.Errorf("system %s: %w", s.Name(), err)
		}
	}
	return nil
}

// RolesOf returns the role of each node of a test, n1 first. It is nil for a system with one kind
// of node.
func RolesOf(s System, t history.Test) []string {
	if r, ok := s.(Roled); ok {
		return r.Roles(t)
	}
	return nil
}

// assignRoles gives each node its role. Spares have none.
func (c *Cluster) assignRoles(nodes []Node) error {
	if len(c.test.Roles) == 0 {
		return nil
	}
	if len(c.test.Roles) != len(nodes) {
		return fmt.Errorf("system %s defines roles for %d nodes, but the cluster has %d", c.system.Name(), len(c.test.Roles), len(nodes))
	}
	for i := range nodes {
		nodes[i].Role = c.test.Roles[i]
	}
	c.board.GiveRoles(c.test.Role)
	return nil
}

// byRole groups nodes by their role, in the order in which the roles are started.
func byRole(nodes []Node) (groups [][]Node) {
	for _, n := range nodes {
		i := slices.IndexFunc(groups, func(g []Node) bool { return g[0].Role == n.Role })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], n)
	}
	return groups
}

// internal reports whether n is a node that clients do not connect to.
func (c *Cluster) internal(n Node) bool { return c.hasOtherRole(n) || c.test.IsWitness(n.Name) }

// hasOtherRole reports whether n has a role that clients do not connect to.
func (c *Cluster) hasOtherRole(n Node) bool {
	r, ok := c.system.(Roled)
	return ok && n.Role != r.ClientRole()
}

// Role returns a node's role, or "" if it has none.
func (c *Cluster) Role(node string) string {
	n, _ := c.Node(node)
	return n.Role
}

// RoleLeader is like [Cluster.Leader], restricted to the nodes of one role.
func (c *Cluster) RoleLeader(ctx context.Context, role string) (string, error) {
	v, err := c.lead(ctx, func(v history.View) bool { return c.Role(v.Node) == role })
	return v.Node, err
}

var _ nemesis.Roled = (*Cluster)(nil)

package fault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Roled is a Cluster whose nodes have roles.
type Roled interface {
	// Role returns a node's role, or "" if it has none.
	Role(node string) string
	// RoleLeader is like Leader, among the nodes of one role.
	RoleLeader(ctx context.Context, role string) (string, error)
}

// known holds the roles that targets can name.
var known struct {
	sync.Mutex
	roles []string
}

// LearnRoles makes the roles valid targets: "postgres" is one node of that role, and "postgres/all"
// is all of them. It rejects names that are already targets.
func LearnRoles(roles []string) error {
	known.Lock()
	defer known.Unlock()
	for _, role := range roles {
		if role == "" || slices.Contains(known.roles, role) {
			continue
		}
		if !roleName.MatchString(role) || NamedNodes(role) != nil || slices.Contains(reserved, role) {
			return fmt.Errorf("invalid role %q: must consist of letters, digits, - and _, and must not be the name of a fault target", role)
		}
		known.roles = append(known.roles, role)
	}
	return nil
}

// Roles returns the roles that targets can name.
func Roles() []string {
	known.Lock()
	defer known.Unlock()
	return slices.Clone(known.roles)
}

var roleName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]*$`)

// reserved are the words that are targets of some kind of fault.
var reserved = append([]string{
	Followers, Clients, IsolateOne, "isolate-leader", "leader-minority", "majority-minority", "halves", "ring", "bridge", "one-way", "links",
	"pair", "replace", "shrink", "promote", "grow", "wipe", "expel", "demote", "anyone",
}, NodeTargets...)

// splitRole splits a target such as "postgres/all" into the role, if any, and the target within
// that role.
func splitRole(target string) (role, among string) {
	role, among, given := strings.Cut(target, "/")
	if !slices.Contains(Roles(), role) {
		return "", target
	}
	if !given {
		among = One
	}
	return role, among
}

// Finds reports whether a target can only be resolved by Pick, whatever the kind of fault:
// followers, nodes of a role, or nodes at a step of a move.
func Finds(target string) bool {
	role, among := splitRole(target)
	return AtMove(target) || among == Followers || role != "" && slices.Contains(NodeTargets, among)
}

// CheckRole returns an error if a target names a role that this cluster does not have.
func CheckRole(kind, target string, roles []string) error {
	if role, _ := splitRole(target); role != "" && !slices.Contains(roles, role) {
		allowed := slices.Compact(slices.Clone(roles))
		if len(allowed) == 0 {
			return fmt.Errorf("invalid %s target %q: this system's nodes have no roles", kind, target)
		}
		return UnknownError{Field: kind + " target", Given: role, Allowed: allowed}
	}
	return nil
}

// RoleOf returns a node's role, or "" if the cluster has no roles.
func RoleOf(c Cluster, node string) string {
	if r, ok := c.(Roled); ok {
		return r.Role(node)
	}
	return ""
}

// Alike returns the nodes that have the same role as node, including node itself.
func Alike(c Cluster, node string) []string {
	role := RoleOf(c, node)
	return slices.DeleteFunc(slices.Clone(c.Nodes()), func(n string) bool { return RoleOf(c, n) != role })
}

// ofRole lists the nodes of a role, or all if it is empty.
func ofRole(c Cluster, role string) []string {
	if role == "" {
		return c.Nodes()
	}
	return slices.DeleteFunc(slices.Clone(c.Nodes()), func(n string) bool { return RoleOf(c, n) != role })
}

// oneRole picks a random role and returns its nodes. Majorities are counted within a role.
func oneRole(c Cluster, nodes []string, r *rand.Rand) []string {
	var roles []string
	for _, n := range nodes {
		if role := RoleOf(c, n); !slices.Contains(roles, role) {
			roles = append(roles, role)
		}
	}
	if len(roles) < 2 {
		return nodes
	}
	return ofRole(c, roles[r.IntN(len(roles))])
}

// NameRoles adds each node's role to a summary, after the first mention of the node.
func NameRoles(c Cluster, nodes []string, summary string) string {
	for _, node := range nodes {
		role := RoleOf(c, node)
		if role == "" {
			continue
		}
		if at := regexp.MustCompile(`\b` + node + `\b`).FindStringIndex(summary); at != nil {
			summary = summary[:at[1]] + " (" + role + ")" + summary[at[1]:]
		}
	}
	return summary
}

// Dependencies returns the nodes of a cluster that faults spare, but whose links they disturb.
func Dependencies(c Cluster) []string {
	if own, ok := c.(interface{ Dependencies() []string }); ok {
		return own.Dependencies()
	}
	return nil
}

// Linked returns all nodes whose links faults can disturb.
func Linked(c Cluster) []string { return slices.Concat(c.Nodes(), Dependencies(c)) }

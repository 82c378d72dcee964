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
	// Role is a node's role; empty if it has none.
	Role(node string) string
	// RoleLeader is Leader among the nodes of a role.
	RoleLeader(ctx context.Context, role string) (string, error)
}

// known are the roles by which faults can be aimed.
var known struct {
	sync.Mutex
	roles []string
}

// LearnRoles has targets name these roles from now on: "postgres" is one node of that role, and
// "postgres/all" all of them. It refuses names that mean something else.
func LearnRoles(roles []string) error {
	known.Lock()
	defer known.Unlock()
	for _, role := range roles {
		if role == "" || slices.Contains(known.roles, role) {
			continue
		}
		if !roleName.MatchString(role) || NamedNodes(role) != nil || slices.Contains(reserved, role) {
			return fmt.Errorf("role: %q given, a name of letters, digits, - and _ allowed, which is no target of faults", role)
		}
		known.roles = append(known.roles, role)
	}
	return nil
}

// Roles lists the roles by which faults can be aimed.
func Roles() []string {
	known.Lock()
	defer known.Unlock()
	return slices.Clone(known.roles)
}

var roleName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]*$`)

// reserved are the words that are targets of some kind of fault.
var reserved = append([]string{
	Followers, Clients, IsolateOne, "isolate-leader", "leader-minority", "majority-minority", "halves", "ring", "bridge", "one-way", "links",
	"pair", "replace", "shrink", "promote", "grow", "wipe", "anyone",
}, NodeTargets...)

// splitRole splits a target such as "postgres/all" into its role, which is empty if it has none,
// and what is meant among the nodes of that role.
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

// Finds reports whether a target means nodes that only Pick finds, whatever the kind of fault:
// followers, nodes of a role, or nodes at a step of a move.
func Finds(target string) bool {
	role, among := splitRole(target)
	return AtMove(target) || among == Followers || role != "" && slices.Contains(NodeTargets, among)
}

// CheckRole refuses a target of a kind that names a role which this cluster does not have.
func CheckRole(kind, target string, roles []string) error {
	if role, _ := splitRole(target); role != "" && !slices.Contains(roles, role) {
		allowed := slices.Compact(slices.Clone(roles))
		if len(allowed) == 0 {
			return fmt.Errorf("target of %s: %q given, and this system's nodes have no roles", kind, target)
		}
		return UnknownError{Field: "target of " + kind, Given: role, Allowed: allowed}
	}
	return nil
}

// RoleOf is a node's role; empty if the cluster has none.
func RoleOf(c Cluster, node string) string {
	if r, ok := c.(Roled); ok {
		return r.Role(node)
	}
	return ""
}

// Alike lists the nodes of a node's role, itself included: those that can hold the same data.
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

// oneRole draws a role, and lists those of the nodes that have it: what is a majority counts within
// a role.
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

// NameRoles writes into a summary the role of each node, beside the first mention of its name.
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

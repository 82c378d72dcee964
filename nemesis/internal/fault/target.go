package fault

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
)

// Targets that name nodes. Whom "leader" means is asked when the fault is put in.
const (
	Leader   = "leader"   // the node that leads
	One      = "one"      // any one node
	Minority = "minority" // as many nodes as leave a majority, and at least one
	Majority = "majority" // the smallest majority
	All      = "all"      // every node
	Random   = "random"   // each node with even chance, at least one

	// Followers is every node but the leader. Like nodes by their names, it is a target of all
	// kinds that can be aimed at any one node.
	Followers = "followers"
	// Clients is the target of a fault on the links between clients and nodes. In links it stands
	// for the clients' end.
	Clients = "clients"

	// IsolateOne is the target of a partition that cuts off any one node.
	IsolateOne = "isolate-one"
)

// NodeTargets are the targets that Pick knows.
var NodeTargets = []string{Leader, One, Minority, Majority, All, Random}

// ErrNoLeader is the error of a system that has no leader at the moment.
var ErrNoLeader = errors.New("no node says that it leads")

// LeaderWait bounds how long a fault waits for somebody to lead.
const LeaderWait = 3 * time.Second

// NamedNodes are the nodes that a target names, as "n1,n3" does, sorted; nil if it is something
// else.
func NamedNodes(target string) []string {
	var names []string
	for name := range strings.SplitSeq(target, ",") {
		digits, isNode := strings.CutPrefix(name, "n")
		number, err := strconv.Atoi(digits)
		if !isNode || err != nil || number < 1 || strconv.Itoa(number) != digits || slices.Contains(names, name) {
			return nil
		}
		names = append(names, name)
	}
	sort.Strings(names)
	return names
}

// KnownNames refuses a target of a kind that names a node which does not exist.
func KnownNames(kind string, named, nodes []string) error {
	for _, name := range named {
		if !slices.Contains(nodes, name) {
			return UnknownError{Field: "target of " + kind, Given: name, Allowed: nodes}
		}
	}
	return nil
}

// Pick chooses the nodes that a target means, sorted: one of NodeTargets or Followers, of all nodes
// or of a role's, or nodes by their names. Only nodes that are up and that no other fault has taken
// are chosen, so it may be fewer than the target asks for, or none. The error is of a system that
// has no leader, or of an unknown target.
func Pick(ctx context.Context, c Cluster, target string, r *rand.Rand) ([]string, error) {
	return PickAmong(ctx, c, target, r, func(node string) bool { return Available(c, node) })
}

// PickAmong is Pick among the nodes that a fault can hit.
func PickAmong(ctx context.Context, c Cluster, target string, r *rand.Rand, canHit func(node string) bool) ([]string, error) {
	cannot := func(node string) bool { return !canHit(node) }
	if named := NamedNodes(target); named != nil {
		if err := KnownNames("a fault", named, c.Nodes()); err != nil {
			return nil, err
		}
		return slices.DeleteFunc(named, cannot), nil
	}
	if AtMove(target) {
		return pickAtMove(ctx, c, target, r)
	}
	role, target := splitRole(target)
	if target == Leader || target == Followers {
		nodes, err := pickByLeader(ctx, c, role, target)
		return slices.DeleteFunc(nodes, cannot), err
	}
	nodes := ofRole(c, role)
	if target == Minority || target == Majority {
		nodes = oneRole(c, nodes, r)
	}
	if len(nodes) == 0 {
		return nil, nil
	}
	picked := r.Perm(len(nodes))
	switch target {
	case One:
		picked = upFirst(c, nodes, picked)[:1]
	case Minority:
		picked = picked[:max(1, (len(nodes)-1)/2)]
	case Majority:
		picked = picked[:len(nodes)/2+1]
	case All:
	case Random:
		picked = picked[:1+r.IntN(len(nodes))]
	default:
		return nil, fmt.Errorf("target: %q given, one of %v allowed", target, NodeTargets)
	}
	var chosen []string
	for _, i := range picked {
		if canHit(nodes[i]) {
			chosen = append(chosen, nodes[i])
		}
	}
	sort.Strings(chosen)
	return chosen, nil
}

// AskLeader asks who leads, and does not wait for long.
func AskLeader(ctx context.Context, c Cluster) (string, error) { return askLeader(ctx, c, "") }

// askLeader is AskLeader for a role, or for the nodes that clients talk to if it is empty.
func askLeader(ctx context.Context, c Cluster, role string) (string, error) {
	ctx, cancel := Bound(ctx, LeaderWait)
	defer cancel()
	ask := c.Leader
	if r, ok := c.(Roled); ok && role != "" {
		ask = func(ctx context.Context) (string, error) { return r.RoleLeader(ctx, role) }
	}
	leader, err := ask(ctx)
	if err != nil {
		return "", fmt.Errorf("ask who leads: %w", err)
	}
	return leader, nil
}

// pickByLeader picks the leader, or the other nodes of its role.
func pickByLeader(ctx context.Context, c Cluster, role, target string) ([]string, error) {
	leader, err := askLeader(ctx, c, role)
	if err != nil {
		return nil, err
	}
	nodes := []string{leader}
	if target == Followers {
		nodes = slices.DeleteFunc(Alike(c, leader), func(n string) bool { return n == leader })
	}
	return nodes, nil
}

// upFirst orders the places so that those of nodes that can be hit come first, and keeps their
// order otherwise.
func upFirst(c Cluster, nodes []string, places []int) []int {
	sort.SliceStable(places, func(a, b int) bool {
		return Available(c, nodes[places[a]]) && !Available(c, nodes[places[b]])
	})
	return places
}

// Available reports whether a node is up, and no fault has taken it.
func Available(c Cluster, node string) bool {
	_, up := c.Host(node)
	return up && c.Board().Free(node)
}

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

// Targets that select nodes. They are resolved when the fault is injected.
const (
	Leader   = "leader"   // the current leader
	One      = "one"      // any one node
	Minority = "minority" // the largest minority, and at least one node
	Majority = "majority" // the smallest majority
	All      = "all"      // every node
	Random   = "random"   // a random subset of at least one node

	// Followers is every node but the leader. Like node names, it is accepted by every kind that
	// can target any one node.
	Followers = "followers"
	// Clients targets the links between clients and nodes. In a link, it names the clients' end.
	Clients = "clients"

	// IsolateOne is the target of a partition that cuts off any one node.
	IsolateOne = "isolate-one"
)

// NodeTargets lists the targets that Pick resolves.
var NodeTargets = []string{Leader, One, Minority, Majority, All, Random}

// ErrNoLeader reports that the system currently has no leader.
var ErrNoLeader = errors.New("no node claims to be the leader")

// LeaderWait limits how long a fault waits for a leader.
const LeaderWait = 3 * time.Second

// NamedNodes returns the sorted nodes of a target such as "n1,n3", or nil for any other target.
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

// KnownNames returns an error if one of the named nodes does not exist.
func KnownNames(kind string, named, nodes []string) error {
	for _, name := range named {
		if !slices.Contains(nodes, name) {
			return UnknownError{Field: kind + " target", Given: name, Allowed: nodes}
		}
	}
	return nil
}

// Pick resolves a target to a sorted list of nodes. The target is one of NodeTargets or Followers,
// optionally within a role, or a list of node names. Pick returns only nodes that are up and not
// held by another fault, so there may be fewer than the target asks for, or none. It fails if the
// target is unknown, or needs a leader and there is none.
func Pick(ctx context.Context, c Cluster, target string, r *rand.Rand) ([]string, error) {
	return PickAmong(ctx, c, target, r, func(node string) bool { return CanHit(ctx, c, node) })
}

// PickAmong is like Pick, but returns only nodes for which canHit is true.
func PickAmong(ctx context.Context, c Cluster, target string, r *rand.Rand, canHit func(node string) bool) ([]string, error) {
	var busy []string
	nodes, err := pickAmong(ctx, c, target, r, func(node string) bool {
		can := canHit(node)
		if !can && target != Random && c.Board().Busy(node) {
			busy = append(busy, node)
		}
		return can
	})
	Narrowing(ctx).Busy = busy
	if len(nodes) > 0 {
		Picked(ctx, nodes...)
	}
	return nodes, err
}

func pickAmong(ctx context.Context, c Cluster, target string, r *rand.Rand, canHit func(node string) bool) ([]string, error) {
	cannot := func(node string) bool { return !canHit(node) }
	if named := NamedNodes(target); named != nil {
		if err := KnownNames("fault", named, c.Nodes()); err != nil {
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
	if target == One {
		upFirst(c, nodes, picked)
	}
	OccasionFirst(ctx, nodes, picked)
	switch target {
	case One:
		picked = picked[:1]
	case Minority:
		picked = picked[:max(1, (len(nodes)-1)/2)]
	case Majority:
		picked = picked[:len(nodes)/2+1]
	case All:
	case Random:
		picked = picked[:1+r.IntN(len(nodes))]
	default:
		return nil, UnknownError{Field: "target", Given: target, Allowed: NodeTargets}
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

// AskLeader returns the current leader, waiting at most LeaderWait for one.
func AskLeader(ctx context.Context, c Cluster) (string, error) { return askLeader(ctx, c, "") }

// askLeader is AskLeader for a role, or for the nodes that clients talk to if it is empty.
func askLeader(ctx context.Context, c Cluster, role string) (string, error) {
	if node, ok := ctx.Value(standInKey{}).(string); ok && role == "" {
		return node, nil
	}
	ctx, cancel := Bound(ctx, LeaderWait)
	defer cancel()
	ask := c.Leader
	if r, ok := c.(Roled); ok && role != "" {
		ask = func(ctx context.Context) (string, error) { return r.RoleLeader(ctx, role) }
	}
	leader, err := ask(ctx)
	if err != nil {
		return "", fmt.Errorf("find the leader: %w", err)
	}
	return leader, nil
}

// pickByLeader picks the leader, or the other nodes of its role.
func pickByLeader(ctx context.Context, c Cluster, role, target string) ([]string, error) {
	if o := occasionOf(ctx); o.Leads && target == Leader {
		return []string{o.Node}, nil
	}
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

// upFirst stably sorts the indexes so that those of available nodes come first.
func upFirst(c Cluster, nodes []string, places []int) {
	sort.SliceStable(places, func(a, b int) bool {
		return Available(c, nodes[places[a]]) && !Available(c, nodes[places[b]])
	})
}

// Available reports whether a node is up and not held by a fault.
func Available(c Cluster, node string) bool {
	_, up := c.Host(node)
	return up && c.Board().Free(node)
}

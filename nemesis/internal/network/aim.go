package network

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// aim finds the links that a planned fault hits.
type aim struct {
	planned history.PlannedFault
	named   []link // given by the plan; nil if the target determines them
	// shape returns the target's links among two or more nodes. The order assigns the nodes their
	// positions.
	shape func(order []string, r *rand.Rand) linkSet
	// narrow, if not nil, returns those of the target's links that the fault hits.
	narrow   func(s linkSet) linkSet
	harmless bool // elections still succeed over the links, so that the board need not know of them
}

// newAim reads argument links of a planned fault, if it is there.
func newAim(p history.PlannedFault, shape func(order []string, r *rand.Rand) linkSet) (aim, error) {
	a := aim{planned: p, shape: shape}
	given, ok := p.Args[argLinks]
	if !ok {
		return a, nil
	}
	var err error
	a.named, err = parseLinks(p.Kind, given)
	return a, err
}

// choose finds the links, and marks them on the board unless the fault is harmless.
func (a aim) choose(ctx context.Context, c fault.Cluster, r *rand.Rand) (linkSet, error) {
	found, order, err := a.find(ctx, c, r)
	found = a.withDependencies(c, found, order)
	if a.narrow != nil {
		found = a.narrow(found)
	}
	if err != nil || a.harmless || a.planned.Target == fault.Clients {
		return found, err
	}
	marked, err := found.mark(c.Board(), a.planned.ID, order)
	fault.Narrowing(ctx).Quorum = !slices.Equal(marked.links, found.links)
	return marked, err
}

// find returns the links that the plan names or that its target selects, and the node order that
// they were derived from.
func (a aim) find(ctx context.Context, c fault.Cluster, r *rand.Rand) (linkSet, []string, error) {
	if a.named != nil {
		return namedLinks(a.named), nil, knownNodes(a.planned.Kind, a.named, fault.Linked(c))
	}
	if a.planned.Target == fault.Clients {
		links, err := clientLinks(ctx, c, a.planned, r)
		return links, nil, err
	}
	if nodes := fault.NamedNodes(a.planned.Target); nodes != nil {
		return isolated(c, a.planned.Kind, nodes)
	}
	if fault.Finds(a.planned.Target) {
		nodes, err := fault.Pick(ctx, c, a.planned.Target, r)
		if err != nil || len(nodes) == 0 {
			return linkSet{}, nil, err
		}
		return isolated(c, a.planned.Kind, nodes)
	}
	order, err := drawOrder(ctx, c, NodeTarget(a.planned.Target) == fault.Leader, r)
	if err != nil || len(order) < 2 {
		return linkSet{}, order, err
	}
	return a.shape(order, r), order, nil
}

// NodeTarget returns fault.Leader for the shapes that are built around the leader, and any other
// target unchanged.
func NodeTarget(target string) string {
	if target == IsolateLeader || target == LeaderMinority {
		return fault.Leader
	}
	return target
}

// drawOrder returns the nodes in random order. Running nodes come first, so that they get the
// positions that matter, beginning with that of the fault's event. With leaderFirst, the leader
// precedes them.
func drawOrder(ctx context.Context, c fault.Cluster, leaderFirst bool, r *rand.Rand) ([]string, error) {
	nodes := c.Nodes()
	var up, down []string
	places := r.Perm(len(nodes))
	fault.OccasionFirst(ctx, nodes, places)
	for _, i := range places {
		if _, runs := c.Host(nodes[i]); runs {
			up = append(up, nodes[i])
		} else {
			down = append(down, nodes[i])
		}
	}
	order := append(up, down...)
	if !leaderFirst {
		return order, nil
	}
	leader, err := fault.AskLeader(ctx, c)
	if err != nil {
		return nil, err
	}
	return append([]string{leader}, slices.DeleteFunc(order, func(n string) bool { return n == leader })...), nil
}

// AimLinks resolves the target of a network fault, for clusters that disturb their links
// themselves. It returns the affected nodes, the links, and a description. It asks the cluster for
// its nodes, which of them are running, and the leader.
func AimLinks(ctx context.Context, c fault.Cluster, f fault.Fault, r *rand.Rand) (nodes []string, links [][2]string, text string, err error) {
	aimed, ok := f.(interface {
		choose(ctx context.Context, c fault.Cluster, r *rand.Rand) (linkSet, error)
	})
	if !ok {
		return nil, nil, "", errors.New("not a network fault")
	}
	found, err := aimed.choose(ctx, c, r)
	return found.nodes, found.links, found.text, err
}

package fault

import (
	"context"
	"slices"
)

// An Occasion is the event for which a fault has waited. Pick includes its node if the target
// allows that.
type Occasion struct {
	Fault int    // the ID of the fault that has waited
	Node  string // where the event occurred; may be empty
	// Leads means that Node is known to be the leader, which saves asking a node that is blocked.
	Leads bool
	// Unblock lets the node continue, if the event is a call or a message. It may be nil.
	Unblock func()
}

type (
	occasionKey struct{}
	pickedKey   struct{}
	standInKey  struct{}
)

// WithStandIn returns a context in which a node takes the place of the leader, and is the first
// choice of targets such as One. It is for stores whose views name no leader.
func WithStandIn(ctx context.Context, node string) context.Context {
	if o := occasionOf(ctx); o.Node == "" {
		o.Node = node
		ctx = OnOccasion(ctx, o)
	}
	return context.WithValue(ctx, standInKey{}, node)
}

// OnOccasion returns the context for injecting a fault on an occasion.
func OnOccasion(ctx context.Context, o Occasion) context.Context {
	return context.WithValue(ctx, occasionKey{}, o)
}

func occasionOf(ctx context.Context) Occasion {
	o, _ := ctx.Value(occasionKey{}).(Occasion)
	return o
}

// InForce reports that a fault has been applied, and only has to be measured. If it has waited for
// a call, that call continues. A fault whose proof needs the node's threads must call it; for other
// faults the call continues when Inject returns.
func InForce(ctx context.Context) {
	if o := occasionOf(ctx); o.Unblock != nil {
		o.Unblock()
	}
}

// OnPicked returns a context with which Pick calls picked when it has found nodes.
func OnPicked(ctx context.Context, picked func(nodes []string)) context.Context {
	return context.WithValue(ctx, pickedKey{}, picked)
}

// Picked reports the nodes that a fault is about to hit. Pick calls it.
func Picked(ctx context.Context, nodes ...string) {
	if picked, ok := ctx.Value(pickedKey{}).(func([]string)); ok {
		picked(nodes)
	}
}

// CanHit is like Available, but a fault that has waited for an event may also hit a node that
// another fault shares on the board.
func CanHit(ctx context.Context, c Cluster, node string) bool {
	o := occasionOf(ctx)
	if o.Fault == 0 {
		return Available(c, node)
	}
	_, up := c.Host(node)
	return up && c.Board().FreeFor(node, o.Fault)
}

// Candidates returns the nodes that a target may resolve to now. It returns none if the target
// needs a leader and there is none.
func Candidates(ctx context.Context, c Cluster, target string) []string {
	if named := NamedNodes(target); named != nil {
		return named
	}
	if AtMove(target) || !Finds(target) && !slices.Contains(NodeTargets, target) {
		return c.Nodes()
	}
	role, target := splitRole(target)
	if target == Leader || target == Followers {
		nodes, _ := pickByLeader(ctx, c, role, target)
		return nodes
	}
	return ofRole(c, role)
}

// OccasionFirst moves the index of the occasion's node to the front.
func OccasionFirst(ctx context.Context, nodes []string, places []int) {
	node := occasionOf(ctx).Node
	if at := slices.IndexFunc(places, func(i int) bool { return nodes[i] == node }); at > 0 {
		places[0], places[at] = places[at], places[0]
	}
}

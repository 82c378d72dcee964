package fault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
)

// Lengths of the faults that last, drawn evenly. An election takes a few hundred milliseconds, so
// that the shortest still sees a new leader, and the longest several.
const (
	minLength = 1 * time.Second
	maxLength = 6 * time.Second
)

// DrawAimed draws a fault that has a target, a length and no arguments.
func DrawAimed(r *rand.Rand, allowed []string) history.PlannedFault {
	return history.PlannedFault{
		Target: drawTarget(r, allowed),
		For:    history.Duration(Between(r, minLength, maxLength)),
	}
}

// How long killed nodes stay down, drawn over the orders of magnitude: what a kill tests is the
// restart, so most are short, and there are many.
const (
	minDown = 200 * time.Millisecond
	maxDown = 5 * time.Second
)

// DrawDown is DrawAimed for a fault that ends nodes.
func DrawDown(r *rand.Rand, allowed []string) history.PlannedFault {
	return history.PlannedFault{Target: drawTarget(r, allowed), For: history.Duration(LogUniform(r, minDown, maxDown))}
}

// drawTarget draws a target. One that leaves no majority is drawn less often: a system that cannot
// answer shows little else.
func drawTarget(r *rand.Rand, allowed []string) string {
	var urn []string
	for _, target := range allowed {
		tickets := 4
		if target == Majority || target == All {
			tickets = 1
		}
		urn = append(urn, slices.Repeat([]string{target}, tickets)...)
	}
	return urn[r.IntN(len(urn))]
}

// Check refuses a planned fault with a target or an argument that its kind does not have.
func Check(p history.PlannedFault, targets, args []string) error {
	if err := CheckTarget(p.Kind, p.Target, targets); err != nil {
		return err
	}
	for name := range p.Args {
		if !slices.Contains(args, name) {
			allowed := args
			if len(allowed) == 0 {
				allowed = []string{"none"}
			}
			return UnknownError{Field: "argument of " + p.Kind, Given: name, Allowed: allowed}
		}
	}
	return nil
}

// CheckTarget refuses a target that a kind does not have. A kind that can be aimed at any one node
// can be aimed at nodes by their names or roles, and at followers.
func CheckTarget(kind, target string, targets []string) error {
	if slices.Contains(targets, target) {
		return nil
	}
	unknown := UnknownError{Field: "target of " + kind, Given: target, Allowed: targets}
	if TakesNames(targets) {
		if AtMove(target) {
			_, err := parseMoment(kind, target)
			return err
		}
		if NamedNodes(target) != nil || Finds(target) {
			return nil
		}
		unknown.Allowed = append(slices.Clone(targets), Followers)
		unknown.Or = "nodes such as n1,n3"
		if roles := Roles(); len(roles) > 0 {
			unknown.Or = fmt.Sprintf("a role (%s) or some of its nodes (%s/all), or nodes such as n1,n3", strings.Join(roles, ", "), roles[0])
		}
	}
	return unknown
}

// TakesNames reports whether a kind with these targets can be aimed at nodes by their names, too.
func TakesNames(targets []string) bool {
	return slices.Contains(targets, One) || slices.Contains(targets, IsolateOne)
}

// TakeHosts picks the nodes that a planned fault aims at, takes on the board those that no other
// fault has, and returns the hosts of those that are up, sorted by node, none if there are none.
// Where the board keeps a quorum, it may be fewer than the target asks for.
func TakeHosts(ctx context.Context, c Cluster, p history.PlannedFault, state string, r *rand.Rand) ([]Host, error) {
	nodes, err := Pick(ctx, c, p.Target, r)
	if err != nil {
		return nil, err
	}
	return Take(c, nodes, p.ID, state, r), nil
}

// Take is TakeHosts for nodes that have been picked. It may reorder them.
func Take(c Cluster, nodes []string, id int, state string, r *rand.Rand) []Host {
	if c.Board().KeepsQuorum() { // let it not always be the last that are spared
		r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	}
	var hosts []Host
	for _, node := range nodes {
		if c.Board().Claim(node, id, state) != nil {
			continue // another lane was quicker, or a quorum needs it
		}
		host, up := c.Host(node)
		if !up {
			c.Board().Release(node, id)
			continue
		}
		hosts = append(hosts, host)
	}
	slices.SortFunc(hosts, func(a, b Host) int { return strings.Compare(a.Node, b.Node) })
	return hosts
}

package fault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/nearest"
)

// Range of the duration of a generated fault. An election takes a few hundred milliseconds, so even
// the shortest fault sees a new leader, and the longest sees several.
const (
	minLength = 1 * time.Second
	maxLength = 6 * time.Second
)

// DrawAimed generates a fault with a random target and duration, and no arguments.
func DrawAimed(r *rand.Rand, allowed []string) history.PlannedFault {
	return history.PlannedFault{
		Target: drawTarget(r, allowed),
		For:    history.Duration(Between(r, minLength, maxLength)),
	}
}

// Range of the time that killed nodes stay down. It is log-uniform: a kill tests the restart, so
// many short ones are better than a few long ones.
const (
	minDown = 200 * time.Millisecond
	maxDown = 5 * time.Second
)

// DrawDown is like DrawAimed, for a fault that kills nodes.
func DrawDown(r *rand.Rand, allowed []string) history.PlannedFault {
	return history.PlannedFault{Target: drawTarget(r, allowed), For: history.Duration(LogUniform(r, minDown, maxDown))}
}

// drawTarget picks a random target. Targets that leave no majority are less likely, since an
// unavailable system reveals little.
func drawTarget(r *rand.Rand, allowed []string) string {
	var weighted []string
	for _, target := range allowed {
		weight := 4
		if target == Majority || target == All {
			weight = 1
		}
		weighted = append(weighted, slices.Repeat([]string{target}, weight)...)
	}
	return weighted[r.IntN(len(weighted))]
}

// Check returns an error if a planned fault has a target or argument that is not among those given.
func Check(p history.PlannedFault, targets, args []string) error {
	if err := CheckTarget(p.Kind, p.Target, targets); err != nil {
		return err
	}
	for name := range p.Args {
		if !slices.Contains(args, name) {
			if len(args) == 0 {
				return fmt.Errorf("invalid %s argument %q: this fault takes no arguments", p.Kind, name)
			}
			return UnknownError{Field: p.Kind + " argument", Given: name, Allowed: args}
		}
	}
	return nil
}

// CheckTarget returns an error if a kind does not accept the target. A kind that can target any one
// node also accepts node names, roles and "followers".
func CheckTarget(kind, target string, targets []string) error {
	if slices.Contains(targets, target) {
		return nil
	}
	unknown := UnknownError{Field: kind + " target", Given: target, Allowed: targets}
	if TakesNames(targets) {
		if AtMove(target) {
			_, err := parseMoment(kind, target)
			return err
		}
		if NamedNodes(target) != nil || Finds(target) {
			return nil
		}
		unknown.Allowed = append(slices.Clone(targets), Followers)
		unknown.Or = "node names such as n1,n3"
		if roles := Roles(); len(roles) > 0 {
			unknown.Or = fmt.Sprintf("a role (%s), some nodes of a role (%s/all), or node names such as n1,n3", strings.Join(roles, ", "), roles[0])
		}
	}
	return unknown
}

// TakesNames reports whether a kind with these targets also accepts node names.
func TakesNames(targets []string) bool {
	return slices.Contains(targets, One) || slices.Contains(targets, IsolateOne)
}

// TakeHosts picks the nodes for a fault's target, claims the free ones on the board, and returns
// the hosts of those that are up, sorted by node. If the board keeps a quorum, there may be fewer
// than the target asks for.
func TakeHosts(ctx context.Context, c Cluster, p history.PlannedFault, state string, r *rand.Rand) ([]Host, error) {
	nodes, err := Pick(ctx, c, p.Target, r)
	if err != nil {
		return nil, err
	}
	return Take(c, nodes, p.ID, state, r), nil
}

// Take is like TakeHosts, for nodes that are already picked. It may reorder them.
func Take(c Cluster, nodes []string, id int, state string, r *rand.Rand) []Host {
	if c.Board().KeepsQuorum() { // so that the last nodes are not always the ones spared
		r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	}
	var hosts []Host
	for _, node := range nodes {
		if c.Board().Claim(node, id, state) != nil {
			continue // another lane claimed it first, or the quorum needs it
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

// UnknownError reports a name that is not among the allowed ones.
type UnknownError struct {
	Field   string // what the name stands for, such as "kill target"
	Given   string
	Allowed []string
	Or      string // describes other valid values; may be empty
}

// Error names the field and the given value, suggests a correction, and lists the allowed values.
func (e UnknownError) Error() string {
	hint := nearest.Hint(e.Given, e.Allowed)
	if NamedNodes(e.Given) != nil { // n4 is not a typo of n1
		hint = strings.TrimPrefix(hint, nearest.Suggestion(e.Given, e.Allowed))
	}
	text := fmt.Sprintf("invalid %s %q%s", e.Field, e.Given, hint)
	if e.Or != "" {
		text += ", or " + e.Or
	}
	return text
}

package system

import (
	"context"
	"fmt"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/forming"
)

// memberRole is the role of the nodes behind gateways without shards.
const memberRole = "members"

// gateways is one cluster of the reference node, to which clients connect through gateways.
type gateways struct {
	behindGateways
	sharded Sharded
}

// behindGateways is what [Sharded] does in the same way without shards.
type behindGateways interface {
	harness.System
	harness.Metered
	harness.Ported
	harness.Preparer
	harness.Snapshotter
	harness.Versioned
	ClientRole() string
	TellsLeaderOf(role string) bool
}

func newGateways(node Reference) gateways { return gateways{Sharded{node}, Sharded{node}} }

// Name returns "node-gateway".
func (gateways) Name() string { return "node-gateway" }

// Doc returns a description for `rift list`.
func (gateways) Doc() string { return "Rift's reference node, through gateways" }

// For returns the system for one test.
func (g gateways) For(t history.Test) harness.System {
	return newGateways(g.sharded.Node.For(t).(Reference))
}

// Bugs returns the planted bugs of gateways.
func (g gateways) Bugs() []harness.Bug {
	return []harness.Bug{{
		Name: "cached-read", Doc: "a gateway serves linearizable reads from its cache",
		Workload: "register", Nemesis: []string{"kill"}, Checker: "linearizable",
	}}
}

// Traits returns the options of the deployment, and those of the node and its client.
func (g gateways) Traits() harness.Traits {
	own := slices.DeleteFunc(g.sharded.Options(), func(o history.Option) bool { return o.Name != "gateways" })
	own = append(own, history.Option{Name: "replicas", Usual: "3", Allowed: []string{"1", "3", "5"}, Doc: "members of the cluster"})
	return harness.Traits{Options: append(own, g.sharded.Node.Options()...)}
}

// Groups lists the only group.
func (gateways) Groups(history.Test) []string { return []string{memberRole} }

// Roles returns the role of each node: the members, and then the gateways.
func (g gateways) Roles(t history.Test) []string {
	return append(slices.Repeat([]string{memberRole}, g.sharded.count(t, "replicas")), slices.Repeat([]string{gatewayRole}, g.sharded.count(t, "gateways"))...)
}

// Size returns the number of nodes.
func (g gateways) Size(options map[string]string) int {
	return len(g.Roles(history.Test{Options: options}))
}

// Launch returns how to start a node.
func (g gateways) Launch(n harness.Node, all []harness.Node, t history.Test) (harness.Launch, error) {
	if n.Role == gatewayRole {
		return g.sharded.Node.launchGateway(n, t, "-cluster", addresses(withRole(all, memberRole)))
	}
	return g.sharded.Node.Launch(n, withRole(all, n.Role), t)
}

// Form waits until the members are a working cluster, and each gateway serves.
func (g gateways) Form(ctx context.Context, all []harness.Node) error {
	return forming.Wait(ctx, func(ctx context.Context) string {
		if missing := g.sharded.Node.Missing(ctx, withRole(all, memberRole)); missing != "" {
			return missing
		}
		for _, n := range withRole(all, gatewayRole) {
			if err := g.sharded.Node.serves(ctx, n); err != nil {
				return fmt.Sprintf("gateway %s: %v", n.Name, err)
			}
		}
		return ""
	})
}

// Open returns a client of a gateway. Its first call opens the connection.
func (g gateways) Open(ctx context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	return g.sharded.Node.Open(ctx, n, t)
}

// Survives returns the reference node's guarantees.
func (g gateways) Survives(t history.Test) (within time.Duration, kinds []string) {
	return g.sharded.Node.Survives(t)
}

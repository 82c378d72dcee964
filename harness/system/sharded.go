package system

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/nemesis"
)

// The roles of a sharded store, besides its data groups g1, g2 and so on.
const (
	metadataRole = "metadata"
	gatewayRole  = "gateway"
)

// Sharded is a store made of several clusters of the reference node. One holds the shard map, the
// others hold the data, and clients connect to gateways.
type Sharded struct{ Node Reference }

var (
	_ harness.Sharded   = Sharded{}
	_ harness.Simulated = Sharded{}
)

// Name returns "sharded".
func (Sharded) Name() string { return "sharded" }

// Doc returns a description for `rift list`.
func (Sharded) Doc() string {
	return "groups of reference nodes behind gateways, with shards that split, merge and move"
}

// Functions returns the operations of the reference node's client.
func (s Sharded) Functions() []string {
	return slices.DeleteFunc(s.Node.Functions(), func(f string) bool { return ranged[f] != nil })
}

// Traits returns the store's options and abilities.
func (s Sharded) Traits() harness.Traits {
	return harness.Traits{Options: s.Options(), Abilities: s.Abilities()}
}

// Options returns the options of the deployment, and those of the node and its client.
func (s Sharded) Options() []history.Option {
	return append([]history.Option{
		{Name: "groups", Usual: "2", Allowed: []string{"2", "3", "4"}, Doc: "number of data groups; their roles are g1, g2, ..."},
		{Name: "replicas", Usual: "3", Allowed: []string{"1", "3", "5"}, Doc: "members per group, including the metadata group"},
		{Name: "gateways", Usual: "2", Allowed: []string{"1", "2", "3"}, Doc: "number of gateways for clients"},
		{Name: "placement", Usual: "ranges", Allowed: []string{"ranges", "ring"}, Doc: "ring: shard by ranges of key hashes"},
		{Name: "balance", Usual: "no", Allowed: []string{"no", "yes"}, Doc: "gateways split, merge and move shards automatically, even under light load"},
		{Name: "move-pause", Usual: "50ms", Doc: "pause after each step of a move, so that faults can hit it"},
		{Name: "max-outage", Usual: "0s", Doc: "a run is invalid if a key is unavailable for longer while no fault is active; 0s means no limit"},
	}, s.Node.Options()...)
}

// oneShardWorkloads are the workloads that need several keys in the same shard.
var oneShardWorkloads = []string{
	"list-append", "rw-register", "bank", "long-fork", "write-skew", "lock", "revisions", "watch", "prefix", "scenarios", "permission",
}

// Fits returns an error if the options may separate keys that a workload needs in one shard.
func (Sharded) Fits(workload string, options map[string]string) error {
	if slices.Contains(oneShardWorkloads, workload) && (options["placement"] == "ring" || options["balance"] == "yes") {
		return fmt.Errorf("%s needs several keys in one shard, so it requires placement=ranges and balance=no", workload)
	}
	return nil
}

// count returns the value of an option that is a number.
func (s Sharded) count(t history.Test, option string) int {
	n, _ := strconv.Atoi(optionOf(s, t, option)) // 0 for values that runs refuse
	return n
}

// Groups lists the metadata group, and then the data groups.
func (s Sharded) Groups(t history.Test) []string {
	groups := []string{metadataRole}
	for i := range s.count(t, "groups") {
		groups = append(groups, fmt.Sprintf("g%d", i+1))
	}
	return groups
}

// Roles returns the role of each node. The members of the groups come first, and the gateways last.
func (s Sharded) Roles(t history.Test) (roles []string) {
	for _, group := range s.Groups(t) {
		roles = append(roles, slices.Repeat([]string{group}, s.count(t, "replicas"))...)
	}
	return append(roles, slices.Repeat([]string{gatewayRole}, s.count(t, "gateways"))...)
}

// Size returns the number of nodes.
func (s Sharded) Size(options map[string]string) int {
	t := history.Test{Options: options}
	return (1+s.count(t, "groups"))*s.count(t, "replicas") + s.count(t, "gateways")
}

// ClientRole returns the role of the gateways.
func (Sharded) ClientRole() string { return gatewayRole }

// TellsLeaderOf reports whether a role has a leader.
func (Sharded) TellsLeaderOf(role string) bool { return role != gatewayRole }

// Movers returns the gateways, which perform moves, and the node that records their steps.
func (Sharded) Movers() []string { return []string{gatewayRole, metadataRole + "/" + nemesis.Leader} }

// Abilities returns [nemesis.AbilityShards].
func (Sharded) Abilities() []string { return []string{nemesis.AbilityShards} }

// Survives returns the reference node's guarantees, which also hold during resharding.
func (s Sharded) Survives(t history.Test) (within time.Duration, kinds []string) {
	within, kinds = s.Node.Survives(t)
	return within, append(kinds, "reshard")
}

// Launch returns how to start a node. Each group starts like a cluster by itself.
func (s Sharded) Launch(n harness.Node, all []harness.Node, t history.Test) (harness.Launch, error) {
	for _, option := range []string{"move-pause", "max-outage"} {
		if d, err := time.ParseDuration(optionOf(s, t, option)); err != nil || d < 0 {
			return harness.Launch{}, fmt.Errorf("invalid %s %q: must be a duration such as 500ms", option, optionOf(s, t, option))
		}
	}
	if n.Role == gatewayRole {
		return s.launchGateway(n, all, t)
	}
	return s.Node.Launch(n, withRole(all, n.Role), t)
}

// launchGateway returns how to start a gateway. The first to reach all groups creates the map.
func (s Sharded) launchGateway(n harness.Node, all []harness.Node, t history.Test) (harness.Launch, error) {
	args := []string{"-meta", addresses(withRole(all, metadataRole)), "-move-pause", optionOf(s, t, "move-pause")}
	for _, group := range s.Groups(t)[1:] {
		args = append(args, "-group", group+"="+addresses(withRole(all, group)))
	}
	if optionOf(s, t, "placement") == "ring" {
		args = append(args, "-hash")
	}
	if optionOf(s, t, "balance") == "yes" {
		args = append(args, "-balance", "1s", "-shard-rate", "10")
	}
	return s.Node.launchGateway(n, t, args...)
}

// launchGateway returns how to start a gateway, with the arguments that name its nodes.
func (s Reference) launchGateway(n harness.Node, t history.Test, args ...string) (harness.Launch, error) {
	l, err := s.command(t)
	if err != nil {
		return l, err
	}
	l.Args = slices.Concat(l.Args, []string{"gateway", "-id", n.Name, "-haddr", address(n, referenceHTTP)}, args)
	if len(t.Bugs) > 0 {
		l.Args = append(l.Args, "-bug", strings.Join(t.Bugs, ","))
	}
	err = s.secure(&l, n, t)
	return l, err
}

// For returns the system for one test.
func (s Sharded) For(t history.Test) harness.System { return Sharded{s.Node.For(t).(Reference)} }

// Prepare enables authentication, if the test needs that.
func (s Sharded) Prepare(ctx context.Context, all []harness.Node, hosts harness.Executor, t history.Test) error {
	return s.Node.Prepare(ctx, all, hosts, t) // the last node is a gateway
}

// withRole returns those of the nodes that have a role.
func withRole(nodes []harness.Node, role string) []harness.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n harness.Node) bool { return n.Role != role })
}

// addresses returns the nodes' HTTP addresses, with commas between them.
func addresses(nodes []harness.Node) string {
	return lists.Join(nodes, ",", func(n harness.Node) string { return address(n, referenceHTTP) })
}

// PeerPort returns the raft port.
func (Sharded) PeerPort() uint16 { return referenceRaft }

// PeerPortOf returns the raft port of a member, and the only port of a gateway.
func (Sharded) PeerPortOf(n harness.Node) uint16 {
	if n.Role == gatewayRole {
		return referenceHTTP
	}
	return referenceRaft
}

// ClientPort returns the port on which gateways and members speak HTTP.
func (Sharded) ClientPort() uint16 { return referenceHTTP }

// Open returns a client of a gateway. Its first call opens the connection.
func (s Sharded) Open(_ context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	c := s.Node.client(n, t)
	c.scenarios, c.authLags = shardedScenarios, true
	return c, nil
}

// Over returns the same system, but it sends its requests through the given transports.
func (s Sharded) Over(transport func(n harness.Node) http.RoundTripper) harness.Simulated {
	s.Node.Transport = transport
	return s
}

// Metrics asks a node for its metrics.
func (s Sharded) Metrics(ctx context.Context, n harness.Node) ([]byte, error) {
	return s.Node.Metrics(ctx, n)
}

// Metered returns the metrics that runs record.
func (s Sharded) Metered() []harness.Metric { return s.Node.Metered() }

// Snapshot asks a member to write a snapshot.
func (s Sharded) Snapshot(ctx context.Context, n harness.Node) error {
	if n.Role == gatewayRole {
		return fmt.Errorf("%s is a gateway, which has no data", n.Name)
	}
	return s.Node.Snapshot(ctx, n)
}

// Unfinished returns the pattern of the snapshots that are being written.
func (s Sharded) Unfinished() string { return s.Node.Unfinished() }

// Upgrade returns "": there is no default version to upgrade to.
func (s Sharded) Upgrade() string { return s.Node.Upgrade() }

// LaunchVersion returns l, changed to run a program from another build.
func (s Sharded) LaunchVersion(l harness.Launch, program string) (harness.Launch, error) {
	return s.Node.LaunchVersion(l, program)
}

// Bugs returns the planted bugs of shards and gateways, each with the test that finds it.
func (Sharded) Bugs() []harness.Bug {
	return []harness.Bug{
		{
			Name: "move-early-copy", Doc: "a move copies a shard before stopping writes, and misses the later ones",
			Workload: "set", Nemesis: []string{"reshard"}, Checker: "set",
		},
		{
			Name: "stale-map", Doc: "groups trust the routing of a gateway with a stale map",
			Workload: "register", Nemesis: []string{"reshard"}, Checker: "linearizable",
		},
		{
			Name: "cached-read", Doc: "a gateway serves linearizable reads from its cache",
			Workload: "register", Nemesis: []string{"reshard"}, Checker: "linearizable",
		},
		{
			Name: "move-watch-gap", Doc: "a watch misses changes when it follows a shard to another group",
			Workload: "watch", Nemesis: []string{"reshard"}, Checker: "revisions",
		},
		{
			Name: "split-boundary", Doc: "the split key is lost when the new shard moves",
			Workload: "set", Nemesis: []string{"reshard"}, Checker: "set",
		},
		{
			// Keys are deleted when their time is over. Not every merge reveals the bug, so moves
			// must not take their place.
			Name: "merge-resurrect", Doc: "merging shards of two groups resurrects deleted keys",
			Workload: "ttl", Nemesis: []string{"reshard:split+merge"}, Checker: "ttl",
		},
	}
}

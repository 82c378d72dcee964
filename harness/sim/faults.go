package sim

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// kinds holds the kinds of fault that can be simulated. Those without a function need nothing but
// the cluster's interfaces, and run the same code as on real nodes. The others act on simulated
// links, clocks, disks or processes.
var kinds = map[string]func(base) nemesis.Fault{
	"kill": nil, "restart": nil, "crash-loop": nil, "leader-kill": nil,
	"transfer": nil, "membership": nil, "reshard": nil,

	"pause":         newPause,
	"freeze":        newPause,
	"kill-snapshot": newKillSnapshot,
	"clock":         newClockFault,
	"partition":     onLinks(cutOff),
	"delay":         onLinks(delayed),
	"loss":          onLinks(lossy),
	"corrupt":       onLinks(corrupted),
	"duplicate":     onLinks(doubled),
	"reorder":       onLinks(reordered),
	"bandwidth":     onLinks(limited),
	"power":         newPower,
	"disk-full":     newDiskFull,
	"disk-error":    newDiskError,
	"disk-slow":     newDiskSlow,
	"bit-flip":      newBitFlip,
	"truncate":      newTruncate,
}

// Kinds returns the kinds of fault that can be simulated, sorted.
func Kinds() []string { return slices.Sorted(maps.Keys(kinds)) }

// checkPlan returns an error if a plan has a fault that is invalid or cannot be simulated.
func checkPlan(plan []history.PlannedFault) error {
	for _, p := range plan {
		if _, ok := kinds[p.Kind]; !ok {
			return nemesis.UnknownError{Field: "simulated fault", Given: p.Kind, Allowed: Kinds()}
		}
		if p.Target == nemesis.Clients {
			return fmt.Errorf("fault %s: the clients' links cannot be simulated", p)
		}
		if p.Trigger.AtNode() {
			return fmt.Errorf("fault %s: simulated faults cannot wait for file calls, messages or log lines; use `rift run`", p)
		}
		if _, err := realFault(p); err != nil {
			return fmt.Errorf("fault %d: %w", p.ID, err)
		}
	}
	return nil
}

func realFault(p history.PlannedFault) (nemesis.Fault, error) {
	kind, err := nemesis.Find(p.Kind)
	if err != nil {
		return nil, err
	}
	return kind.New(p)
}

// cluster is the cluster that faults see. It adds what real faults ask the kernel for.
type cluster struct {
	*harness.Cluster
	hosts *hosts
}

func (c *cluster) newFault(p history.PlannedFault) (nemesis.Fault, error) {
	if simulated := kinds[p.Kind]; simulated != nil {
		return simulated(base{c, p}), nil
	}
	return realFault(p)
}

// Terminate asks a node to shut down.
func (c *cluster) Terminate(node string) { c.hosts.Terminate(node) }

// Listens reports whether a node accepts connections on its peer port.
func (c *cluster) Listens(node string) bool {
	return c.hosts.machines[node].host.listens[c.Peer(node).String()]
}

// CutLinks returns the links that are cut, each in one direction.
func (c *cluster) CutLinks() (cut [][2]string) {
	for _, from := range c.All() {
		for _, to := range c.All() {
			l := c.hosts.world.net.links[[2]string{from.IP.String(), to.IP.String()}]
			if l != nil && slices.ContainsFunc(l.disturbances, func(d *disturbance) bool { return d.loss >= 1 }) {
				cut = append(cut, [2]string{from.Name, to.Name})
			}
		}
	}
	return cut
}

// base is what the simulated faults have in common.
type base struct {
	cluster *cluster
	planned history.PlannedFault
}

func (b base) machine(node string) *machine { return b.cluster.hosts.machines[node] }

// pick returns the nodes that the fault targets.
func (b base) pick(ctx context.Context, r *rand.Rand) ([]string, error) {
	return nemesis.Pick(ctx, b.cluster, b.planned.Target, r)
}

// claim claims nodes on the board, and returns those that it got.
func (b base) claim(nodes []string, state string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
		return b.cluster.Board().Claim(node, b.planned.ID, state) != nil
	})
}

// markDamaged records on the board that the fault damages a node's data, if the board allows it.
func (b base) markDamaged(node string) error {
	c := b.cluster
	peers := slices.DeleteFunc(c.Nodes(), func(other string) bool { return c.Role(other) != c.Role(node) })
	return c.Board().Damage(node, b.planned.ID, len(peers))
}

// noTarget returns the evidence of a fault that found no node.
func (b base) noTarget() history.Evidence {
	return nemesis.Skip("no node is available for target " + b.planned.Target)
}

// observe waits until the fault has an effect, for at most half of its duration, and reports
// whether it has.
func (b base) observe(ctx context.Context, effect func() bool) bool {
	return pollFor(ctx, time.Duration(b.planned.For/2), effect)
}

// pollFor waits until a condition holds, for at most limit, and reports whether it does.
func pollFor(ctx context.Context, limit time.Duration, holds func() bool) bool {
	const interval = 5 * time.Millisecond
	ctx, cancel := sched.WithTimeout(ctx, limit)
	defer cancel()
	for !holds() && sched.Sleep(ctx, interval) {
	}
	return holds()
}

// restart starts nodes that the fault has claimed, and releases them.
func (b base) restart(ctx context.Context, nodes []string) (history.Evidence, error) {
	if len(nodes) == 0 {
		return nemesis.Skip("nothing was killed"), nil
	}
	c := b.cluster
	err := sched.Each(ctx, len(nodes), func(i int) error {
		defer c.Board().Release(nodes[i], b.planned.ID)
		return nemesis.StartAgain(ctx, c, nodes[i])
	})
	return history.Evidence{Nodes: nodes, Proven: err == nil, Summary: "started " + join(nodes) + nemesis.StayDown(c.Board(), nodes)}, err
}

func join(nodes []string) string { return strings.Join(nodes, ", ") }

// number and duration parse arguments that the fault's kind has validated.
func number(s string) float64 {
	v, _ := strconv.ParseFloat(s, 64)
	return v
}

func duration(s string) time.Duration {
	d, _ := time.ParseDuration(s)
	return d
}

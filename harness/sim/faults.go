package sim

import (
	"context"
	"fmt"
	"slices"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/internal/clock"
	"rift/harness/sim/internal/fault"
	"rift/harness/sim/internal/link"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// kinds holds the kinds of fault that work on WebAssembly nodes, besides those of package fault.
// Those without a function need nothing but the cluster's interfaces, and run the same code as on
// real nodes. The others act on simulated disks.
var kinds = map[string]func(base) nemesis.Fault{
	"kill": nil, "restart": nil, "crash-loop": nil, "leader-kill": nil,
	"transfer": nil, "membership": nil, "unsafe-remove": nil, "reshard": nil,

	"kill-snapshot": newKillSnapshot,
	"power":         newPower,
	"disk-full":     newDiskFull,
	"disk-error":    newDiskError,
	"disk-slow":     newDiskSlow,
	"bit-flip":      newBitFlip,
	"truncate":      newTruncate,
}

// Kinds returns the kinds of fault that work on WebAssembly nodes, sorted.
func Kinds() (all []string) {
	for _, k := range nemesis.Kinds {
		if _, own := kinds[k.Base]; own || fault.Kinds[k.Base] != nil {
			all = append(all, k.Name)
		}
	}
	slices.Sort(all)
	return all
}

// checkPlan returns an error if a plan has a fault that is invalid or cannot be simulated.
func checkPlan(plan []history.PlannedFault) error {
	for _, p := range plan {
		if !slices.Contains(Kinds(), p.Kind) {
			return nemesis.UnknownError{Field: "simulated fault", Given: p.Kind, Allowed: Kinds()}
		}
		if p.Target == nemesis.Clients {
			return fmt.Errorf("fault %s: the clients' links cannot be simulated", p)
		}
		if p.Trigger.AtNode() && p.Trigger.On != history.OnLog {
			return fmt.Errorf("fault %s: faults on WebAssembly nodes cannot wait for file calls, messages or functions; add --engine native", p)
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

// NewFault returns the simulated form of a fault.
func (c *cluster) NewFault(p history.PlannedFault) (nemesis.Fault, error) {
	b := fault.Base{Cluster: c, Planned: p}
	if shared := fault.Kinds[nemesis.BaseOf(p.Kind)]; shared != nil {
		return shared(b), nil
	}
	if own := kinds[nemesis.BaseOf(p.Kind)]; own != nil {
		return own(base{b, c}), nil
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
			if l != nil && l.Cut() {
				cut = append(cut, [2]string{from.Name, to.Name})
			}
		}
	}
	return cut
}

// Pause stops or resumes a node's process.
func (c *cluster) Pause(node string, paused bool) {
	if m := c.hosts.machines[node]; paused {
		m.pause()
	} else {
		m.proceed()
	}
}

// Clock returns the state of a node's clock.
func (c *cluster) Clock(node string) clock.State {
	return c.hosts.machines[node].clock.At(c.hosts.world.now)
}

// Skew makes a node's clock follow a path.
func (c *cluster) Skew(node string, path *nemesis.ClockPath) {
	c.hosts.machines[node].clock.Follow(c.hosts.world.now, path)
}

// Disturb adds a disturbance to links between nodes.
func (c *cluster) Disturb(links [][2]string, d link.Disturbance) fault.Disturbed {
	set, machines := new(link.Set), c.hosts.machines
	for _, pair := range links {
		set.Add(c.hosts.world.net.link(machines[pair[0]].ip.String(), machines[pair[1]].ip.String()), d)
	}
	return set
}

// base is what the faults on simulated disks have in common.
type base struct {
	fault.Base
	cluster *cluster
}

func (b base) machine(node string) *machine { return b.cluster.hosts.machines[node] }

// markDamaged records on the board that the fault damages a node's data, if the board allows it.
func (b base) markDamaged(node string) error {
	c := b.cluster
	peers := slices.DeleteFunc(c.Nodes(), func(other string) bool { return c.Role(other) != c.Role(node) })
	return c.Board().Damage(node, b.Planned.ID, len(peers))
}

// restart starts nodes that the fault has claimed, and releases them.
func (b base) restart(ctx context.Context, nodes []string) (history.Evidence, error) {
	if len(nodes) == 0 {
		return nemesis.Skip("nothing was killed"), nil
	}
	c := b.cluster
	err := sched.Each(ctx, len(nodes), func(i int) error {
		defer c.Board().Release(nodes[i], b.Planned.ID)
		return nemesis.StartAgain(ctx, c, nodes[i])
	})
	return history.Evidence{Nodes: nodes, Proven: err == nil, Summary: "started " + fault.Join(nodes) + nemesis.StayDown(c.Board(), nodes)}, err
}

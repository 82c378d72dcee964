// Package resources implements the faults that starve nodes of CPU time, memory or file
// descriptors. Start with CPU, then read limitFault.
package resources

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// limitFault lowers a limit on running nodes. It impairs them on the board but does not claim them,
// so they can still be killed or paused. Heal restarts a node that exited because of the limit.
type limitFault struct {
	planned history.PlannedFault
	did     string // the start of the summary: "set a limit of 0.1 CPU on"
	spec    limitSpec
	hit     map[string]remote.Ref[*keptLimit] // by node
	unmet   bool                              // no node had reached the limit by the end of Inject
}

func newLimitFault(p history.PlannedFault, did string, spec limitSpec) fault.Fault {
	return &limitFault{planned: p, did: did, spec: spec, hit: make(map[string]remote.Ref[*keptLimit])}
}

// Inject lowers the limit on all nodes at once.
func (f *limitFault) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	nodes, err := fault.Pick(ctx, c, f.planned.Target, r)
	if err != nil {
		return history.Evidence{}, err
	}
	nodes = slices.DeleteFunc(nodes, func(node string) bool { return c.Board().Impair(node, f.planned.ID) != nil })
	if len(nodes) == 0 {
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	for _, node := range nodes {
		if err := f.place(ctx, c, node); err != nil {
			return history.Evidence{Nodes: nodes}, err
		}
	}
	e, err := fault.Measure(ctx, nodes, f.did+" "+fault.Named(f.planned.Target, nodes), f.lower(c))
	f.unmet = e.Unmet
	return e, err
}

// Reapply lowers the limit on a node that was started since.
func (f *limitFault) Reapply(ctx context.Context, c fault.Cluster, node string) (history.Evidence, bool, error) {
	if _, hit := f.hit[node]; !hit {
		return history.Evidence{}, false, nil
	}
	if err := f.place(ctx, c, node); err != nil {
		return history.Evidence{Nodes: []string{node}}, true, err
	}
	e, err := fault.Measure(ctx, []string{node}, f.did+" "+node+" again", f.lower(c))
	return e, true, err
}

// place makes a node's limit on the machine that the node is on, unless it has one there.
func (f *limitFault) place(ctx context.Context, c fault.Cluster, node string) error {
	h, _ := c.Host(node)
	old, placed := f.hit[node]
	if placed && old.Machine() == h.Machine {
		return nil
	}
	l, err := newLimit.Call(ctx, h.Machine, f.spec)
	if err != nil {
		return err
	}
	f.hit[node] = l
	return old.Close()
}

func (f *limitFault) lower(c fault.Cluster) func(context.Context, string) (fault.Proof, error) {
	return func(ctx context.Context, node string) (fault.Proof, error) {
		h, up := c.Host(node)
		if !up || h.Machine != f.hit[node].Machine() {
			return fault.Proof{Ended: true, Saw: "it went down"}, nil
		}
		return lowerLimit.Call(ctx, f.hit[node], h)
	}
}

// Heal restores the limits, and restarts the nodes that have exited, unless another fault holds
// them.
func (f *limitFault) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if len(f.hit) == 0 {
		return fault.Skip("nothing was limited"), nil
	}
	nodes := slices.Sorted(maps.Keys(f.hit))
	e, err := fault.Measure(ctx, nodes, "healed "+fault.Joined(nodes), func(ctx context.Context, node string) (fault.Proof, error) {
		l := f.hit[node]
		if h, up := c.Host(node); up && c.Board().Free(node) && h.Machine == l.Machine() {
			return raiseLimit.Call(ctx, l, &h)
		}
		return raiseLimit.Call(ctx, l, nil)
	})
	e.Unmet = f.unmet
	if err != nil {
		return e, err
	}
	for _, node := range nodes {
		took, started, err := f.revive(ctx, c, node)
		if err != nil {
			e.Proven = false
			return e, err
		}
		if started {
			e.Measures[node+"_started_ms"] = fault.Milliseconds(took)
			e.Summary += fmt.Sprintf("; %s had exited and was restarted", node)
		}
	}
	return e, nil
}

// revive restarts a node that has exited, unless another fault holds it.
func (f *limitFault) revive(ctx context.Context, c fault.Cluster, node string) (took time.Duration, started bool, err error) {
	if _, up := c.Host(node); up || c.Board().Claim(node, f.planned.ID, "down") != nil {
		return 0, false, nil
	}
	defer c.Board().Release(node, f.planned.ID)
	took, err = lifecycle.Start(ctx, c, node)
	return took, err == nil, err
}

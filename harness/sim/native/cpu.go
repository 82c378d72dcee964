//go:build linux && amd64

package native

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"rift/harness/history"
	"rift/harness/sim/internal/fault"
	"rift/harness/sim/internal/kernel"
	"rift/internal/base/remote"
	"rift/nemesis"
)

// slowdown is the cpu fault.
type slowdown struct {
	fault.Base
	throttled *sync.Map // see cluster
	nodes     []string
	throttles []remote.Ref[*kernel.Throttle] // of those nodes
}

// Inject throttles the nodes that no other fault throttles, and waits until that has delayed each.
func (f *slowdown) Inject(ctx context.Context, c nemesis.Cluster, r *rand.Rand) (history.Evidence, error) {
	picked, err := f.Pick(ctx, r)
	share := fault.Number(f.Planned.Args["share"])
	for _, node := range picked {
		if c.Board().Impair(node, f.Planned.ID) != nil {
			continue
		}
		if _, taken := f.throttled.LoadOrStore(node, true); !taken {
			f.nodes, f.throttles = append(f.nodes, node), append(f.throttles, throttle.get(node, share))
		}
	}
	if len(f.nodes) == 0 {
		return f.NoTarget(), err
	}
	e := history.Evidence{Nodes: f.nodes, Summary: fmt.Sprintf("let %s run for %v of the time", fault.Join(f.nodes), share)}
	if e.Proven = f.Observe(ctx, func() bool { return !slices.Contains(f.stops(), 0) }); !e.Proven {
		e.Unmet, e.Summary = true, e.Summary+", but no thread had to wait"
	}
	return e, nil
}

// stops returns, for each node, in how many periods one of its threads has had to wait.
func (f *slowdown) stops() (all []int) {
	for _, t := range f.throttles {
		n, _ := countStops.Get(t) // the supervisor keeps it until the heal
		all = append(all, n)
	}
	return all
}

// Heal releases the nodes.
func (f *slowdown) Heal(context.Context, nemesis.Cluster) (history.Evidence, error) {
	if len(f.nodes) == 0 {
		return nemesis.Skip("no node was throttled"), nil
	}
	stops := slices.Max(f.stops())
	for i, t := range f.throttles {
		_ = t.Close() // it cannot fail
		f.throttled.Delete(f.nodes[i])
	}
	summary := fmt.Sprintf("released %s, whose threads had to wait in up to %d periods", fault.Join(f.nodes), stops)
	return history.Evidence{Nodes: f.nodes, Proven: true, Summary: summary, Measures: map[string]float64{"stops": float64(stops)}}, nil
}

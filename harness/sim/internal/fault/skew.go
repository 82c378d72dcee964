package fault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/nemesis"
)

// skew skews the clocks of nodes. It skips nodes whose clocks another fault has skewed.
type skew struct {
	Base
	nodes []string
}

func newSkew(b Base) nemesis.Fault { return &skew{Base: b} }

func (f *skew) Inject(ctx context.Context, _ nemesis.Cluster, r *rand.Rand) (history.Evidence, error) {
	picked, err := f.Pick(ctx, r)
	f.nodes = slices.DeleteFunc(picked, func(node string) bool { return f.Cluster.Clock(node).Skewed })
	if len(f.nodes) == 0 {
		return f.NoTarget(), err
	}
	paths, err := nemesis.AimClocks(f.Planned, f.nodes, r)
	if err != nil {
		return history.Evidence{}, err
	}
	for _, node := range f.nodes {
		f.Cluster.Skew(node, new(paths[node]))
	}
	proven := f.Observe(ctx, func() bool { return !slices.ContainsFunc(f.nodes, f.correct) })
	return f.evidence(proven, "skewed "), nil
}

// correct reports whether a node's clocks show the right time.
func (f *skew) correct(node string) bool {
	c := f.Cluster.Clock(node)
	return c.Wall == 0 && c.Monotonic == 0
}

// evidence describes the current offsets of the clocks.
func (f *skew) evidence(proven bool, prefix string) history.Evidence {
	e := history.Evidence{Nodes: f.nodes, Proven: proven, Measures: make(map[string]float64)}
	var offsets []string
	for _, node := range f.nodes {
		c := f.Cluster.Clock(node)
		wall, monotonic := milliseconds(c.Wall), milliseconds(c.Monotonic)
		e.Measures[node+"_wall_ms"], e.Measures[node+"_monotonic_ms"] = wall, monotonic
		offsets = append(offsets, fmt.Sprintf("%s: wall clock %+.1f ms, monotonic clock %+.1f ms", node, wall, monotonic))
	}
	e.Summary = prefix + strings.Join(offsets, "; ")
	return e
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

func (f *skew) Heal(context.Context, nemesis.Cluster) (history.Evidence, error) {
	if len(f.nodes) == 0 {
		return nemesis.Skip("no clock was skewed"), nil
	}
	e := f.evidence(true, "reset the wall clocks; the offsets were ")
	for _, node := range f.nodes {
		f.Cluster.Skew(node, nil)
	}
	return e, nil
}

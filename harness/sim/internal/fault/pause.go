package fault

import (
	"context"
	"math/rand/v2"

	"rift/harness/history"
	"rift/nemesis"
)

// pause stops processes until it is healed.
type pause struct {
	Base
	paused []string
}

func newPause(b Base) nemesis.Fault { return &pause{Base: b} }

func (f *pause) Inject(ctx context.Context, _ nemesis.Cluster, r *rand.Rand) (history.Evidence, error) {
	picked, err := f.Pick(ctx, r)
	if f.paused = f.Claim(picked, "paused"); len(f.paused) == 0 {
		return f.NoTarget(), err
	}
	for _, node := range f.paused {
		f.Cluster.Pause(node, true)
	}
	return history.Evidence{Nodes: f.paused, Proven: true, Summary: "paused " + Join(f.paused)}, nil
}

func (f *pause) Heal(_ context.Context, c nemesis.Cluster) (history.Evidence, error) {
	if len(f.paused) == 0 {
		return nemesis.Skip("nothing was paused"), nil
	}
	for _, node := range f.paused {
		f.Cluster.Pause(node, false)
		c.Board().Release(node, f.Planned.ID)
	}
	return history.Evidence{Nodes: f.paused, Proven: true, Summary: "resumed " + Join(f.paused)}, nil
}

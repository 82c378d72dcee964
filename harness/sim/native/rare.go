//go:build linux && amd64

package native

import (
	"context"

	"rift/harness/sim/internal/kernel"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// The requests of faults that wait for rare code.
var (
	trapRare = onWorld("rare", func(ctx context.Context, s *supervisor, f nemesis.RareFilter) (remote.Ref[*kernel.RareTrap], error) {
		t := s.world.TrapRare(f)
		return keep(ctx, t, func() { t.Release() }), nil
	})
	awaitRare = remote.NewMethod("sim.rare-caught", func(t *kernel.RareTrap, ctx context.Context, _ none) (nemesis.RareEvent, error) {
		if !sched.Wait(ctx, t.Caught) {
			return nemesis.RareEvent{}, ctx.Err()
		}
		return t.Event, nil
	})
	holdsRare   = remote.NewGetter("sim.rare-holds", func(t *kernel.RareTrap) (bool, error) { return t.Holds(), nil })
	releaseRare = remote.NewGetter("sim.rare-continue", func(t *kernel.RareTrap) (bool, error) { return t.Release(), nil })
)

// TrapRare sets a trap for rare code, or for a message that follows it.
func (c *cluster) TrapRare(f nemesis.RareFilter) nemesis.RareTrap {
	ref, _ := trapRare.Call(context.Background(), world, f)
	return rareTrap{ref}
}

type rareTrap struct{ ref remote.Ref[*kernel.RareTrap] }

func (t rareTrap) Await(ctx context.Context) (nemesis.RareEvent, error) {
	return awaitRare.Call(ctx, t.ref, none{})
}

func (t rareTrap) Holds() bool {
	holds, _ := holdsRare.Get(t.ref) // it has been released
	return holds
}

func (t rareTrap) Release() bool {
	continued, _ := releaseRare.Get(t.ref) // it has been released before
	_ = t.ref.Close()
	return continued
}

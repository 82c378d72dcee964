package router

import (
	"cmp"
	"context"
	"slices"

	"rift/node/internal/gateway/upstream"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// betweenHandovers calls send, and repeats it until no shard has changed its owner meanwhile.
//
// A request to all groups reaches each at another time. It could look for a key in the target
// before a handover, and in the source after it. And a target ends each session that the source has
// not handed over, even one that was opened too late for that.
func betweenHandovers[T any](ctx context.Context, r *Router, send func() (T, error)) (none T, err error) {
	for attempt := 0; ; attempt++ {
		before, err := r.transfers(ctx)
		if err != nil {
			return none, err
		}
		if !handingOver(before) {
			response, err := send()
			if err != nil {
				return none, err
			}
			after, err := r.transfers(ctx)
			if err != nil {
				return none, err
			}
			// A source's part in a move begins with the freeze.
			if slices.EqualFunc(before, after, func(a, b shard.Transfer) bool { return a.Move.ID == b.Move.ID }) {
				return response, nil
			}
		}
		if !upstream.Pause(ctx, attempt) {
			return none, kv.Definite(kv.CodeTimeout, "a shard has not finished moving")
		}
	}
}

// transfers returns each group's part in its latest move.
func (r *Router) transfers(ctx context.Context) ([]shard.Transfer, error) {
	all, errs := each(r.Groups, func(g *upstream.Group) (shard.Transfer, error) { return r.Transfer(ctx, g.Name) })
	if err := cmp.Or(errs...); err != nil {
		return nil, kv.Definite(kv.ErrorOf(err).Code, "%s", kv.ErrorOf(err).Message)
	}
	return all, nil
}

// handingOver reports whether a source is frozen, and its target does not own the shard yet.
func handingOver(all []shard.Transfer) bool {
	return slices.ContainsFunc(all, func(source shard.Transfer) bool {
		return source.Phase == shard.Frozen && !slices.ContainsFunc(all, func(target shard.Transfer) bool {
			return target.Move.ID == source.Move.ID && target.Phase == shard.Done
		})
	})
}

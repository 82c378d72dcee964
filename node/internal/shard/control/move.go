package control

import (
	"context"
	"net/http"
	"time"

	"rift/internal/base/sched"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// stallTime is how long a move may make no progress before other controllers take it over. They
// notice after twice as long at most. Taking over too early only wastes a batch.
const stallTime = 200 * time.Millisecond

// supervise returns when a move is no longer listed, or ctx ends. It carries the move out if this
// controller has listed it, or if it stalls.
func (c *Controller) supervise(ctx context.Context, v shard.Move) {
	own := c.proposed.Load() == v.ID
	if own {
		c.reached(ctx, v, "listed")
	}
	for failures := 0; own || c.awaitStall(ctx, v); own = false {
		// A failed comparison means that another controller is ahead.
		if err := c.carryOut(ctx, v); err != nil && ctx.Err() == nil && !hasCode(err, kv.CodeCompareFailed) {
			if failures%warnEvery == 0 {
				c.options.Logger.Warn("a move is stalled", "move", v.ID, "shard", v.Shard, "reason", err)
			}
			failures++
		}
	}
}

// awaitStall waits until a move makes no progress. It returns false if the move or ctx ends first.
func (c *Controller) awaitStall(ctx context.Context, v shard.Move) bool {
	var last shard.Transfer
	for first := true; ; first = false {
		now, _ := c.Map().MoveOf(v.Shard)
		if now.ID != v.ID {
			return false
		}
		working := v.Target
		if now.Step == shard.StepClean {
			working = v.Source
		}
		var o shard.Ownership
		err := c.client.do(ctx, c.group(working), call{method: http.MethodGet, target: "/v1/group", out: &o})
		if x := o.Transfer; !first && (err != nil || x.Phase == last.Phase && x.Cursor.Batches == last.Cursor.Batches) {
			return true
		}
		last = o.Transfer
		if !sched.Sleep(ctx, stallTime+2*c.options.Limits.MovePause) {
			return false
		}
	}
}

// Transfer returns a group's part in its latest move, linearizably.
func (c *Controller) Transfer(ctx context.Context, group string) (shard.Transfer, error) {
	var o shard.Ownership
	err := c.client.do(ctx, c.group(group), call{method: http.MethodGet, target: "/v1/group", out: &o, linearizable: true})
	return o.Transfer, err
}

// carryOut takes a move from wherever it is to its end.
func (c *Controller) carryOut(ctx context.Context, v shard.Move) error {
	target, err := c.step(ctx, v.Target, shard.Receive, v)
	for err == nil && target.Phase == shard.Receiving {
		target, err = c.sendBatch(ctx, target)
	}
	switch {
	case err == nil && target.Phase == shard.Done:
		if _, err := c.advance(ctx, v, shard.StepClean); err != nil {
			return err
		}
		c.reached(ctx, v, "switched")
		return c.finish(ctx, v, v.Source)
	case err == nil || hasCode(err, kv.CodeOperationRefused, kv.CodeCompacted, kv.CodeNoSpace):
		if _, err := c.cancel(ctx, v); err != nil {
			return err
		}
		c.options.Logger.Warn("abandoning a move", "move", v.ID, "shard", v.Shard, "reason", err)
		return c.finish(ctx, v, v.Target)
	}
	return err
}

// sendBatch brings the target one batch further. If that is all it lacks, it freezes the source
// instead. So the pause in service does not grow with the shard.
func (c *Controller) sendBatch(ctx context.Context, target shard.Transfer) (shard.Transfer, error) {
	v, began := target.Move, time.Now()
	var b shard.Batch
	err := c.client.do(ctx, c.group(v.Source), call{method: http.MethodPost, target: "/v1/group/export", in: target, out: &b})
	if err != nil {
		return target, err
	}
	if b.CaughtUp {
		c.reached(ctx, v, "copied")
		freeze := shard.Step{Action: shard.Freeze, Move: v, Revision: target.Cursor.Revision}
		source, err := c.client.step(ctx, c.group(v.Source), freeze)
		if err == nil && source.Phase == shard.Frozen {
			c.reached(ctx, v, "frozen")
		}
		return target, err
	}
	target, err = c.client.step(ctx, c.group(v.Target), shard.Step{Action: shard.Import, Move: v, Batch: b})
	if !b.Next.Copied {
		sched.Sleep(ctx, time.Duration(b.Bytes)*time.Second/time.Duration(c.options.Limits.MoveRate)-time.Since(began))
	}
	return target, err
}

// cancel makes sure that the source of a move keeps the shard. It fails after the freeze.
func (c *Controller) cancel(ctx context.Context, v shard.Move) (*shard.Map, error) {
	source, err := c.step(ctx, v.Source, shard.Cancel, v)
	if err != nil {
		return nil, err
	}
	if source.Phase != shard.Cancelled {
		return nil, kv.Definite(kv.CodeCompareFailed, "too late: %s has already handed shard %d over to %s", v.Source, v.Shard, v.Target)
	}
	m, err := c.advance(ctx, v, shard.StepCancel)
	if err != nil {
		e := kv.ErrorOf(err)
		return nil, kv.Indefinite(e.Code, "the move is cancelled, but the map is not updated yet: %s", e.Message)
	}
	return m, nil
}

// finish has a group delete its copy, and removes the move from the map.
func (c *Controller) finish(ctx context.Context, v shard.Move, group string) error {
	x, err := c.step(ctx, group, shard.Clear, v)
	for err == nil && x.Phase.Active() {
		x, err = c.step(ctx, group, shard.Clear, v)
	}
	if err == nil {
		_, err = c.update(ctx, func(m *shard.Map) (*shard.Map, error) { return m.Finish(v.ID), nil })
	}
	if err == nil {
		c.reached(ctx, v, string(x.Phase))
	}
	return err
}

func (c *Controller) step(ctx context.Context, group string, a shard.Action, v shard.Move) (shard.Transfer, error) {
	return c.client.step(ctx, c.group(group), shard.Step{Action: a, Move: v})
}

func (c *Controller) advance(ctx context.Context, v shard.Move, step string) (*shard.Map, error) {
	return c.update(ctx, func(m *shard.Map) (*shard.Map, error) { return m.Advance(v.ID, step), nil })
}

// reached logs a step of a move.
func (c *Controller) reached(ctx context.Context, v shard.Move, step string) {
	c.options.Logger.Info("shard move", "step", step, "move", v.ID, "shard", v.Shard, "source", v.Source, "target", v.Target)
	sched.Sleep(ctx, c.options.Limits.MovePause)
}

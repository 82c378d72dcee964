// Package shards implements the fault that splits, merges and moves shards while clients use them.
package shards

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
)

// Targets of Reshard.
const (
	anyChange = "any" // one of the others that is possible at the moment
	split     = "split"
	merge     = "merge"
	move      = "move"
)

var actions = []string{split, merge, move}

// Reshard is the fault that changes the shards.
var Reshard = fault.Kind{
	Name:      "reshard",
	Doc:       "Splits, merges or moves the shard that clients are using, repeatedly throughout the run.",
	Targets:   []string{anyChange},
	Class:     faultclass.Admin,
	Simulated: true,
	Named:     actions,
	Continual: true,
	Effects:   []history.Effect{history.EffectChange},
	How:       "a request to a gateway, as an administrator would send",
	Needs:     "a sharded system",
	Proof:     "the map shows the change; after a move, a majority of the target group claims the range and a majority of the source no longer does",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		return history.PlannedFault{Target: allowed[r.IntN(len(allowed))], For: interval.Draw(r)}
	},
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, append([]string{anyChange}, actions...), nil); err != nil {
			return nil, err
		}
		return reshard{p.Target}, nil
	},
	Fits: fault.NeedsAbility(fault.AbilityShards),
	Able: func(c fault.Cluster) error {
		_, err := fault.ShardsOf(c)
		return err
	},
}

// interval is the range of the time between two generated changes.
var interval = fault.Span{Min: 400 * time.Millisecond, Max: 1200 * time.Millisecond}

const (
	answerTime   = 2 * time.Second       // for a gateway to accept a change
	pollInterval = 50 * time.Millisecond // between two looks at a change in progress
)

// reshard is one change of the shards.
type reshard struct{ target string }

// Inject asks for a change, and waits until it is complete.
func (f reshard) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	s, err := fault.ShardsOf(c)
	if err != nil {
		return history.Evidence{}, err
	}
	before, gateway, err := fault.AskMap(ctx, c, s, r)
	if err != nil {
		return fault.Skip(err.Error()), nil
	}
	ch, ok := choose(f.target, before, s.ActiveKey(), r)
	if !ok {
		return fault.Skip(fmt.Sprintf("shard map %d allows no %s", before.Version, f.target)), nil
	}
	elapsed := fault.Stopwatch(ctx)
	asking, cancel := fault.Bound(ctx, answerTime)
	err = s.Change(asking, gateway, ch.ShardChange)
	cancel()
	if errors.Is(err, fault.ErrChangeRefused) {
		return fault.Skip(fmt.Sprintf("%s: %v", ch, err)), nil
	}
	// After any other error the change may still be made.
	after, err := proof{c, s, ch}.await(ctx, err != nil, r)
	if err != nil {
		return history.Evidence{Summary: fmt.Sprintf("%s: %v", ch, err)}, nil
	}
	took := fault.Milliseconds(elapsed())
	e := history.Evidence{
		Proven:   true,
		Summary:  fmt.Sprintf("%s: done within %.0f ms, in shard map %d", ch, took, after.Version),
		Measures: map[string]float64{ch.Action + "s": 1, "shards": float64(len(after.Shards)), "done_ms": took},
	}
	if ch.source != ch.target {
		e.Measures["moves"] = 1
	}
	return e, nil
}

// Heal does nothing: any map is as good as another.
func (reshard) Heal(context.Context, fault.Cluster) (history.Evidence, error) {
	return fault.Skip("a shard change needs no healing"), nil
}

// proof looks for the effect of a change.
type proof struct {
	cluster fault.Cluster
	shards  fault.Shards
	change
}

// await waits until the change is complete, and returns the map that has it. If the request got no
// answer, it gives up as soon as a map shows no sign of the change.
func (p proof) await(ctx context.Context, unanswered bool, r *rand.Rand) (fault.ShardMap, error) {
	ctx, cancel := fault.Bound(ctx, fault.ProofTime)
	defer cancel()
	for {
		m, _, err := fault.AskMap(ctx, p.cluster, p.shards, r)
		if err == nil {
			err = p.check(ctx, m)
		}
		if err == nil || unanswered && errors.Is(err, errNotInMap) || !fault.Wait(ctx, pollInterval) {
			return m, err
		}
	}
}

var errNotInMap = errors.New("the shard map does not show the change")

// check returns what is still missing of the change.
func (p proof) check(ctx context.Context, m fault.ShardMap) error {
	switch {
	case slices.ContainsFunc(m.Moves, func(mv fault.ShardMove) bool { return mv.Has(p.keys.From) }):
		return errors.New("the move has not finished")
	case !p.inMap(m):
		return errNotInMap
	case p.source == p.target:
		return nil
	case !p.confirms(ctx, p.target, true):
		return fmt.Errorf("%s does not confirm that it owns the range", p.target)
	case !p.confirms(ctx, p.source, false):
		return fmt.Errorf("%s does not confirm that it has given up the range", p.source)
	}
	return nil
}

// confirms reports whether a majority of a group says that it owns the range, or that it does not.
func (p proof) confirms(ctx context.Context, group string, owns bool) bool {
	answers, members := fault.AskOwnership(ctx, p.cluster, p.shards, group)
	answers = slices.DeleteFunc(answers, func(o fault.Ownership) bool { return o.Owns(p.keys.From) != owns })
	return len(answers) > members/2
}

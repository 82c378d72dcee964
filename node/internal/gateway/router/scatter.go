package router

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"rift/node/internal/gateway/upstream"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// A part is what one group is asked for: the keys of a range that lie in a span.
type part struct {
	keys     kv.Range
	span     shard.Span
	group    string
	revision uint64 // to read at, or to watch from; 0 for the present
	attempt  int    // the number of refusals that led here
}

// An answer is a group's answer for a part.
type answer[T any] struct {
	part
	value   T
	reached uint64 // the revision of the value
}

// A question asks a group for a part, and returns the answer and its revision.
type question[T any] func(context.Context, part) (T, uint64, error)

// split divides a part among the groups of a map. Adjacent shards of a group stay together.
func (p part) split(m *shard.Map) (parts []part) {
	whole := p.span
	for _, s := range m.Covering(p.keys.From, p.keys.To) {
		span, ok := s.Intersect(whole)
		switch last := len(parts) - 1; {
		case !ok:
		case last >= 0 && parts[last].group == s.Group:
			parts[last].span.To = span.To
		default:
			p.span, p.group = span, s.Group
			parts = append(parts, p)
		}
	}
	return parts
}

// request returns a request that is limited to the part's span.
func (p part) request(target string) *upstream.Request {
	r := upstream.Get(target)
	if p.span != (shard.Span{}) {
		r.Header = http.Header{shard.Header: {p.span.Encode()}}
	}
	return r
}

// scatter asks for all parts at once, and follows those that have moved.
func scatter[T any](ctx context.Context, r *Router, parts []part, ask question[T]) ([]answer[T], error) {
	answers, errs := each(parts, func(p part) ([]answer[T], error) {
		value, reached, err := ask(ctx, p)
		if !kv.HasCode(err, kv.CodeWrongShard) {
			return []answer[T]{{p, value, reached}}, err
		}
		next, err := r.follow(ctx, p, kv.ErrorOf(err))
		if err != nil {
			return nil, err
		}
		return scatter(ctx, r, next, ask)
	})
	return slices.Concat(answers...), worst(errs)
}

// worst returns the first error. Of several about compaction, it returns the one whose revision all
// groups still have.
func worst(errs []error) error {
	found := cmp.Or(errs...)
	for _, err := range errs {
		if kv.HasCode(err, kv.CodeCompacted) && kv.ErrorOf(err).Revision > kv.ErrorOf(found).Revision {
			found = err
		}
	}
	return found
}

// follow returns the parts to ask for after a group has refused one.
func (r *Router) follow(ctx context.Context, p part, refusal *kv.Error) ([]part, error) {
	if err := r.backOff(ctx, p.attempt, refusal); err != nil {
		return nil, err
	}
	p.attempt++
	if refusal.Revision > 0 { // a watch has had all changes before it
		p.revision = refusal.Revision
		if r.WatchGap {
			p.revision = 0
		}
	}
	to := refusal.Shard
	if to == nil || r.Group(to.Group) == nil {
		m, err := r.Refresh(ctx)
		if err != nil {
			return nil, err
		}
		return p.split(m), nil
	}
	moved := p
	moved.group = to.Group
	moved.span, _ = p.span.Intersect(shard.Span{From: to.From, To: to.To})
	parts := []part{moved}
	for _, rest := range p.span.Without(moved.span) {
		if p.span = rest; rest.Overlaps(r.Map().Positions(p.keys.From, p.keys.To)) {
			parts = append(parts, p)
		}
	}
	return parts, nil
}

// bounds returns the lowest and the highest revision of the answers.
func bounds[T any](answers []answer[T]) (low, high uint64) {
	low = answers[0].reached
	for _, a := range answers {
		low, high = min(low, a.reached), max(high, a.reached)
	}
	return low, high
}

// raiseBehind raises the groups that have answered at less than the highest revision. It returns
// the answers of the others, and the parts to ask for again.
func raiseBehind[T any](ctx context.Context, r *Router, answers []answer[T]) (kept []answer[T], again []part, err error) {
	_, high := bounds(answers)
	var groups []string
	for _, a := range answers {
		if a.reached == high {
			kept = append(kept, a)
			continue
		}
		again = append(again, a.part)
		if !slices.Contains(groups, a.group) {
			groups = append(groups, a.group)
		}
	}
	return kept, again, r.raise(ctx, high, groups...)
}

// raise raises groups to a revision, which one group must have reached: a client must not be able
// to choose it. The error is definite, since no key changes.
func (r *Router) raise(ctx context.Context, revision uint64, groups ...string) error {
	_, errs := each(groups, func(name string) (struct{}, error) { return struct{}{}, r.Raise(ctx, name, revision) })
	if err := cmp.Or(errs...); err != nil {
		return kv.Definite(kv.CodeNoLeader, "raise the groups to revision %d: %v", revision, err)
	}
	return nil
}

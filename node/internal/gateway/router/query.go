package router

import (
	"bytes"
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"

	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// Query reads keys of any number of shards. A linearizable query, and one with a revision, returns
// the keys at exactly the answer's revision. Any other returns each key at that revision or later.
func (r *Router) Query(ctx context.Context, q state.Query) (*state.Answer, error) {
	ask := func(ctx context.Context, p part) (*state.Answer, uint64, error) {
		found := new(state.Answer)
		err := r.queryPart(ctx, &q, p, found)
		return found, found.Revision, err
	}
	whole := part{keys: kv.Range{From: q.From, To: q.To}, revision: q.Revision}
	answers, err := scatter(ctx, r, whole.split(r.Map()), ask)
	if err != nil {
		return nil, err
	}
	low, high := bounds(answers)
	if low == high || q.Reading != (state.Reading{}) {
		return merge(&q, answers), nil
	}
	kept, again, err := raiseBehind(ctx, r, answers)
	if err != nil {
		return nil, err
	}
	for i := range again {
		again[i].revision = high
	}
	answers, err = scatter(ctx, r, again, ask)
	switch {
	case kv.HasCode(err, kv.CodeCompacted): // between the two rounds; the present is always there
		return r.Query(ctx, q)
	case err != nil:
		return nil, err
	}
	return merge(&q, append(kept, answers...)), nil
}

// queryPart reads one part. It raises the group if only another has reached the revision.
func (r *Router) queryPart(ctx context.Context, q *state.Query, p part, found *state.Answer) error {
	g, request := r.Group(p.group), p.request(queryTarget(q, p.revision))
	err := g.Call(ctx, request, found)
	if !kv.HasCode(err, kv.CodeFutureRevision) || len(r.Groups) == 1 {
		return err
	}
	if err := r.reach(ctx, p.revision, p.group); err != nil {
		return err
	}
	return g.Call(ctx, request, found)
}

// queryTarget returns the path and parameters of a query at a revision.
func queryTarget(q *state.Query, revision uint64) string {
	v := url.Values{
		"from": {q.From}, "to": {q.To}, "sort": {q.Sort},
		"keys-only":  {strconv.FormatBool(q.KeysOnly && q.Sort != "value")}, // merge needs the values
		"count-only": {strconv.FormatBool(q.CountOnly)},
	}
	for name, n := range map[string]uint64{
		"revision": revision, "limit": uint64(q.Limit),
		"min-revision": q.MinRevision, "max-revision": q.MaxRevision,
		"min-create-revision": q.MinCreated, "max-create-revision": q.MaxCreated,
	} {
		if n > 0 {
			v.Set(name, strconv.FormatUint(n, 10))
		}
	}
	if q.Descending {
		v.Set("order", "descending")
	}
	if q.MaxStale > 0 {
		v.Set("max-stale", q.MaxStale.String())
	} else if q.Serializable {
		v.Set("consistency", "serializable")
	}
	return "/v1/kv?" + v.Encode()
}

// merge returns the answer that one cluster with all the keys would give.
func merge(q *state.Query, answers []answer[*state.Answer]) *state.Answer {
	all := new(state.Answer)
	all.Revision, _ = bounds(answers)
	for _, a := range answers {
		all.Items = append(all.Items, a.value.Items...)
		all.Count += a.value.Count
		all.More = all.More || a.value.More
	}
	slices.SortFunc(all.Items, func(a, b kv.Item) int {
		order := compare(q.Sort, &a, &b)
		if q.Descending {
			order = -order
		}
		if order == 0 {
			order = compare("key", &a, &b)
		}
		return order
	})
	if q.Limit > 0 && len(all.Items) > q.Limit {
		all.Items, all.Count, all.More = slices.Clone(all.Items[:q.Limit]), q.Limit, true
	}
	if q.KeysOnly {
		for i := range all.Items {
			all.Items[i].Value, all.Items[i].Encoding = "", ""
		}
	}
	return all
}

// compare compares items by one of state.Orders.
func compare(order string, a, b *kv.Item) int {
	switch order {
	case "revision":
		return cmp.Compare(a.Revision, b.Revision)
	case "create_revision":
		return cmp.Compare(a.Created, b.Created)
	case "version":
		return cmp.Compare(a.Version, b.Version)
	case "value":
		return bytes.Compare(a.Bytes(), b.Bytes())
	}
	if a.KeyEncoding == "" && b.KeyEncoding == "" {
		return cmp.Compare(a.Key, b.Key)
	}
	return bytes.Compare(a.KeyBytes(), b.KeyBytes())
}

package router

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"rift/node/internal/gateway/upstream"
	"rift/node/internal/kv"
)

// Broadcast sends a request to all groups, and returns their responses. Groups that fail with the
// code to ignore are left out, unless all do. A write that only some groups applied has an
// indefinite error.
func Broadcast[T any](ctx context.Context, r *Router, request *upstream.Request, ignore kv.Code) ([]T, error) {
	all, errs := each(r.Groups, func(g *upstream.Group) (answer T, err error) {
		err = g.Call(ctx, request, &answer)
		return answer, err
	})
	var answers []T
	var failed error
	for i, err := range errs {
		if err == nil {
			answers = append(answers, all[i])
		} else if !kv.HasCode(err, ignore) {
			failed = cmp.Or(failed, err)
		}
	}
	if failed == nil && len(answers) > 0 {
		return answers, nil
	}
	e := *kv.ErrorOf(cmp.Or(failed, worst(errs)))
	e.Definite = request.ReadOnly || !slices.ContainsFunc(errs, func(err error) bool { return err == nil || !kv.ErrorOf(err).Definite })
	if e.Code == kv.CodeBadRequest && len(answers) == 0 { // a group that did not respond refuses it too
		e.Definite = true
	}
	return nil, &e
}

// Revision returns the highest revision of all groups, linearizably. It needs no permissions.
func (r *Router) Revision(ctx context.Context) (high uint64, err error) {
	type status struct {
		Revision uint64 `json:"cluster_revision"`
	}
	answers, err := Broadcast[status](ctx, r, upstream.Get("/v1/auth"), "")
	for _, a := range answers {
		high = max(high, a.Revision)
	}
	return high, err
}

// reach raises groups to a revision that a client has given, unless no group has reached it.
func (r *Router) reach(ctx context.Context, revision uint64, groups ...string) error {
	high, err := r.Revision(ctx)
	if err != nil {
		return err
	}
	if revision > high {
		e := kv.Definite(kv.CodeFutureRevision, "revision %d does not exist yet; the latest is %d", revision, high)
		e.Revision = high
		return e
	}
	return r.raise(ctx, revision, groups...)
}

// A Compaction is the answer to POST /v1/compact.
type Compaction struct {
	Compacted uint64 `json:"compacted_revision"`
	Revision  uint64 `json:"revision"`
}

// Compact compacts all groups up to a revision.
func (r *Router) Compact(ctx context.Context, revision uint64) (Compaction, error) {
	if err := r.reach(ctx, revision, r.Map().GroupNames()...); err != nil {
		return Compaction{}, err
	}
	request := &upstream.Request{Method: http.MethodPost, Target: fmt.Sprint("/v1/compact?revision=", revision)}
	answers, err := Broadcast[Compaction](ctx, r, request, kv.CodeCompacted)
	if err != nil {
		return Compaction{}, err
	}
	return slices.MinFunc(answers, func(a, b Compaction) int { return cmp.Compare(a.Revision, b.Revision) }), nil
}

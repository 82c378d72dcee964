package control

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"

	"rift/internal/base/cli/nearest"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// A Route returns the answer to a request, to be sent as JSON.
type Route = func(*http.Request) (any, error)

// Routes returns the routes for operators, by their patterns for http.ServeMux. They check
// permissions.
func (c *Controller) Routes() map[string]Route {
	return map[string]Route{
		"GET /v1/shards":         c.forAdmins(func(r *http.Request) (any, error) { return c.Refresh(r.Context()) }),
		"GET /v1/shards/usage":   c.forAdmins(func(r *http.Request) (any, error) { return c.List(r.Context()) }),
		"POST /v1/shards/split":  c.forAdmins(withRequest(c.Split, "shard", "key", "to")),
		"POST /v1/shards/merge":  c.forAdmins(withRequest(c.Merge, "shard", "key")),
		"POST /v1/shards/move":   c.forAdmins(withRequest(c.Move, "shard", "key", "to")),
		"POST /v1/shards/cancel": c.forAdmins(withRequest(c.Cancel, "shard", "key")),
	}
}

func (c *Controller) forAdmins(serve Route) Route {
	return func(r *http.Request) (any, error) {
		if err := c.Authorize(r.Context(), r.Header.Get("Authorization")); err != nil {
			return nil, err
		}
		return serve(r)
	}
}

// withRequest returns a route whose body is a Request with no other than the allowed fields.
func withRequest(change func(context.Context, Request) (*shard.Map, error), allowed ...string) Route {
	return func(r *http.Request) (any, error) {
		var fields map[string]json.RawMessage
		var request Request
		body, err := io.ReadAll(io.LimitReader(r.Body, kv.MaxKey))
		if err != nil || json.Unmarshal(body, &fields) != nil || json.Unmarshal(body, &request) != nil {
			return nil, kv.Definite(kv.CodeBadRequest, `invalid body %.64q: must be a JSON object such as {"shard":2} or {"key":"m"}`, body)
		}
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if !slices.Contains(allowed, name) {
				name = fmt.Sprintf("%.64s", name)
				return nil, kv.Definite(kv.CodeBadRequest, "invalid body: unknown field %q%s", name, nearest.Hint(name, allowed))
			}
		}
		return change(r.Context(), request)
	}
}

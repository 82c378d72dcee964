package gateway

import (
	"encoding/json"
	"net/http"
	"strings"

	"rift/internal/base/cli/nearest"
	"rift/node/internal/api/httpcodec"
	"rift/node/internal/gateway/router"
	"rift/node/internal/gateway/upstream"
	"rift/node/internal/kv"
)

// groupRoutes are about the members of one group. With shards, they are also served below
// /v1/groups/{group}/.
var groupRoutes = []string{
	"GET /v1/status", "GET /v1/cluster", "GET /v1/backup", "POST /v1/snapshot", "POST /v1/compact", "POST /v1/leader/transfer",
	"GET /v1/members", "POST /v1/members", "DELETE /v1/members/{id}", "POST /v1/members/{id}/promote",
}

// shardRoutes returns the routes that only a gateway for shards has.
func (g *Gateway) shardRoutes() map[string]handler {
	routes := map[string]handler{
		"GET /v1/groups": asJSON(func(*http.Request) (any, error) { return map[string]any{"groups": g.groupNames()}, nil }),
		"GET /v1/backup": func(http.ResponseWriter, *http.Request) error {
			return kv.Definite(kv.CodeCrossShard, "a backup covers one group; use GET /v1/groups/NAME/backup")
		},
	}
	for _, pattern := range groupRoutes {
		routes[strings.Replace(pattern, "/v1/", "/v1/groups/{group}/", 1)] = g.toGroup
	}
	routes["POST /v1/groups/{group}/compact"] = g.flushing(g.toGroup)
	for pattern, route := range g.controller.Routes() {
		routes[pattern] = asJSON(route)
	}
	return routes
}

// groupNames returns the names of all groups, the metadata group last.
func (g *Gateway) groupNames() []string { return append(g.router.Map().GroupNames(), g.home.Name) }

// toGroup passes /v1/groups/{group}/REST to a group as /v1/REST.
func (g *Gateway) toGroup(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("group")
	group := g.router.Group(name)
	if name == g.home.Name {
		group = g.home
	}
	if group == nil {
		name = name[:min(len(name), 64)]
		return kv.Definite(kv.CodeNotFound, "unknown group %q%s", name, nearest.Hint(name, g.groupNames()))
	}
	r = r.Clone(r.Context())
	r.URL.Path = strings.Replace(r.URL.Path, "/groups/"+name, "", 1)
	return forward(w, r, group)
}

// broadcastRoutes returns the routes that go to all groups of shards.
func (g *Gateway) broadcastRoutes() map[string]handler {
	id := func(r *http.Request) string { return r.PathValue("id") }
	ttl := func(r *http.Request) router.Duration { return router.Duration(r.URL.Query().Get("ttl")) }
	grant := asJSON(func(r *http.Request) (any, error) { return g.router.Grant(r.Context(), id(r), ttl(r)) })
	open := asJSON(func(r *http.Request) (any, error) { return g.router.OpenSession(r.Context(), ttl(r)) })
	renew := asJSON(func(r *http.Request) (any, error) { return g.router.RenewSession(r.Context(), id(r), ttl(r)) })
	return map[string]handler{
		"POST /v1/leases":                  grant,
		"PUT /v1/leases/{id}":              grant,
		"GET /v1/leases":                   asJSON(g.listLeases),
		"GET /v1/leases/{id}":              asJSON(func(r *http.Request) (any, error) { return g.router.Lease(r.Context(), id(r)) }),
		"POST /v1/leases/{id}/keepalive":   asJSON(func(r *http.Request) (any, error) { return g.router.KeepAlive(r.Context(), id(r)) }),
		"DELETE /v1/leases/{id}":           asJSON(func(r *http.Request) (any, error) { return g.router.Revoke(r.Context(), id(r)) }),
		"POST /v1/sessions":                open,
		"POST /v1/sessions/{id}/keepalive": renew,
		"DELETE /v1/sessions/{id}":         asJSON(func(r *http.Request) (any, error) { return g.router.EndSession(r.Context(), id(r)) }),
		"POST /v1/compact":                 asJSON(g.compact),
		"GET /v1/watches":                  asJSON(g.listWatches),
	}
}

// asJSON returns a handler that refuses unknown parameters, and writes what route returns.
func asJSON(route func(*http.Request) (any, error)) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if err := checkQuery(r); err != nil {
			return err
		}
		answer, err := route(r)
		if err == nil {
			httpcodec.WriteJSON(w, http.StatusOK, answer)
		}
		return err
	}
}

func (g *Gateway) listLeases(r *http.Request) (any, error) {
	all, err := g.router.Leases(r.Context())
	return map[string]any{"leases": all}, err
}

func (g *Gateway) compact(r *http.Request) (any, error) {
	q, err := parseQuery(r)
	if err != nil {
		return nil, err
	}
	return g.compactShards(r.Context(), q.Revision)
}

// listWatches returns the watches on the members of all groups.
func (g *Gateway) listWatches(r *http.Request) (any, error) {
	type watches struct {
		Node    string            `json:"node"`
		Members []json.RawMessage `json:"members"`
	}
	answers, err := router.Broadcast[watches](r.Context(), g.router, upstream.Get(r.URL.RequestURI()), "")
	all := watches{Node: g.config.ID}
	for _, a := range answers {
		all.Members = append(all.Members, a.Members...)
	}
	return all, err
}

// changeAuth serves changes of users and roles. With shards, it answers once all groups have them.
func (g *Gateway) changeAuth(w http.ResponseWriter, r *http.Request) error {
	if !g.sharded() {
		return g.toHome(w, r)
	}
	if r.URL.Path == "/v1/auth/enable" && g.config.JoinToken == "" {
		return kv.Definite(kv.CodeOperationRefused, "with authentication, moves need a join token: start all nodes and gateways with -join-token-file")
	}
	request, err := requestOf(w, r)
	if err != nil {
		return err
	}
	response, err := g.home.Do(r.Context(), request)
	if err != nil {
		return err
	}
	if err := g.controller.SyncAuth(r.Context()); err != nil {
		return kv.Indefinite(kv.CodeTimeout, "the change is stored, but has not reached all groups yet: %v", err)
	}
	return respond(w, response, nil)
}

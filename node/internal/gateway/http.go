package gateway

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"time"

	"rift/node/internal/api/httpcodec"
	"rift/node/internal/gateway/upstream"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
)

// A handler answers a request, or returns an error and has written nothing.
type handler func(http.ResponseWriter, *http.Request) error

// routes returns the whole HTTP interface.
func (g *Gateway) routes(hosts httpcodec.Hosts) http.Handler {
	routes := map[string]handler{
		"GET /v1/kv":             g.list,
		"GET /v1/kv/{key...}":    g.get,
		"PUT /v1/kv/{key...}":    g.writeKey,
		"DELETE /v1/kv/{key...}": g.writeKey,
		"DELETE /v1/kv":          g.deleteRange,
		"POST /v1/txn":           g.transact,
		"GET /v1/history":        g.history,
		"GET /v1/watch":          g.serveWatch,

		"GET /key/{key}":    g.get,
		"POST /key":         g.putPairs,
		"POST /key/{key}":   g.putPairs,
		"DELETE /key/{key}": g.writeKey,
		"GET /status":       g.toHome,
		"POST /join":        g.toHome,

		"GET " + peers.ChallengePath: g.toHome, // for nodes that join through a gateway

		"GET /v1/auth":        g.toHome,
		"GET /v1/auth/":       g.toHome,
		"POST /v1/auth/token": g.toHome,
		"POST /v1/auth/":      g.flushing(g.changeAuth),
		"PUT /v1/auth/":       g.flushing(g.changeAuth),
		"DELETE /v1/auth/":    g.flushing(g.changeAuth),
	}
	for _, pattern := range groupRoutes {
		routes[pattern] = g.toHome
	}
	for pattern, h := range g.broadcastRoutes() {
		if !g.sharded() {
			h = g.toHome
		}
		routes[pattern] = h
	}
	for _, pattern := range []string{"DELETE /v1/leases/{id}", "POST /v1/compact"} {
		routes[pattern] = g.flushing(routes[pattern])
	}
	if g.sharded() {
		maps.Copy(routes, g.shardRoutes())
	} else {
		maps.Copy(routes, map[string]handler{"POST /v3/": g.flushing(g.toHome), "GET /health": g.toHome, "GET /version": g.toHome})
	}

	mux := http.NewServeMux()
	for pattern, h := range routes {
		mux.Handle(pattern, g.measured(g.admitted(h)))
	}
	mux.Handle("GET /healthz", g.measured(serveHealth))
	mux.Handle("GET /readyz", g.measured(g.serveReadiness))
	mux.Handle("GET /metrics", g.serveMetrics())
	g.addConsole(mux)
	return httpcodec.Strict(mux, hosts, func(refuse func(http.ResponseWriter, *http.Request) error) http.Handler { return g.measured(refuse) })
}

// measured counts a handler's requests, and writes its errors.
func (g *Gateway) measured(h handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		err := h(w, r)
		if err != nil {
			httpcodec.WriteError(w, kv.ErrorOf(err))
		}
		g.metrics.request(r.Pattern, err, began)
	})
}

// admitted gives a handler's requests their caller and deadline, and applies the limits on load.
func (g *Gateway) admitted(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		timeout, err := httpcodec.Timeout(r)
		if err := cmp.Or(err, httpcodec.CheckOrigin(r)); err != nil {
			return err
		}
		ctx := upstream.WithCaller(r.Context(), upstream.Caller{Address: r.RemoteAddr, Authorization: r.Header.Get("Authorization")})
		if !httpcodec.Streams(r) && !isStreamed(r) {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, timeout)
			defer cancel()
		}
		if err := g.admit(ctx, 1); err != nil {
			return err
		}
		accept := g.load.Accept
		if r.URL.Path == "/v1/watch" || isStreamed(r) { // these mostly wait
			accept = g.load.Weigh
		}
		release, err := accept(int(min(max(r.ContentLength, 0), kv.MaxValue)))
		if err != nil {
			return err
		}
		defer release()
		return h(w, r.WithContext(ctx))
	}
}

// flushing empties the cache after a handler, which may change the result of any read.
func (g *Gateway) flushing(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		defer g.cache.Invalidate(allKeys)
		return h(w, r)
	}
}

// serveHealth serves GET /healthz: the process answers.
func serveHealth(w http.ResponseWriter, _ *http.Request) error {
	httpcodec.WriteJSON(w, http.StatusOK, map[string]string{"status": "ok"})
	return nil
}

// serveReadiness serves GET /readyz. With shards it needs only a map, since a group that is down is
// down for all gateways.
func (g *Gateway) serveReadiness(w http.ResponseWriter, _ *http.Request) error {
	if err := g.available(); err != nil {
		return err
	}
	if !g.sharded() && !g.home.Status().Leads() {
		return errNoLeader
	}
	httpcodec.WriteJSON(w, http.StatusOK, map[string]string{"status": "ready"})
	return nil
}

var errNoLeader = kv.Definite(kv.CodeNoLeader, "the gateway cannot reach the cluster's leader")

package api

import (
	"context"
	"maps"
	"net/http"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"rift/node/internal/api/httpcodec"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
	"rift/node/internal/shard"
)

// A handler writes a response, or returns an error without writing anything.
type handler func(w http.ResponseWriter, r *http.Request) error

// routes returns the whole HTTP API. Package httpcodec lists each route's query parameters.
func (srv *Server) routes() http.Handler {
	mux := http.NewServeMux()
	routes := map[string]handler{
		"POST /key":         srv.onLeader(srv.legacyPutMany),
		"GET /key/{key}":    srv.legacyGet,
		"POST /key/{key}":   srv.onLeader(srv.legacyPut),
		"DELETE /key/{key}": srv.onLeader(srv.legacyDelete),
		"POST /join":        srv.onLeader(srv.forJoiners(srv.legacyJoin)),
		"GET /status":       srv.legacyStatus,

		"GET /v1/kv":                     srv.list,
		"GET /v1/kv/{key...}":            srv.get,
		"PUT /v1/kv/{key...}":            srv.onLeader(srv.put),
		"DELETE /v1/kv/{key...}":         srv.onLeader(srv.remove),
		"DELETE /v1/kv":                  srv.onLeader(srv.removeRange),
		"POST /v1/txn":                   srv.transact,
		"GET /v1/status":                 srv.status,
		"GET /v1/members":                srv.members,
		"GET /v1/watch":                  srv.watch,
		"GET /v1/backup":                 srv.backup,
		"POST /v1/init":                  srv.forJoiners(srv.initCluster),
		"POST /v1/members":               srv.onLeader(srv.forJoiners(srv.addMember)),
		"DELETE /v1/members/{id}":        srv.onLeader(srv.forAdmins(srv.removeMember)),
		"POST /v1/leader/transfer":       srv.onLeader(srv.forAdmins(srv.transferLeadership)),
		"POST /v1/snapshot":              srv.forAdmins(srv.forceSnapshot),
		"POST /v1/compact":               srv.onLeader(srv.compactNow),
		"POST /v1/leases":                srv.onLeader(srv.grantLease),
		"GET /v1/leases":                 srv.listLeases,
		"PUT /v1/leases/{id}":            srv.onLeader(srv.grantLease),
		"GET /v1/leases/{id}":            srv.showLease,
		"POST /v1/leases/{id}/keepalive": srv.onLeader(srv.leaseHandler(command.KeepLease)),
		"DELETE /v1/leases/{id}":         srv.onLeader(srv.leaseHandler(command.RevokeLease)),
		"POST /v1/sessions":              srv.onLeader(srv.createSession),
		"PUT /v1/sessions/{id}":          srv.onLeader(srv.sessionHandler(command.EnsureSession)),
		"DELETE /v1/sessions/{id}":       srv.onLeader(srv.endSession),
		"GET /healthz":                   srv.healthy,
		"GET /readyz":                    srv.ready,

		httpcodec.ProfileRoute:       srv.forAdmins(srv.profile),
		"GET " + peers.ChallengePath: srv.challenge,

		"POST /v1/members/{id}/promote":    srv.onLeader(srv.forAdmins(srv.promoteMember)),
		"POST /v1/sessions/{id}/keepalive": srv.onLeader(srv.sessionHandler(command.KeepSession)),
	}
	maps.Copy(routes, srv.authRoutes())
	maps.Copy(routes, srv.groupRoutes())
	maps.Copy(routes, srv.consoleRoutes())
	for pattern, h := range routes {
		mux.Handle(pattern, srv.timed(pattern, h))
	}
	srv.rpc.AddEtcdRoutes(mux)
	mux.Handle("GET /metrics", srv.serveMetrics())
	c := srv.Config
	hosts := httpcodec.Hosts{Names: slices.Concat([]string{c.HTTPAddr, c.RaftAddr}, c.Join, c.AllowedHosts), Certified: srv.Certifies}
	return httpcodec.Strict(mux, hosts, func(refuse func(http.ResponseWriter, *http.Request) error) http.Handler { return srv.timed("", refuse) })
}

// recovering turns a handler's panic into an indefinite error, so that a request cannot crash this
// node, or each node it is forwarded to.
func (srv *Server) recovering(h handler, w http.ResponseWriter, r *http.Request) (err error) {
	defer func() {
		switch p := recover(); p {
		case nil:
		case http.ErrAbortHandler:
			panic(p) // the handler wants to abort the connection
		default:
			srv.Logger.Error("panic in a request handler", "request", r.Method+" "+r.URL.Path, "reason", p, "stack", string(debug.Stack()))
			err = kv.Indefinite(kv.CodeInternal, "the request handler panicked; see the node's log")
		}
	}()
	return h(w, r)
}

// timed gives a request its deadline, counts it, and writes its error.
func (srv *Server) timed(pattern string, h handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		timeout, err := httpcodec.Timeout(r)
		ctx := r.Context()
		if err == nil {
			ctx, err = identified(r)
		}
		if err == nil {
			ctx, err = srv.withProof(ctx, r)
		}
		if err == nil {
			ctx, err = shard.WithLimit(ctx, r.Header.Get(shard.Header))
		}
		if srv.Audit != nil {
			ctx = srv.originOf(r).Attach(ctx)
		}
		if err == nil {
			err = httpcodec.CheckOrigin(r)
		}
		if err == nil {
			err = httpcodec.CheckQuery(pattern, r.URL.RawQuery)
		}
		var release func()
		if err == nil {
			release, err = srv.accept(pattern, int(min(max(r.ContentLength, 0), kv.MaxValue)))
		}
		if err == nil {
			defer release()
			if !exemptFromTimeout(r) {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, timeout)
				defer cancel()
			}
			err = srv.recovering(h, w, r.WithContext(ctx))
		}
		outcome := "ok"
		if err != nil {
			srv.AuditRefusal(ctx, pattern, r.PathValue("key"), err)
			e := srv.WithLeader(err)
			outcome = string(e.Code)
			httpcodec.WriteError(w, e)
		}
		srv.Metrics.Observe(pattern, outcome, time.Since(began))
	})
}

// uncounted are the routes exempt from the limit on requests in flight: those needed to diagnose an
// overloaded node, and watches, which are mostly idle.
var uncounted = []string{
	"GET /healthz", "GET /readyz", "GET /v1/status", "GET /status", "GET /v1/watch", httpcodec.ProfileRoute,
	"GET /{$}", "GET /v1/auth/self", "GET /v1/cluster", "GET /v1/watches",
}

// accept admits a request under the load limits.
func (srv *Server) accept(route string, size int) (release func(), err error) {
	if slices.Contains(uncounted, route) {
		return srv.Load.Weigh(size)
	}
	return srv.Load.Accept(size)
}

// exemptFromTimeout reports whether a request may take as long as the client likes.
func exemptFromTimeout(r *http.Request) bool {
	return httpcodec.Streams(r) || strings.HasPrefix(r.URL.Path, "/debug/pprof/")
}

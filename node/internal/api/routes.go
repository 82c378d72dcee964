package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
	"rift/node/internal/shard"
)

// The limits of what a client may send.
const (
	maxKey  = kv.MaxKey
	maxBody = kv.MaxValue

	maxContentType = 255 // bytes

	defaultTimeout = 5 * time.Second
	maxTimeout     = time.Minute
)

// A handler answers a request, or returns an error and has written nothing.
type handler func(w http.ResponseWriter, r *http.Request) error

// routes is the whole HTTP interface. routeParameters has the query parameters of each route.
func (srv *Server) routes() http.Handler {
	mux := http.NewServeMux()
	routes := map[string]handler{
		"POST /key":         srv.onLeader(srv.smallPutMany),
		"GET /key/{key}":    srv.smallGet,
		"POST /key/{key}":   srv.onLeader(srv.smallPut),
		"DELETE /key/{key}": srv.onLeader(srv.smallDelete),
		"POST /join":        srv.onLeader(srv.forJoiners(srv.smallJoin)),
		"GET /status":       srv.smallStatus,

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

		profiles: srv.forAdmins(srv.profile),

		"POST /v1/members/{id}/promote":    srv.onLeader(srv.forAdmins(srv.promoteMember)),
		"POST /v1/sessions/{id}/keepalive": srv.onLeader(srv.sessionHandler(command.KeepSession)),
	}
	maps.Copy(routes, srv.authRoutes())
	maps.Copy(routes, srv.groupRoutes())
	maps.Copy(routes, srv.consoleRoutes())
	for pattern, h := range routes {
		mux.Handle(pattern, srv.timed(pattern, h))
	}
	srv.addEtcdRoutes(mux)
	mux.Handle("GET /metrics", srv.serveMetrics())
	return Strict(mux, func(refuse func(http.ResponseWriter, *http.Request) error) http.Handler { return srv.timed("", refuse) })
}

// Strict returns a handler that serves the routes of mux, and refuses all other requests. Wrap
// makes a handler of a function that returns the refusal.
func Strict(mux *http.ServeMux, wrap func(func(http.ResponseWriter, *http.Request) error) http.Handler) http.Handler {
	mux.Handle("/", wrap(func(_ http.ResponseWriter, r *http.Request) error {
		for _, method := range []string{"GET", "PUT", "POST", "DELETE"} {
			if _, pattern := mux.Handler(&http.Request{Method: method, URL: r.URL, Host: r.Host}); pattern != "" && pattern != "/" {
				return kv.Definite(kv.CodeMethodNotAllowed, "%s does not serve %s", r.URL.Path, r.Method)
			}
		}
		return kv.Definite(kv.CodeNotFound, "there is no %s", r.URL.Path)
	}))
	unclean := wrap(func(_ http.ResponseWriter, r *http.Request) error {
		return kv.Definite(kv.CodeBadRequest, "path: %q has empty or dotted segments; percent-encode them in keys", r.URL.EscapedPath())
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		setBodyDeadline(w, r)
		// The mux would redirect such a path, and clients would then repeat a PUT as a GET.
		if p := r.URL.EscapedPath(); p != "/" && path.Clean(p) != strings.TrimSuffix(p, "/") {
			unclean.ServeHTTP(w, r)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// unharmed makes an error of a handler's panic, so that one request cannot end the node, nor, sent
// on from follower to leader, one after the other. Nobody knows how far it got.
func (srv *Server) unharmed(h handler, w http.ResponseWriter, r *http.Request) (err error) {
	defer func() {
		switch p := recover(); p {
		case nil:
		case http.ErrAbortHandler:
			panic(p) // it wants the connection to break
		default:
			srv.Logger.Error("panic: a request's handler gave up", "request", r.Method+" "+r.URL.Path, "reason", p, "stack", string(debug.Stack()))
			err = kv.Indefinite(kv.CodeInternal, "the request made its handler fail; the node's log says how")
		}
	}()
	return h(w, r)
}

// timed gives a request its deadline, counts it, and writes its error.
func (srv *Server) timed(pattern string, h handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		timeout, err := requestTimeout(r)
		ctx := r.Context()
		if err == nil {
			ctx, err = identified(r)
		}
		if err == nil {
			ctx, err = shard.WithLimit(ctx, r.Header.Get(shard.Header))
		}
		if srv.Audit != nil {
			ctx = srv.originOf(r).within(ctx)
		}
		if err == nil {
			err = checkOrigin(r)
		}
		if err == nil {
			err = checkQuery(pattern, r.URL.RawQuery)
		}
		var release func()
		if err == nil {
			release, err = srv.accept(pattern, int(min(max(r.ContentLength, 0), maxBody)))
		}
		if err == nil {
			defer release()
			if !unhurried(r) {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, timeout)
				defer cancel()
			}
			err = srv.unharmed(h, w, r.WithContext(ctx))
		}
		outcome := "ok"
		if err != nil {
			srv.auditRefusal(ctx, pattern, r.PathValue("key"), err)
			e := *kv.ErrorOf(err)
			if leader := srv.node.Leader(); e.Leader == nil && leader.ID != "" {
				e.Leader = &leader.Peer
			}
			outcome = string(e.Code)
			WriteError(w, &e)
		}
		srv.metrics.request(pattern, outcome, time.Since(began))
	})
}

func requestTimeout(r *http.Request) (time.Duration, error) {
	if ms, err := strconv.ParseInt(r.Header.Get(peers.HeaderTimeout), 10, 64); err == nil {
		return min(time.Duration(ms)*time.Millisecond, maxTimeout), nil
	}
	given := r.URL.Query().Get("timeout")
	if given == "" {
		return defaultTimeout, nil
	}
	d, err := time.ParseDuration(given)
	if err != nil || d <= 0 || d > maxTimeout {
		return 0, kv.Definite(kv.CodeBadRequest, "timeout: %q is not a duration above 0 and up to %s, such as 500ms", given, maxTimeout)
	}
	return d, nil
}

// WriteError answers a request with an error.
func WriteError(w http.ResponseWriter, e *kv.Error) {
	if e.Code == kv.CodeOverloaded {
		w.Header().Set("Retry-After", "1")
	}
	writeJSON(w, cmp.Or(statusOf[e.Code], http.StatusInternalServerError), peers.ErrorBody{Error: e})
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		status, b = http.StatusInternalServerError, fmt.Appendf(nil, `{"error":{"code":%q,"message":%q}}`, kv.CodeInternal, err)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(append(b, '\n')) // the client is gone, then
}

// onLeader runs a handler on the leader: here, or by forwarding the request there. As long as the
// operation certainly has not happened, it looks for the leader again, for as long as an election
// may take. With ?forward=false, or for a request that has been forwarded, it never forwards.
func (srv *Server) onLeader(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if err := srv.shuttingDown(); err != nil {
			return err
		}
		forwarding, err := choice(r, "forward", "true", "false")
		if err != nil {
			return err
		}
		body, err := readBody(w, r)
		if err != nil {
			return err
		}
		if r.Header.Get(peers.HeaderForwardedBy) != "" || forwarding == "false" {
			return srv.tryLeader(h, w, r, body, true)
		}
		return srv.node.SeekLeader(r.Context(), func() error { return srv.tryLeader(h, w, r, body, false) })
	}
}

// tryLeader runs the handler here if this node is the leader, and else has the leader do it.
func (srv *Server) tryLeader(h handler, w http.ResponseWriter, r *http.Request, body []byte, local bool) error {
	leader := srv.node.Leader()
	switch {
	case leader.Here:
		r.Body = io.NopCloser(bytes.NewReader(body))
		return h(w, r)
	case leader.ID == "":
		return kv.Definite(kv.CodeNoLeader, "no leader is known")
	case local:
		return kv.Definite(kv.CodeNotLeader, "this node is not the leader")
	}
	if r.Pattern == "DELETE /v1/kv" { // an older leader would answer with a redirect
		if err := srv.node.CheckLeader(r.Context(), leader, command.Format2); err != nil {
			return err
		}
	}
	return srv.forward(w, r, body, leader)
}

// choice returns a query parameter that has one of the given values; the first is the default.
func choice(r *http.Request, name string, allowed ...string) (string, error) {
	given := r.URL.Query().Get(name)
	if given == "" {
		return allowed[0], nil
	}
	if !slices.Contains(allowed, given) {
		return "", kv.Definite(kv.CodeBadRequest, "%s: %q is not one of %s", name, given, strings.Join(allowed, ", "))
	}
	return given, nil
}

func keyOf(r *http.Request) (string, error) { return r.PathValue("key"), checkKey(r.PathValue("key")) }

func checkKey(key string) error {
	switch {
	case key == "":
		return kv.Definite(kv.CodeBadRequest, "key: empty")
	case len(key) > maxKey:
		return kv.Definite(kv.CodeTooLarge, "key: %d bytes are more than %d", len(key), maxKey)
	}
	return nil
}

// checkTextKey is checkKey for where only text will do.
func checkTextKey(key string) error {
	if !utf8.ValidString(key) {
		return kv.Definite(kv.CodeBadRequest, "key: not valid UTF-8")
	}
	return checkKey(key)
}

var statusOf = map[kv.Code]int{
	kv.CodeBadRequest:      http.StatusBadRequest,
	kv.CodeUnauthenticated: http.StatusUnauthorized, kv.CodeTokenExpired: http.StatusUnauthorized,
	kv.CodePermissionDenied: http.StatusForbidden,
	kv.CodeUnknownUser:      http.StatusNotFound, kv.CodeUnknownRole: http.StatusNotFound,
	kv.CodeNotFound: http.StatusNotFound, kv.CodeKeyNotFound: http.StatusNotFound, kv.CodeMemberNotFound: http.StatusNotFound, kv.CodeLeaseNotFound: http.StatusNotFound,
	kv.CodeMethodNotAllowed: http.StatusMethodNotAllowed,
	kv.CodeCompareFailed:    http.StatusConflict, kv.CodeOperationRefused: http.StatusConflict, kv.CodeClusterMismatch: http.StatusConflict, kv.CodeIDTaken: http.StatusConflict,
	kv.CodeNoQuorum: http.StatusConflict, kv.CodeUnreachable: http.StatusConflict, kv.CodeNotCaughtUp: http.StatusConflict,
	kv.CodeLeaseExists: http.StatusConflict, kv.CodeUpgradeNeeded: http.StatusConflict,
	kv.CodeSequenceUsed: http.StatusConflict, kv.CodeSessionExpired: http.StatusGone,
	kv.CodeFutureRevision: http.StatusConflict, kv.CodeCompacted: http.StatusGone, kv.CodeTooStale: http.StatusServiceUnavailable,
	kv.CodeTooLarge:   http.StatusRequestEntityTooLarge,
	kv.CodeOverloaded: http.StatusTooManyRequests,
	kv.CodeNotLeader:  http.StatusMisdirectedRequest,
	kv.CodeWrongShard: http.StatusMisdirectedRequest,
	kv.CodeCrossShard: http.StatusConflict,
	kv.CodeNoSpace:    http.StatusInsufficientStorage,
	kv.CodeStorage:    http.StatusInternalServerError, kv.CodeInternal: http.StatusInternalServerError,
	kv.CodeNoLeader: http.StatusServiceUnavailable, kv.CodeLeadershipLost: http.StatusServiceUnavailable, kv.CodeShuttingDown: http.StatusServiceUnavailable,
	kv.CodeTimeout: http.StatusGatewayTimeout,
}

// uncounted are routes that are served however many requests are under way: those that whoever
// looks after an overloaded node needs, and watches, which do nothing most of the time.
var uncounted = []string{
	"GET /healthz", "GET /readyz", "GET /v1/status", "GET /status", "GET /v1/watch", profiles,
	"GET /{$}", "GET /v1/auth/self", "GET /v1/cluster", "GET /v1/watches",
}

// accept takes in an HTTP request for a route.
func (srv *Server) accept(route string, size int) (release func(), err error) {
	if slices.Contains(uncounted, route) {
		return srv.Load.Weigh(size)
	}
	return srv.Load.Accept(size)
}

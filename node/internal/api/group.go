package api

import (
	"context"
	"io"
	"net/http"

	"rift/node/internal/api/httpcodec"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
	"rift/node/internal/shard"
	"rift/node/internal/state"
)

// groupRoutes returns the routes for shard controllers.
func (srv *Server) groupRoutes() map[string]handler {
	usage := func(_ context.Context, spans []shard.Span) ([]shard.Usage, error) { return srv.Node.ShardUsage(spans) }
	step := func(ctx context.Context, s shard.Step) (shard.Transfer, error) { return srv.Node.StepShard(ctx, &s) }
	return map[string]handler{
		"GET /v1/group":         srv.forJoiners(srv.showGroup),
		"GET /v1/group/policy":  srv.forControllers(srv.showPolicy),
		"POST /v1/group/step":   srv.forControllers(leaderCall(srv, step)),
		"POST /v1/group/export": srv.forControllers(leaderCall(srv, srv.Node.ExportShard)),
		"POST /v1/group/usage":  srv.forControllers(leaderCall(srv, usage)),
	}
}

// forControllers restricts a handler to callers that could join the cluster, and so read
// everything. With TLS that takes a node certificate, which a gateway must not lend to its clients.
func (srv *Server) forControllers(h handler) handler {
	return srv.forJoiners(func(w http.ResponseWriter, r *http.Request) error {
		if srv.Encrypted() && (r.Context().Value(nodeConnKey{}) == nil || r.Header.Get(peers.HeaderForwardedBy) != "") {
			return kv.Definite(kv.CodePermissionDenied, "%s requires a node certificate", r.URL.Path)
		}
		return h(w, r)
	})
}

// showGroup serves GET /v1/group from this node's own state, unless a header asks for the latest.
func (srv *Server) showGroup(w http.ResponseWriter, r *http.Request) (err error) {
	s := srv.Node.Machine.State()
	if r.Header.Get(shard.LinearizableHeader) != "" {
		if s, err = srv.Node.View(r.Context()); err != nil {
			return err
		}
	}
	if s.Shards == nil {
		return state.NoGroupError()
	}
	httpcodec.WriteJSON(w, http.StatusOK, s.Shards)
	return nil
}

// showPolicy serves GET /v1/group/policy: the users and roles with their secrets.
func (srv *Server) showPolicy(w http.ResponseWriter, r *http.Request) error {
	s, err := srv.Node.View(r.Context())
	if err != nil {
		return err
	}
	// Check again: a lagging node may only now have learned that authentication is on.
	return srv.forJoiners(func(w http.ResponseWriter, _ *http.Request) error {
		httpcodec.WriteJSON(w, http.StatusOK, shard.Policy{Cluster: s.Cluster, Encoded: s.Auth.Marshal()})
		return nil
	})(w, r)
}

// leaderCall serves a function with JSON, on the leader only. Unlike onLeader it never forwards, so
// the body may be long enough for a batch with the longest key and value.
func leaderCall[In, Out any](srv *Server, f func(context.Context, In) (Out, error)) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if !srv.Node.Leader().Here {
			return kv.Definite(kv.CodeNotLeader, "this node is not the leader")
		}
		var in In
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, peers.MaxAnswer))
		if err == nil {
			err = httpcodec.DecodeJSON(body, &in)
		}
		if err != nil {
			return kv.Definite(kv.CodeBadRequest, "invalid body: %s", err)
		}
		out, err := f(r.Context(), in)
		if err != nil {
			return err
		}
		httpcodec.WriteJSON(w, http.StatusOK, out)
		return nil
	}
}

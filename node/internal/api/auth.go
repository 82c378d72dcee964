package api

import (
	"context"
	"crypto/subtle"
	"maps"
	"net/http"
	"slices"
	"time"

	"rift/node/auth"
	"rift/node/internal/api/httpcodec"
	"rift/node/internal/api/service"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
)

// authRoutes returns the routes under /v1/auth.
func (srv *Server) authRoutes() map[string]handler {
	return map[string]handler{
		"GET /v1/auth":                              srv.authStatus,
		"POST /v1/auth/token":                       srv.login,
		"POST /v1/auth/enable":                      srv.onLeader(srv.enableAuth),
		"POST /v1/auth/disable":                     srv.onLeader(srv.changes(auth.Disable)),
		"GET /v1/auth/users":                        srv.users,
		"PUT /v1/auth/users/{user}":                 srv.onLeader(srv.putUser),
		"DELETE /v1/auth/users/{user}":              srv.onLeader(srv.changes(auth.DeleteUser)),
		"POST /v1/auth/users/{user}/sign-out":       srv.onLeader(srv.changes(auth.SignOut)),
		"PUT /v1/auth/users/{user}/roles/{role}":    srv.onLeader(srv.changes(auth.Grant)),
		"DELETE /v1/auth/users/{user}/roles/{role}": srv.onLeader(srv.changes(auth.Revoke)),
		"GET /v1/auth/roles":                        srv.roles,
		"PUT /v1/auth/roles/{role}":                 srv.onLeader(srv.putRole),
		"DELETE /v1/auth/roles/{role}":              srv.onLeader(srv.changes(auth.DeleteRole)),
	}
}

// identified returns the request's context with its bearer token.
func identified(r *http.Request) (context.Context, error) {
	return service.WithBearer(r.Context(), r.Header.Get("Authorization"))
}

// An authAnswer says when a change to users and roles takes effect: for all writes after
// ClusterRevision, and all reads at least as new.
type authAnswer struct {
	Enabled         bool   `json:"enabled"`
	AuthRevision    uint64 `json:"auth_revision"` // changes of the users and roles so far
	ClusterRevision uint64 `json:"cluster_revision"`
}

// authStatus serves GET /v1/auth.
func (srv *Server) authStatus(w http.ResponseWriter, r *http.Request) error {
	s, err := srv.Node.View(r.Context())
	if err != nil {
		return err
	}
	answer := authAnswer{Enabled: s.Auth.On(), ClusterRevision: s.Revision}
	if s.Auth != nil {
		answer.AuthRevision = s.Auth.Revision
	}
	httpcodec.WriteJSON(w, http.StatusOK, answer)
	return nil
}

// A loginRequest is the body of POST /v1/auth/token.
type loginRequest struct {
	User     string `json:"user"`
	Password string `json:"password"`
	Lifetime string `json:"lifetime"` // a duration; the default is an hour
}

type loginAnswer struct {
	Token     string `json:"token"`
	User      string `json:"user"`
	ExpiresIn string `json:"expires_in"`
}

// login serves POST /v1/auth/token, on any node.
func (srv *Server) login(w http.ResponseWriter, r *http.Request) error {
	var in loginRequest
	if err := httpcodec.DecodeBody(w, r, &in); err != nil {
		return err
	}
	lifetime := service.DefaultLifetime
	if in.Lifetime != "" {
		var err error
		if lifetime, err = time.ParseDuration(in.Lifetime); err != nil {
			return kv.Definite(kv.CodeBadRequest, "invalid lifetime %q: must be a duration, such as 15m", in.Lifetime)
		}
	}
	token, err := srv.IssueToken(srv.originOf(r).Attach(r.Context()), in.User, in.Password, lifetime)
	if err != nil {
		return err
	}
	httpcodec.WriteJSON(w, http.StatusOK, loginAnswer{token, in.User, lifetime.String()})
	return nil
}

// enableAuth serves POST /v1/auth/enable.
func (srv *Server) enableAuth(w http.ResponseWriter, r *http.Request) error {
	return srv.changeAuth(w, r, &auth.Change{Action: auth.Enable, Secret: auth.NewSecret()})
}

// changes returns a handler for a change that the path fully describes.
func (srv *Server) changes(action auth.Action) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		return srv.changeAuth(w, r, &auth.Change{Action: action, User: r.PathValue("user"), Role: r.PathValue("role")})
	}
}

func (srv *Server) changeAuth(w http.ResponseWriter, r *http.Request, c *auth.Change) error {
	if err := c.Check(); err != nil {
		return kv.Definite(kv.CodeBadRequest, "%v", err)
	}
	done, err := srv.Commit(r.Context(), command.ChangeAuth(c))
	if err != nil {
		return err
	}
	srv.Logger.Info("changed the users and roles", "action", c.Action, "user", c.User, "role", c.Role, "auth_revision", done[0].Revision)
	httpcodec.WriteJSON(w, http.StatusOK, authAnswer{srv.Node.Machine.State().Auth.On(), done[0].Revision, done[0].Cluster})
	return nil
}

// A userRequest is the body of PUT /v1/auth/users/{user}. Omitted fields stay unchanged.
type userRequest struct {
	Password string   `json:"password"`
	Roles    []string `json:"roles"`
}

// putUser serves PUT /v1/auth/users/{user}.
func (srv *Server) putUser(w http.ResponseWriter, r *http.Request) error {
	var in userRequest
	if err := httpcodec.DecodeBody(w, r, &in); err != nil {
		return err
	}
	c := &auth.Change{Action: auth.PutUser, User: r.PathValue("user"), Roles: in.Roles}
	if in.Password != "" {
		var err error
		if c.Hash, err = auth.HashPassword(in.Password, srv.Config.PasswordCost); err != nil {
			return kv.Definite(kv.CodeBadRequest, "%v", err)
		}
	}
	return srv.changeAuth(w, r, c)
}

// putRole serves PUT /v1/auth/roles/{role}.
func (srv *Server) putRole(w http.ResponseWriter, r *http.Request) error {
	var in auth.Role
	if err := httpcodec.DecodeBody(w, r, &in); err != nil {
		return err
	}
	return srv.changeAuth(w, r, &auth.Change{Action: auth.PutRole, Role: r.PathValue("role"), Permissions: in.Permissions})
}

// policy returns the users and roles, if the caller is an admin.
func (srv *Server) policy(ctx context.Context) (*auth.Policy, error) {
	s, err := srv.Node.View(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.Allowed(ctx, (*auth.Policy).AllowAdmin); err != nil {
		return nil, err
	}
	if s.Auth == nil {
		return &auth.Policy{}, nil
	}
	return s.Auth, nil
}

type userAnswer struct {
	User  string   `json:"user"`
	Roles []string `json:"roles"`
}

// users serves GET /v1/auth/users.
func (srv *Server) users(w http.ResponseWriter, r *http.Request) error {
	p, err := srv.policy(r.Context())
	if err != nil {
		return err
	}
	answer := struct {
		Users []userAnswer `json:"users"`
	}{[]userAnswer{}}
	for _, name := range slices.Sorted(maps.Keys(p.Users)) {
		answer.Users = append(answer.Users, userAnswer{name, append([]string{}, p.Users[name].Roles...)})
	}
	httpcodec.WriteJSON(w, http.StatusOK, answer)
	return nil
}

type roleAnswer struct {
	Role        string            `json:"role"`
	Permissions []auth.Permission `json:"permissions"`
}

// roles serves GET /v1/auth/roles.
func (srv *Server) roles(w http.ResponseWriter, r *http.Request) error {
	p, err := srv.policy(r.Context())
	if err != nil {
		return err
	}
	answer := struct {
		Roles []roleAnswer `json:"roles"`
	}{[]roleAnswer{}}
	for _, name := range slices.Sorted(maps.Keys(p.Roles)) {
		answer.Roles = append(answer.Roles, roleAnswer{name, append([]auth.Permission{}, p.Roles[name].Permissions...)})
	}
	httpcodec.WriteJSON(w, http.StatusOK, answer)
	return nil
}

// forAdmins restricts a handler to admins.
func (srv *Server) forAdmins(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if err := srv.Node.Administers(r.Context()); err != nil {
			return err
		}
		return h(w, r)
	}
}

// forJoiners restricts a handler to admins and to callers that know the join token.
func (srv *Server) forJoiners(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		shown := r.Header.Get(peers.HeaderJoinToken)
		switch {
		case r.Context().Value(provenKey{}) != nil:
			return h(w, r)
		case shown != "" && srv.Config.JoinToken != "":
			if subtle.ConstantTimeCompare([]byte(shown), []byte(srv.Config.JoinToken)) != 1 {
				return peers.WrongToken()
			}
			return h(w, r)
		case srv.Config.JoinToken != "" && !srv.Node.Machine.State().Auth.On():
			return kv.Definite(kv.CodeUnauthenticated, "a join token is needed: use -join-token-file, or send the header %s", peers.HeaderJoinToken)
		}
		if err := srv.Node.Administers(r.Context()); err != nil && r.Header.Get("Authorization") == "" && kv.ErrorOf(err).Code == kv.CodeUnauthenticated {
			return kv.Definite(kv.CodeUnauthenticated, "authentication is on, so nodes need a join token: start all nodes of the cluster with -join-token-file")
		}
		return srv.forAdmins(h)(w, r)
	}
}

// challenge serves GET /v1/challenge, which a caller needs to prove that it knows the join token.
func (srv *Server) challenge(w http.ResponseWriter, _ *http.Request) error {
	httpcodec.WriteJSON(w, http.StatusOK, srv.challenges.Issue())
	return nil
}

type provenKey struct{}

// withProof checks a request's proof of the join token, if it has one, and records a success in the
// context. It runs before the handler, so that even a refused request uses up its challenge.
func (srv *Server) withProof(ctx context.Context, r *http.Request) (context.Context, error) {
	if r.Header.Get(peers.HeaderJoinProof) == "" || srv.Config.JoinToken == "" {
		return ctx, nil
	}
	if err := srv.challenges.Check(r, srv.Config.JoinToken); err != nil {
		return ctx, err
	}
	return context.WithValue(ctx, provenKey{}, true), nil
}

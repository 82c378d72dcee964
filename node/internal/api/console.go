//go:build !wasip1

package api

import (
	"net/http"

	"rift/node/auth"
	"rift/node/internal/console"
	"rift/node/internal/state"
)

// consoleRoutes returns the routes of the web console and of the reads that were added for it.
func (srv *Server) consoleRoutes() map[string]handler {
	all := &fanOut{srv: srv}
	return map[string]handler{
		"GET /{$}":          serveConsole,
		"GET /v1/auth/self": srv.self,
		"GET /v1/history":   srv.keyHistory,
		"GET /v1/cluster":   all.overview,
		"GET /v1/watches":   all.watches,
	}
}

func serveConsole(w http.ResponseWriter, r *http.Request) error {
	console.ForNode(w, r)
	return nil
}

type selfAnswer struct {
	Enabled     bool              `json:"enabled"`
	User        string            `json:"user"` // empty without a token or with authentication off
	Admin       bool              `json:"admin"`
	Permissions []auth.Permission `json:"permissions"` // of all the user's roles
}

// self serves GET /v1/auth/self: who the caller is and what they may do. It answers from the local
// state, so that the console works without a leader.
func (srv *Server) self(w http.ResponseWriter, r *http.Request) error {
	s := srv.node.Machine.State()
	answer := selfAnswer{Enabled: s.Auth.On(), Admin: !s.Auth.On(), Permissions: []auth.Permission{}}
	if answer.Enabled && r.Header.Get("Authorization") != "" {
		who, refused := s.Claimant(r.Context())
		if refused == nil {
			refused = s.Auth.Known(who)
		}
		if refused != nil {
			return state.RefusalError(refused)
		}
		answer.User, answer.Admin = who.User, s.Auth.AllowAdmin(who) == nil
		for _, role := range s.Auth.Users[who.User].Roles {
			answer.Permissions = append(answer.Permissions, s.Auth.Roles[role].Permissions...)
		}
	}
	writeJSON(w, http.StatusOK, answer)
	return nil
}

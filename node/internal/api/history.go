//go:build !wasip1

package api

import (
	"cmp"
	"net/http"

	"rift/node/internal/shard"
	"rift/node/internal/state"
)

// The number of events in an answer to GET /v1/history.
const (
	defaultHistory = 100
	maxHistory     = 1000
)

// keyHistory serves GET /v1/history?key=K: the known changes of a key, newest first.
func (srv *Server) keyHistory(w http.ResponseWriter, r *http.Request) error {
	key := r.URL.Query().Get("key")
	how, howErr := readingOf(r)
	revision, revisionErr := numberOf(r, "revision")
	limit, limitErr := numberOf(r, "limit")
	if err := cmp.Or(checkKey(key), howErr, revisionErr, limitErr); err != nil {
		return err
	}
	s, _, err := srv.node.Read(r.Context(), how)
	if err != nil {
		return err
	}
	from, to := state.One(key)
	if err := srv.node.Rules(s).MayRead(r.Context(), from, to); err != nil {
		return err
	}
	if refused := s.CheckOwned(from, to, shard.Span{}); refused != nil {
		return refused
	}
	if revision, err = s.Readable(revision); err != nil {
		return err
	}
	history := s.KeyHistory(key, revision, int(min(cmp.Or(limit, defaultHistory), maxHistory)))
	size := 0
	for i := range history.Events {
		size += len(history.Events[i].Value)
	}
	if err := srv.Load.Holding(r.Context())(2 * size); err != nil { // the values and their JSON
		return err
	}
	writeJSON(w, http.StatusOK, history)
	return nil
}

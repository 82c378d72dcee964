package api

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"time"

	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// The limits of a session's time to live.
const (
	minSession     = time.Second
	maxSession     = 24 * time.Hour
	defaultSession = time.Minute
)

// The headers of a write that is to be done once.
const (
	headerSession  = "Rift-Session"
	headerSequence = "Rift-Sequence"
)

// withAttempt reads the session and the sequence number of a write into its context.
func withAttempt(r *http.Request, previous bool) (context.Context, error) {
	session, sequence := r.Header.Get(headerSession), r.Header.Get(headerSequence)
	if session == "" && sequence == "" {
		return r.Context(), nil
	}
	id, err := parseID(headerSession, session)
	if err != nil {
		return nil, err
	}
	number, err := strconv.ParseUint(sequence, 10, 64)
	if err != nil || number == 0 {
		return nil, kv.Definite(kv.CodeBadRequest, "%s: %q is not a whole number from 1", headerSequence, sequence)
	}
	return (&command.Attempt{Session: id, Sequence: number, Previous: previous}).Within(r.Context()), nil
}

type sessionAnswer struct {
	Session string `json:"session"`
	TTL     string `json:"ttl"`
}

// createSession serves POST /v1/sessions.
func (srv *Server) createSession(w http.ResponseWriter, r *http.Request) error {
	ttl, err := spanOf(r, "ttl", minSession, maxSession)
	if err != nil {
		return err
	}
	id, ttl, err := srv.newSession(r.Context(), ttl)
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, sessionAnswer{id, ttl.String()})
	return nil
}

// sessionHandler serves a change of the session that the path names.
func (srv *Server) sessionHandler(change func(id uint64, ttl time.Duration) command.Command) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		id, idErr := parseID("session", r.PathValue("id"))
		ttl, ttlErr := spanOf(r, "ttl", minSession, maxSession)
		if err := cmp.Or(idErr, ttlErr); err != nil {
			return err
		}
		ttl = cmp.Or(ttl, defaultSession)
		if _, err := srv.commit(r.Context(), change(id, ttl)); err != nil {
			return err
		}
		writeJSON(w, http.StatusOK, sessionAnswer{command.FormatID(id), ttl.String()})
		return nil
	}
}

// newSession opens a session that lives for so long after each write; 0: for the default.
func (srv *Server) newSession(ctx context.Context, ttl time.Duration) (string, time.Duration, error) {
	ttl = cmp.Or(ttl, defaultSession)
	id := command.NewID()
	_, err := srv.commit(ctx, command.OpenSession(id, ttl))
	return command.FormatID(id), ttl, err
}

// endSession serves DELETE /v1/sessions/{id}. One that has ended already is no error.
func (srv *Server) endSession(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("id")
	if err := srv.dropSession(r.Context(), id); err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, sessionAnswer{id, "0s"})
	return nil
}

func (srv *Server) dropSession(ctx context.Context, given string) error {
	id, err := parseID("session", given)
	if err == nil {
		_, err = srv.commit(ctx, command.EndSession(id))
	}
	return err
}

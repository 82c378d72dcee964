package api

import (
	"context"
	"net/http"
	"time"
	"unicode/utf8"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// A leaseInfo is what a request has learned about a lease.
type leaseInfo struct {
	state.LeaseStatus
	id       string
	revision uint64 // of the cluster
	read     bool   // Left and Keys are known
}

// splitKeys returns the keys that are valid UTF-8, and the others.
func (l leaseInfo) splitKeys() (text []string, raw [][]byte) {
	for _, key := range l.Keys {
		if utf8.ValidString(key) {
			text = append(text, key)
		} else {
			raw = append(raw, []byte(key))
		}
	}
	return text, raw
}

type leaseAnswer struct {
	Lease    string   `json:"lease"`
	TTL      string   `json:"ttl,omitempty"`
	Left     string   `json:"left,omitempty"`
	Keys     []string `json:"keys,omitempty"`
	RawKeys  [][]byte `json:"keys_base64,omitempty"`
	Revision uint64   `json:"revision"`
}

func (l leaseInfo) answer() leaseAnswer {
	a := leaseAnswer{Lease: l.id, Revision: l.revision}
	if l.Ttl > 0 {
		a.TTL = l.Ttl.String()
	}
	if l.read {
		a.Left = l.Left.String()
		a.Keys, a.RawKeys = l.splitKeys()
	}
	return a
}

func writeLease(w http.ResponseWriter, l leaseInfo, err error) error {
	if err == nil {
		writeJSON(w, http.StatusOK, l.answer())
	}
	return err
}

// grantLease serves POST /v1/leases, and PUT /v1/leases/{id} for an id that the client chooses.
func (srv *Server) grantLease(w http.ResponseWriter, r *http.Request) error {
	ttl, err := spanOf(r, "ttl", minTTL, maxTTL)
	if err != nil {
		return err
	}
	if ttl == 0 {
		return kv.Definite(kv.CodeBadRequest, "ttl: a lease needs one, such as 10s")
	}
	l, err := srv.newLease(r.Context(), r.PathValue("id"), ttl)
	return writeLease(w, l, err)
}

// newLease grants a lease. If no id is given, it gets a random one.
func (srv *Server) newLease(ctx context.Context, given string, ttl time.Duration) (leaseInfo, error) {
	id, err := leaseOf(given, 0)
	if err != nil {
		return leaseInfo{}, err
	}
	return srv.commitLease(ctx, command.NewLease(id, ttl))
}

// leaseHandler serves requests that do one thing to an existing lease.
func (srv *Server) leaseHandler(change func(id uint64) command.Command) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		l, err := srv.alterLease(r.Context(), r.PathValue("id"), change)
		return writeLease(w, l, err)
	}
}

// alterLease does one thing to an existing lease.
func (srv *Server) alterLease(ctx context.Context, given string, change func(id uint64) command.Command) (leaseInfo, error) {
	id, err := parseID("lease", given)
	if err != nil {
		return leaseInfo{}, err
	}
	return srv.commitLease(ctx, change(id))
}

func (srv *Server) commitLease(ctx context.Context, c command.Command) (leaseInfo, error) {
	done, err := srv.commitOne(ctx, c)
	return leaseInfo{LeaseStatus: state.LeaseStatus{Ttl: done.TTL}, id: c.Key, revision: done.Cluster}, err
}

// showLease serves GET /v1/leases/{id}.
func (srv *Server) showLease(w http.ResponseWriter, r *http.Request) error {
	l, err := srv.leaseNow(r.Context(), r.PathValue("id"))
	return writeLease(w, l, err)
}

// leaseNow reads a lease, linearizably.
func (srv *Server) leaseNow(ctx context.Context, given string) (leaseInfo, error) {
	id, err := parseID("lease", given)
	if err != nil {
		return leaseInfo{}, err
	}
	s, err := srv.node.View(ctx)
	if err != nil {
		return leaseInfo{}, err
	}
	l, err := s.VisibleLease(ctx, id)
	return leaseInfo{l, given, s.Revision, true}, err
}

// listLeases serves GET /v1/leases.
func (srv *Server) listLeases(w http.ResponseWriter, r *http.Request) error {
	all, err := srv.allLeases(r.Context())
	if err != nil {
		return err
	}
	answers := make([]leaseAnswer, len(all))
	for i, l := range all {
		answers[i] = l.answer()
	}
	writeJSON(w, http.StatusOK, map[string]any{"leases": answers})
	return nil
}

// allLeases reads all leases, linearizably.
func (srv *Server) allLeases(ctx context.Context) (all []leaseInfo, err error) {
	s, err := srv.node.View(ctx)
	if err != nil {
		return nil, err
	}
	ids, err := s.LeaseIDs(ctx)
	for _, id := range ids {
		l, _ := s.Lease(id) // it exists in this state
		all = append(all, leaseInfo{l, command.FormatID(id), s.Revision, true})
	}
	return all, err
}

// leaseOf reads the lease that a key is to be bound to; 0 if there is none.
func leaseOf(given string, ttl time.Duration) (uint64, error) {
	if given == "" {
		return 0, nil
	}
	if ttl != 0 {
		return 0, kv.Definite(kv.CodeBadRequest, "ttl and lease: only one of them is allowed")
	}
	return parseID("lease", given)
}

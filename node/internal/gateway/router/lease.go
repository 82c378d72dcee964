package router

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"rift/node/internal/command"
	"rift/node/internal/gateway/upstream"
	"rift/node/internal/kv"
)

// Each group has a copy of every lease and session, so that any key can use them, and can move.

// A Lease is a lease as the HTTP interface describes it.
type Lease struct {
	ID       string   `json:"lease"`
	TTL      Duration `json:"ttl,omitempty"`
	Left     Duration `json:"left,omitempty"`
	Keys     []string `json:"keys,omitempty"`
	RawKeys  [][]byte `json:"keys_base64,omitempty"`
	Revision uint64   `json:"revision"`
}

// A Session is a session as the HTTP interface describes it.
type Session struct {
	ID  string   `json:"session"`
	TTL Duration `json:"ttl"`
}

// A Duration is a time.Duration as text. It is empty if there is none.
type Duration string

// Milliseconds returns the duration in milliseconds, or 0 if there is none.
func (d Duration) Milliseconds() uint64 {
	parsed, _ := time.ParseDuration(string(d))
	return uint64(parsed.Milliseconds())
}

// pathOf returns the path of a lease or session. The nodes check the ID, once it is not empty.
func pathOf(kind, id string) string { return "/v1/" + kind + "/" + url.PathEscape(cmp.Or(id, " ")) }

// create returns the request that creates a lease or session. The default ID is random.
func create(kind, id string, ttl Duration) *upstream.Request {
	if id == "" {
		id = command.FormatID(command.NewID())
	}
	return &upstream.Request{Method: http.MethodPut, Target: pathOf(kind, id) + "?ttl=" + url.QueryEscape(string(ttl))}
}

// Grant grants a lease. The default ID is random.
func (r *Router) Grant(ctx context.Context, id string, ttl Duration) (Lease, error) {
	return r.lease(ctx, create("leases", id, ttl), "")
}

// KeepAlive renews a lease. It fails if the lease has ended in any group.
func (r *Router) KeepAlive(ctx context.Context, id string) (Lease, error) {
	return r.lease(ctx, renewal(id), "")
}

func renewal(id string) *upstream.Request {
	return &upstream.Request{Method: http.MethodPost, Target: pathOf("leases", id) + "/keepalive"}
}

// Revoke ends a lease in all groups that still have it.
func (r *Router) Revoke(ctx context.Context, id string) (Lease, error) {
	if upstream.CallerOf(ctx).Authorization != "" {
		// A group checks only its own keys. A renewal needs the same permissions, and is harmless.
		if _, err := r.lease(ctx, renewal(id), kv.CodeLeaseNotFound); err != nil {
			return Lease{}, kv.Definite(kv.ErrorOf(err).Code, "%s", kv.ErrorOf(err).Message)
		}
	}
	return r.lease(ctx, &upstream.Request{Method: http.MethodDelete, Target: pathOf("leases", id)}, kv.CodeLeaseNotFound)
}

// Lease describes a lease.
func (r *Router) Lease(ctx context.Context, id string) (Lease, error) {
	return betweenHandovers(ctx, r, func() (Lease, error) { return r.lease(ctx, upstream.Get(pathOf("leases", id)), "") })
}

func (r *Router) lease(ctx context.Context, request *upstream.Request, ignore kv.Code) (Lease, error) {
	copies, err := Broadcast[Lease](ctx, r, request, ignore)
	if err != nil {
		return Lease{}, err
	}
	return mergeLease(copies), nil
}

// Leases describes all leases, in the order of their IDs.
func (r *Router) Leases(ctx context.Context) ([]Lease, error) {
	return betweenHandovers(ctx, r, func() ([]Lease, error) { return r.leases(ctx) })
}

func (r *Router) leases(ctx context.Context) ([]Lease, error) {
	answers, err := Broadcast[struct{ Leases []Lease }](ctx, r, upstream.Get("/v1/leases"), "")
	copies := map[string][]Lease{}
	for _, a := range answers {
		for _, l := range a.Leases {
			copies[l.ID] = append(copies[l.ID], l)
		}
	}
	all := []Lease{}
	for _, id := range slices.Sorted(maps.Keys(copies)) {
		all = append(all, mergeLease(copies[id]))
	}
	return all, err
}

// mergeLease returns a lease with the keys of all copies, and their least time and revision.
func mergeLease(copies []Lease) Lease {
	l := copies[0]
	for _, c := range copies[1:] {
		l.Keys, l.RawKeys = append(l.Keys, c.Keys...), append(l.RawKeys, c.RawKeys...)
		l.Revision = min(l.Revision, c.Revision)
		if c.Left.Milliseconds() < l.Left.Milliseconds() {
			l.Left = c.Left
		}
	}
	slices.Sort(l.Keys)
	slices.SortFunc(l.RawKeys, bytes.Compare)
	// Two groups have the keys of a shard that is moving.
	l.Keys, l.RawKeys = slices.Compact(l.Keys), slices.CompactFunc(l.RawKeys, bytes.Equal)
	return l
}

// OpenSession opens a session.
func (r *Router) OpenSession(ctx context.Context, ttl Duration) (Session, error) {
	// Nobody learns the ID of an attempt that is repeated, and that session expires.
	return betweenHandovers(ctx, r, func() (Session, error) { return r.session(ctx, create("sessions", "", ttl)) })
}

// RenewSession keeps a session alive. It fails if the session has ended in any group.
func (r *Router) RenewSession(ctx context.Context, id string, ttl Duration) (Session, error) {
	target := pathOf("sessions", id) + "/keepalive?ttl=" + url.QueryEscape(string(ttl))
	return r.session(ctx, &upstream.Request{Method: http.MethodPost, Target: target})
}

// EndSession ends a session.
func (r *Router) EndSession(ctx context.Context, id string) (Session, error) {
	return r.session(ctx, &upstream.Request{Method: http.MethodDelete, Target: pathOf("sessions", id)})
}

func (r *Router) session(ctx context.Context, request *upstream.Request) (Session, error) {
	copies, err := Broadcast[Session](ctx, r, request, "")
	if err != nil {
		return Session{}, err
	}
	return copies[0], nil
}

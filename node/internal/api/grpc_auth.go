//go:build !wasip1

package api

import (
	"cmp"
	"context"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/rpc"
)

// authorization is the metadata that has a token, in the form of HTTP's header of that name.
const authorization = "authorization"

// shown is the metadata of a request with a name; "" if there is none.
func shown(ctx context.Context, name string) string {
	if given := metadata.ValueFromIncomingContext(ctx, name); len(given) > 0 {
		return given[0]
	}
	return ""
}

// remoteOf is where a request comes from.
func remoteOf(ctx context.Context) net.Addr {
	from, _ := peer.FromContext(ctx) // there always is one
	return from.Addr
}

// originOfCall is originOf for gRPC.
func (srv *Server) originOfCall(ctx context.Context) origin {
	from, client := remoteOf(ctx), shown(ctx, headerClient)
	if _, certain := from.(nodeAddr); client == "" || !certain && srv.encrypted() {
		return origin{from: from.String()}
	}
	return origin{client, shown(ctx, rpc.LocalKey)}
}

// A begunStream is one whose requests are of whoever showed a token when it began.
type begunStream struct {
	grpc.ServerStream
	ctx context.Context
}

// Context is that of all requests of the stream.
func (s *begunStream) Context() context.Context { return s.ctx }

// authService is package rpc's Auth.
type authService struct {
	rpc.UnimplementedAuthServer
	srv *Server
}

// Login gives a token for a password.
func (s authService) Login(ctx context.Context, r *rpc.LoginRequest) (*rpc.LoginResponse, error) {
	lifetime := cmp.Or(milliseconds(r.LifetimeMs), defaultLifetime)
	token, err := s.srv.issueToken(s.srv.originOfCall(ctx).within(ctx), r.User, r.Password, lifetime)
	if err != nil {
		return nil, err
	}
	return &rpc.LoginResponse{Token: token, LifetimeMs: uint64(lifetime.Milliseconds())}, nil
}

// milliseconds is a duration as gRPC has it; of one that is beyond all limits, a longer one than
// any of them.
func milliseconds(given uint64) time.Duration {
	return time.Duration(min(given, uint64(2*maxTTL/time.Millisecond))) * time.Millisecond
}

func between(name string, given, least, most time.Duration) error {
	if given < least || given > most {
		return kv.Definite(kv.CodeBadRequest, "%s: %d is not between %d and %d", name, given.Milliseconds(), least.Milliseconds(), most.Milliseconds())
	}
	return nil
}

// leaseService is package rpc's Leases.
type leaseService struct {
	rpc.UnimplementedLeasesServer
	srv *Server
}

// Grant makes a lease.
func (s leaseService) Grant(ctx context.Context, r *rpc.GrantRequest) (*rpc.Lease, error) {
	ttl := milliseconds(r.TtlMs)
	if err := between("ttl_ms", ttl, minTTL, maxTTL); err != nil {
		return nil, err
	}
	return leaseReply(s.srv.newLease(ctx, r.Lease, ttl))
}

// KeepAlive has a lease last for its whole time from now on.
func (s leaseService) KeepAlive(ctx context.Context, r *rpc.LeaseRequest) (*rpc.Lease, error) {
	return leaseReply(s.srv.alterLease(ctx, r.Lease, command.KeepLease))
}

// Revoke ends a lease.
func (s leaseService) Revoke(ctx context.Context, r *rpc.LeaseRequest) (*rpc.Lease, error) {
	return leaseReply(s.srv.alterLease(ctx, r.Lease, command.RevokeLease))
}

// Get tells of a lease.
func (s leaseService) Get(ctx context.Context, r *rpc.LeaseRequest) (*rpc.Lease, error) {
	return leaseReply(s.srv.leaseNow(ctx, r.Lease))
}

func leaseReply(l leaseInfo, err error) (*rpc.Lease, error) { return l.message(), err }

func (l leaseInfo) message() *rpc.Lease {
	m := &rpc.Lease{Lease: l.id, TtlMs: uint64(l.Ttl.Milliseconds()), LeftMs: uint64(l.Left.Milliseconds()), Revision: l.revision}
	m.Keys, m.RawKeys = l.splitKeys()
	return m
}

// sessionService is package rpc's Sessions.
type sessionService struct {
	rpc.UnimplementedSessionsServer
	srv *Server
}

// Open opens a session.
func (s sessionService) Open(ctx context.Context, r *rpc.OpenSessionRequest) (*rpc.Session, error) {
	ttl := milliseconds(r.TtlMs)
	if ttl != 0 {
		if err := between("ttl_ms", ttl, minSession, maxSession); err != nil {
			return nil, err
		}
	}
	id, ttl, err := s.srv.newSession(ctx, ttl)
	if err != nil {
		return nil, err
	}
	return &rpc.Session{Session: id, TtlMs: uint64(ttl.Milliseconds())}, nil
}

// End ends a session.
func (s sessionService) End(ctx context.Context, r *rpc.EndSessionRequest) (*rpc.Session, error) {
	return &rpc.Session{Session: r.Session}, s.srv.dropSession(ctx, r.Session)
}

// onceAs reads which write of a session a request is into its context.
func onceAs(ctx context.Context, o *rpc.Once) (context.Context, error) {
	if o == nil {
		return ctx, nil
	}
	id, err := parseID("once.session", o.Session)
	if err != nil {
		return nil, err
	}
	if o.Sequence == 0 {
		return nil, kv.Definite(kv.CodeBadRequest, "once.sequence: 0 is not a whole number from 1")
	}
	return (&command.Attempt{Session: id, Sequence: o.Sequence}).Within(ctx), nil
}

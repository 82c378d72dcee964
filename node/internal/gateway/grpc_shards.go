//go:build !wasip1

package gateway

import (
	"context"
	"fmt"
	"maps"

	"rift/node/internal/gateway/router"
	"rift/node/internal/kv"
	"rift/node/rpc"
)

// addBroadcastMethods replaces the methods that go to all groups of shards.
func (p *grpcProxy) addBroadcastMethods() {
	onLease := func(f func(*router.Router, context.Context, string) (router.Lease, error)) method {
		return unary(p, func(ctx context.Context, r *rpc.LeaseRequest) (*rpc.Lease, error) {
			l, err := f(p.router, ctx, r.Lease)
			return leaseMessage(l), err
		})
	}
	maps.Copy(p.methods, map[string]method{
		rpc.Leases_Grant_FullMethodName:     unary(p, p.grantCall),
		rpc.Leases_Get_FullMethodName:       onLease((*router.Router).Lease),
		rpc.Leases_KeepAlive_FullMethodName: onLease((*router.Router).KeepAlive),
		rpc.Leases_Revoke_FullMethodName:    p.flushingCall(onLease((*router.Router).Revoke)),
		rpc.Bulk_ListLeases_FullMethodName:  unary(p, p.listLeasesCall),
		rpc.Sessions_Open_FullMethodName:    unary(p, p.openSessionCall),
		rpc.Sessions_End_FullMethodName:     unary(p, p.endSessionCall),
		rpc.KV_Compact_FullMethodName:       p.flushingCall(unary(p, p.compactCall)),
	})
}

func (p *grpcProxy) grantCall(ctx context.Context, r *rpc.GrantRequest) (*rpc.Lease, error) {
	l, err := p.router.Grant(ctx, r.Lease, durationOf(r.TtlMs))
	return leaseMessage(l), err
}

func (p *grpcProxy) listLeasesCall(ctx context.Context, _ *rpc.ListLeasesRequest) (*rpc.ListLeasesResponse, error) {
	all, err := p.router.Leases(ctx)
	reply := new(rpc.ListLeasesResponse)
	for _, l := range all {
		reply.Leases = append(reply.Leases, leaseMessage(l))
	}
	return reply, err
}

func (p *grpcProxy) openSessionCall(ctx context.Context, r *rpc.OpenSessionRequest) (*rpc.Session, error) {
	s, err := p.router.OpenSession(ctx, durationOf(r.TtlMs))
	return &rpc.Session{Session: s.ID, TtlMs: s.TTL.Milliseconds()}, err
}

func (p *grpcProxy) endSessionCall(ctx context.Context, r *rpc.EndSessionRequest) (*rpc.Session, error) {
	s, err := p.router.EndSession(ctx, r.Session)
	return &rpc.Session{Session: s.ID}, err
}

func (p *grpcProxy) compactCall(ctx context.Context, r *rpc.CompactRequest) (*rpc.CompactResponse, error) {
	done, err := p.compactShards(ctx, r.Revision)
	if kv.HasCode(err, kv.CodeCompacted) { // which is no error over gRPC
		return &rpc.CompactResponse{Compacted: kv.ErrorOf(err).Revision}, nil
	}
	return &rpc.CompactResponse{Compacted: done.Compacted}, err
}

func leaseMessage(l router.Lease) *rpc.Lease {
	return &rpc.Lease{Lease: l.ID, TtlMs: l.TTL.Milliseconds(), LeftMs: l.Left.Milliseconds(), Keys: l.Keys, RawKeys: l.RawKeys, Revision: l.Revision}
}

func durationOf(ms uint64) router.Duration {
	if ms == 0 {
		return ""
	}
	return router.Duration(fmt.Sprint(ms, "ms"))
}

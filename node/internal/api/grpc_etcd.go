//go:build !wasip1

package api

import (
	"context"
	"io"
	"time"

	"rift/node/internal/backup"
	"rift/node/internal/command"
	"rift/node/internal/etcdapi"
	"rift/node/internal/state"
	"rift/node/rpc"
)

// etcdBackend implements etcdapi.Backend.
type etcdBackend struct{ *grpcServer }

func (b etcdBackend) Commit(ctx context.Context, c command.Command) (state.Result, error) {
	return b.srv.commitOne(ctx, c)
}

func (b etcdBackend) OnLeader(ctx context.Context, c etcdapi.Call) (any, error) {
	return b.onLeader(ctx, c)
}

// KeepLease uses the node's own method, since etcd's is a stream.
func (b etcdBackend) KeepLease(ctx context.Context, id uint64) (time.Duration, uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, defaultTimeout)
	defer cancel()
	method, r := rpc.Leases_KeepAlive_FullMethodName, &rpc.LeaseRequest{Lease: command.FormatID(id)}
	answer, err := b.onLeader(ctx, call{
		Method: method, Request: r, Reply: changing[method],
		Handler: func(ctx context.Context, _ any) (any, error) { return leaseService{srv: b.srv}.KeepAlive(ctx, r) },
	})
	lease, _ := answer.(*rpc.Lease)
	return time.Duration(lease.GetTtlMs()) * time.Millisecond, lease.GetRevision(), err
}

func (b etcdBackend) Login(ctx context.Context, user, password string) (string, error) {
	return b.srv.issueToken(b.srv.originOfCall(ctx).within(ctx), user, password, defaultLifetime)
}

func (b etcdBackend) Backup(ctx context.Context, w io.Writer, s *state.State) error {
	about, err := b.srv.beginBackup(ctx, s)
	if err != nil {
		return err
	}
	return backup.Write(w, about, s)
}

func (b etcdBackend) AuditMember(ctx context.Context, action, id string, err error) error {
	return b.srv.auditMember(ctx, action, id, err)
}

func (b etcdBackend) AuditRefusal(ctx context.Context, action, key string, err error) {
	b.srv.auditRefusal(ctx, action, key, err)
}

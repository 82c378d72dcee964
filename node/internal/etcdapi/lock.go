package etcdapi

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

// lockService implements etcd's Lock service.
type lockService struct {
	v3lockpb.UnimplementedLockServer
	*Server
}

// Lock waits for a lock, and returns the key that exists while the caller holds it.
func (s lockService) Lock(ctx context.Context, r *v3lockpb.LockRequest) (*v3lockpb.LockResponse, error) {
	own, err := s.contend(ctx, r.Name, nil, r.Lease)
	return &v3lockpb.LockResponse{Header: own.GetHeader(), Key: own.GetLeader().GetKey()}, err
}

// Unlock releases a lock.
func (s lockService) Unlock(ctx context.Context, r *v3lockpb.UnlockRequest) (*v3lockpb.UnlockResponse, error) {
	done, err := s.keys().DeleteRange(ctx, &pb.DeleteRangeRequest{Key: r.Key})
	return &v3lockpb.UnlockResponse{Header: done.GetHeader()}, err
}

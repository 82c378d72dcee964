package etcd

import (
	"context"
	"errors"
	"math"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"rift/harness/history"
	"rift/harness/internal/ops"
	"rift/internal/history/keyspace"
)

const leaseNotFound = "etcdserver: requested lease not found"

// lease is the request and response of the lease calls.
type lease struct {
	ID  int64 `json:"ID,string,omitempty"`
	TTL int64 `json:"TTL,string,omitempty"` // in seconds
}

// grant returns a new lease that lasts at least ttl. No workload sees a lease without keys, so an
// error is a certain failure.
func (c *client) grant(ctx context.Context, ttl time.Duration) (id int64, err error) {
	var got lease
	err = c.call(ctx, "lease/grant", lease{TTL: int64(math.Ceil(ttl.Seconds()))}, &got)
	if err == nil && got.ID == 0 {
		err = errors.New("the response has no lease")
	}
	return got.ID, ops.ChangedNothing(err)
}

// revoke revokes a lease. If it succeeds, the lease has no keys, and never will.
func (c *client) revoke(ctx context.Context, id int64) error {
	if err := c.call(ctx, "lease/revoke", lease{ID: id}, nil); !refusedWith(err, leaseNotFound) {
		return err
	}
	return nil
}

// putTTL writes a value with a lease of its own.
func (c *client) putTTL(ctx context.Context, op history.Op) error {
	value, ttl, err := ops.TTL(op)
	if err != nil {
		return err
	}
	id, err := c.grant(ctx, time.Duration(ttl))
	if err != nil {
		return err
	}
	return withoutLease(c.call(ctx, "kv/put", putRequest{Key: []byte(op.Key), Value: value, Lease: id}, nil))
}

// withoutLease marks the error as definite if it says that the request's lease does not exist.
func withoutLease(err error) error {
	if refusedWith(err, leaseNotFound) {
		return ops.ChangedNothing(err)
	}
	return err
}

// grantNumbered grants a lease whose ID the workload has chosen.
func (c *client) grantNumbered(ctx context.Context, op history.Op) error {
	g, err := ops.Argument[keyspace.Grant](op)
	if err != nil {
		return err
	}
	return c.call(ctx, "lease/grant", lease{ID: g.Lease, TTL: int64(math.Ceil(time.Duration(g.TTL).Seconds()))}, nil)
}

// revokeNumbered revokes such a lease. It fails if the lease does not exist.
func (c *client) revokeNumbered(ctx context.Context, op history.Op) error {
	id, err := ops.Argument[int64](op)
	if err != nil {
		return err
	}
	return withoutLease(c.call(ctx, "lease/revoke", lease{ID: id}, nil))
}

// renew renews a lease once, on a stream of its own.
func (c *client) renew(ctx context.Context, op history.Op) error {
	id, err := ops.Argument[int64](op)
	if err != nil {
		return err
	}
	var got *pb.LeaseKeepAliveResponse
	err = c.overGRPC(ctx, func(ctx context.Context, conn *grpc.ClientConn) error {
		stream, err := pb.NewLeaseClient(conn).LeaseKeepAlive(ctx)
		if err != nil {
			return ops.ChangedNothing(plain(err))
		}
		_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) // Recv returns the cause of any error
		if got, err = stream.Recv(); err != nil {
			return &refusal{Message: plain(err).Error()}
		}
		return nil
	})
	if err == nil && got.TTL <= 0 {
		return ops.ChangedNothing(errors.New(leaseNotFound))
	}
	return err
}

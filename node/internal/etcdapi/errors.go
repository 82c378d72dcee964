package etcdapi

import (
	"context"
	"errors"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"rift/node/internal/kv"
)

// etcdErrors maps the node's codes to etcd's errors.
var etcdErrors = map[kv.Code]error{
	kv.CodeUnauthenticated:  rpctypes.ErrGRPCInvalidAuthToken,
	kv.CodeTokenExpired:     rpctypes.ErrGRPCInvalidAuthToken,
	kv.CodePermissionDenied: rpctypes.ErrGRPCPermissionDenied,
	kv.CodeUnknownUser:      rpctypes.ErrGRPCUserNotFound,
	kv.CodeUnknownRole:      rpctypes.ErrGRPCRoleNotFound,
	kv.CodeOperationRefused: rpctypes.ErrGRPCInvalidAuthMgmt,
	kv.CodeKeyNotFound:      rpctypes.ErrGRPCKeyNotFound,
	kv.CodeLeaseNotFound:    rpctypes.ErrGRPCLeaseNotFound,
	kv.CodeLeaseExists:      rpctypes.ErrGRPCLeaseExist,
	kv.CodeMemberNotFound:   rpctypes.ErrGRPCMemberNotFound,
	kv.CodeNoQuorum:         rpctypes.ErrGRPCUnhealthy,
	kv.CodeUnreachable:      rpctypes.ErrGRPCLearnerNotReady,
	kv.CodeNotCaughtUp:      rpctypes.ErrGRPCLearnerNotReady,
	kv.CodeUpgradeNeeded:    rpctypes.ErrGRPCNotCapable,
	kv.CodeFutureRevision:   rpctypes.ErrGRPCFutureRev,
	kv.CodeCompacted:        rpctypes.ErrGRPCCompacted,
	kv.CodeTooLarge:         rpctypes.ErrGRPCRequestTooLarge,
	kv.CodeOverloaded:       rpctypes.ErrGRPCRequestTooManyRequests,
	kv.CodeNoSpace:          rpctypes.ErrGRPCNoSpace,
	kv.CodeNotLeader:        rpctypes.ErrGRPCNoLeader,
	kv.CodeNoLeader:         rpctypes.ErrGRPCNoLeader,
	kv.CodeLeadershipLost:   rpctypes.ErrGRPCTimeoutDueToLeaderFail,
	kv.CodeShuttingDown:     rpctypes.ErrGRPCStopped,
	kv.CodeTimeout:          rpctypes.ErrGRPCTimeout,
	kv.CodeStorage:          rpctypes.ErrGRPCTimeout,
}

// Status returns the gRPC error that etcd would give in place of one of the node's.
func Status(ctx context.Context, e *kv.Error) error {
	switch {
	case e.Code == kv.CodeBadRequest:
		if known, ok := errors.AsType[rpctypes.EtcdError](rpctypes.Error(errors.New(e.Message))); ok {
			return status.Error(known.Code(), e.Message)
		}
		return status.Error(codes.InvalidArgument, e.Message)
	case e.Code == kv.CodeUnauthenticated && Token(ctx) == "":
		return rpctypes.ErrGRPCUserEmpty
	case etcdErrors[e.Code] != nil:
		return etcdErrors[e.Code]
	}
	return status.Error(codes.Unknown, e.Message)
}

// refuse wraps an error of etcd for which the node has no code, so that it can pass from the leader
// to a follower like any other. Status unwraps it.
func refuse(err error) error { return kv.Definite(kv.CodeBadRequest, "%s", rpctypes.ErrorDesc(err)) }

var errShuttingDown = kv.Definite(kv.CodeShuttingDown, "the node is shutting down")

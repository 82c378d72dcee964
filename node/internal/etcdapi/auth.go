package etcdapi

import (
	"cmp"
	"context"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// authService implements etcd's Auth service.
type authService struct {
	pb.UnimplementedAuthServer
	*Server
}

// Authenticate returns a token for a password.
func (s authService) Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	token, err := s.Backend.Login(ctx, r.Name, r.Password)
	switch {
	case kv.HasCode(err, kv.CodeUnauthenticated):
		return nil, refuse(rpctypes.ErrGRPCAuthFailed)
	case kv.HasCode(err, kv.CodeOperationRefused):
		return nil, refuse(rpctypes.ErrGRPCAuthNotEnabled)
	}
	return &pb.AuthenticateResponse{Header: s.localHeader(), Token: token}, err
}

// AuthStatus reports whether authentication is on.
func (s authService) AuthStatus(ctx context.Context, _ *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error) {
	p, err := s.policy(ctx, func(*auth.Policy, *auth.Claims) *auth.Refusal { return nil })
	if err != nil {
		return nil, err
	}
	return &pb.AuthStatusResponse{Header: s.localHeader(), Enabled: p.Enabled, AuthRevision: p.Revision + 1}, nil
}

// AuthEnable switches authentication on.
func (s authService) AuthEnable(ctx context.Context, r *pb.AuthEnableRequest) (*pb.AuthEnableResponse, error) {
	return change[pb.AuthEnableResponse](ctx, s, r, func(p *auth.Policy) (*auth.Change, error) {
		root, exists := p.Users[auth.Root]
		switch {
		case p.Enabled:
			return nil, nil
		case !exists:
			return nil, refuse(rpctypes.ErrGRPCRootUserNotExist)
		case !slices.Contains(root.Roles, auth.Root):
			return nil, refuse(rpctypes.ErrGRPCRootRoleNotExist)
		}
		return &auth.Change{Action: auth.Enable, Secret: auth.NewSecret()}, nil
	})
}

// AuthDisable switches authentication off.
func (s authService) AuthDisable(ctx context.Context, r *pb.AuthDisableRequest) (*pb.AuthDisableResponse, error) {
	return change[pb.AuthDisableResponse](ctx, s, r, func(*auth.Policy) (*auth.Change, error) {
		return &auth.Change{Action: auth.Disable}, nil
	})
}

// policy returns the current users and roles, unless allow refuses the caller.
func (s authService) policy(ctx context.Context, allow func(*auth.Policy, *auth.Claims) *auth.Refusal) (*auth.Policy, error) {
	now, err := s.Node.View(ctx)
	if err != nil {
		return nil, err
	}
	return cmp.Or(now.Auth, &auth.Policy{}), now.Allowed(ctx, allow)
}

// A plan returns the change that a request makes to a policy, or nil if there is nothing to do.
type plan func(*auth.Policy) (*auth.Change, error)

// change has the leader apply a plan. It returns a response that has only its header.
func change[T any, R interface {
	response[T]
	proto.Message
}](ctx context.Context, s authService, r proto.Message, f plan) (R, error) {
	method, _ := grpc.Method(ctx)
	return onLeader(ctx, s.Server, request{method, r}, func() (R, error) {
		out := R(new(T))
		m := out.ProtoReflect()
		proto.Merge(m.Mutable(m.Descriptor().Fields().ByName("header")).Message().Interface(), s.localHeader())
		return out, s.apply(ctx, f)
	})
}

// apply commits what a plan makes of the current policy. If another change comes first, it starts
// again.
func (s authService) apply(ctx context.Context, f plan) error {
	for {
		p, err := s.policy(ctx, (*auth.Policy).AllowAdmin)
		if err != nil {
			return err
		}
		c, err := f(p)
		if c == nil || err != nil {
			return err
		}
		if err := c.Check(); err != nil {
			return refuse(err)
		}
		c.IfRevision = &p.Revision
		if _, err := s.Backend.Commit(ctx, command.ChangeAuth(c)); !kv.HasCode(err, kv.CodeCompareFailed) {
			return err
		}
	}
}

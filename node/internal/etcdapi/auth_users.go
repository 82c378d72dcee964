package etcdapi

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"rift/node/auth"
)

// UserAdd adds a user. One without a password gets a random one, and so cannot log in.
func (s authService) UserAdd(ctx context.Context, r *pb.AuthUserAddRequest) (*pb.AuthUserAddResponse, error) {
	return change[pb.AuthUserAddResponse](ctx, s, r, func(p *auth.Policy) (*auth.Change, error) {
		switch _, exists := p.Users[r.Name]; {
		case r.Name == "":
			return nil, refuse(rpctypes.ErrGRPCUserEmpty)
		case exists:
			return nil, refuse(rpctypes.ErrGRPCUserAlreadyExist)
		case r.Options.GetNoPassword():
			return s.setPassword(r.Name, rand.Text())
		}
		return s.setPassword(r.Name, r.Password)
	})
}

// UserChangePassword sets a user's password.
func (s authService) UserChangePassword(ctx context.Context, r *pb.AuthUserChangePasswordRequest) (*pb.AuthUserChangePasswordResponse, error) {
	return change[pb.AuthUserChangePasswordResponse](ctx, s, r, func(p *auth.Policy) (*auth.Change, error) {
		if _, exists := p.Users[r.Name]; !exists {
			return nil, refuse(rpctypes.ErrGRPCUserNotFound)
		}
		return s.setPassword(r.Name, r.Password)
	})
}

func (s authService) setPassword(user, password string) (*auth.Change, error) {
	hash, err := auth.HashPassword(password, s.Config.PasswordCost)
	if err != nil {
		return nil, refuse(err)
	}
	return &auth.Change{Action: auth.PutUser, User: user, Hash: hash}, nil
}

// UserDelete deletes a user.
func (s authService) UserDelete(ctx context.Context, r *pb.AuthUserDeleteRequest) (*pb.AuthUserDeleteResponse, error) {
	return change[pb.AuthUserDeleteResponse](ctx, s, r, func(*auth.Policy) (*auth.Change, error) {
		return &auth.Change{Action: auth.DeleteUser, User: r.Name}, nil
	})
}

// UserGrantRole gives a user a role.
func (s authService) UserGrantRole(ctx context.Context, r *pb.AuthUserGrantRoleRequest) (*pb.AuthUserGrantRoleResponse, error) {
	return change[pb.AuthUserGrantRoleResponse](ctx, s, r, func(*auth.Policy) (*auth.Change, error) {
		return &auth.Change{Action: auth.Grant, User: r.User, Role: r.Role}, nil
	})
}

// UserRevokeRole takes a role from a user.
func (s authService) UserRevokeRole(ctx context.Context, r *pb.AuthUserRevokeRoleRequest) (*pb.AuthUserRevokeRoleResponse, error) {
	return change[pb.AuthUserRevokeRoleResponse](ctx, s, r, func(p *auth.Policy) (*auth.Change, error) {
		if u, exists := p.Users[r.Name]; exists && !slices.Contains(u.Roles, r.Role) {
			return nil, refuse(rpctypes.ErrGRPCRoleNotGranted)
		}
		return &auth.Change{Action: auth.Revoke, User: r.Name, Role: r.Role}, nil
	})
}

// UserGet returns the roles of a user. Users may ask for their own.
func (s authService) UserGet(ctx context.Context, r *pb.AuthUserGetRequest) (*pb.AuthUserGetResponse, error) {
	p, err := s.policy(ctx, func(p *auth.Policy, who *auth.Claims) *auth.Refusal {
		if who != nil && who.User == r.Name {
			return p.Known(who)
		}
		return p.AllowAdmin(who)
	})
	if err != nil {
		return nil, err
	}
	u, exists := p.Users[r.Name]
	if !exists {
		return nil, refuse(rpctypes.ErrGRPCUserNotFound)
	}
	return &pb.AuthUserGetResponse{Header: s.localHeader(), Roles: u.Roles}, nil
}

// UserList lists the users.
func (s authService) UserList(ctx context.Context, _ *pb.AuthUserListRequest) (*pb.AuthUserListResponse, error) {
	p, err := s.policy(ctx, (*auth.Policy).AllowAdmin)
	if err != nil {
		return nil, err
	}
	return &pb.AuthUserListResponse{Header: s.localHeader(), Users: slices.Sorted(maps.Keys(p.Users))}, nil
}

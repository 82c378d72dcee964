package etcdapi

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/protobuf/proto"

	"rift/node/auth"
)

// RoleAdd adds a role. The role root is built in.
func (s authService) RoleAdd(ctx context.Context, r *pb.AuthRoleAddRequest) (*pb.AuthRoleAddResponse, error) {
	return change[pb.AuthRoleAddResponse](ctx, s, r, func(p *auth.Policy) (*auth.Change, error) {
		switch _, exists := p.Roles[r.Name]; {
		case r.Name == "":
			return nil, refuse(rpctypes.ErrGRPCRoleEmpty)
		case exists:
			return nil, refuse(rpctypes.ErrGRPCRoleAlreadyExist)
		case r.Name == auth.Root:
			return nil, nil
		}
		return &auth.Change{Action: auth.PutRole, Role: r.Name}, nil
	})
}

// RoleDelete deletes a role, and takes it from its users.
func (s authService) RoleDelete(ctx context.Context, r *pb.AuthRoleDeleteRequest) (*pb.AuthRoleDeleteResponse, error) {
	return change[pb.AuthRoleDeleteResponse](ctx, s, r, func(*auth.Policy) (*auth.Change, error) {
		if r.Role == auth.Root {
			return nil, refuse(rpctypes.ErrGRPCInvalidAuthMgmt)
		}
		return &auth.Change{Action: auth.DeleteRole, Role: r.Role}, nil
	})
}

// RoleGrantPermission gives a role a permission, in place of one for the same keys.
func (s authService) RoleGrantPermission(ctx context.Context, r *pb.AuthRoleGrantPermissionRequest) (*pb.AuthRoleGrantPermissionResponse, error) {
	return change[pb.AuthRoleGrantPermissionResponse](ctx, s, r, func(p *auth.Policy) (*auth.Change, error) {
		granted, err := permissionOf(r.Perm)
		if err != nil || r.Name == auth.Root {
			return nil, err
		}
		rest, err := permissionsExcept(p, r.Name, granted)
		return &auth.Change{Action: auth.PutRole, Role: r.Name, Permissions: append(rest, granted)}, err
	})
}

// RoleRevokePermission takes the permission for some keys from a role.
func (s authService) RoleRevokePermission(ctx context.Context, r *pb.AuthRoleRevokePermissionRequest) (*pb.AuthRoleRevokePermissionResponse, error) {
	return change[pb.AuthRoleRevokePermissionResponse](ctx, s, r, func(p *auth.Policy) (*auth.Change, error) {
		revoked, err := permissionOf(&authpb.Permission{Key: r.Key, RangeEnd: r.RangeEnd})
		if err != nil {
			return nil, refuse(rpctypes.ErrGRPCPermissionNotGranted)
		}
		rest, err := permissionsExcept(p, r.Role, revoked)
		if err == nil && len(rest) == len(p.Roles[r.Role].Permissions) {
			err = refuse(rpctypes.ErrGRPCPermissionNotGranted)
		}
		return &auth.Change{Action: auth.PutRole, Role: r.Role, Permissions: rest}, err
	})
}

// permissionsExcept returns the permissions of a role, less those for the same keys as except.
func permissionsExcept(p *auth.Policy, name string, except auth.Permission) ([]auth.Permission, error) {
	role, exists := p.Roles[name]
	if !exists {
		return nil, refuse(rpctypes.ErrGRPCRoleNotFound)
	}
	return slices.DeleteFunc(slices.Clone(role.Permissions), func(other auth.Permission) bool {
		other.Access = except.Access
		return proto.Equal(etcdPermission(other), etcdPermission(except))
	}), nil
}

// RoleGet returns the permissions of a role. Users may ask for those of their own roles.
func (s authService) RoleGet(ctx context.Context, r *pb.AuthRoleGetRequest) (*pb.AuthRoleGetResponse, error) {
	p, err := s.policy(ctx, func(p *auth.Policy, who *auth.Claims) *auth.Refusal {
		if who != nil && slices.Contains(p.Users[who.User].Roles, r.Role) {
			return p.Known(who)
		}
		return p.AllowAdmin(who)
	})
	if err != nil {
		return nil, err
	}
	role, exists := p.Roles[r.Role]
	out := &pb.AuthRoleGetResponse{Header: s.localHeader()}
	if r.Role == auth.Root {
		out.Perm = []*authpb.Permission{{PermType: authpb.Permission_READWRITE, RangeEnd: []byte(toTheEnd)}}
	} else if !exists {
		return nil, refuse(rpctypes.ErrGRPCRoleNotFound)
	}
	for _, permission := range role.Permissions {
		out.Perm = append(out.Perm, etcdPermission(permission))
	}
	slices.SortStableFunc(out.Perm, func(a, b *authpb.Permission) int { return bytes.Compare(a.Key, b.Key) })
	return out, nil
}

// RoleList lists the roles.
func (s authService) RoleList(ctx context.Context, _ *pb.AuthRoleListRequest) (*pb.AuthRoleListResponse, error) {
	p, err := s.policy(ctx, (*auth.Policy).AllowAdmin)
	if err != nil {
		return nil, err
	}
	names := slices.AppendSeq([]string{auth.Root}, maps.Keys(p.Roles))
	slices.Sort(names)
	return &pb.AuthRoleListResponse{Header: s.localHeader(), Roles: names}, nil
}

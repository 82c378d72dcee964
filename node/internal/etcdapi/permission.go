package etcdapi

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"rift/node/auth"
)

// accesses lists the node's kinds of access by etcd's.
var accesses = []auth.Access{
	authpb.Permission_READ:      auth.Read,
	authpb.Permission_WRITE:     auth.Write,
	authpb.Permission_READWRITE: auth.ReadWrite,
}

// permissionOf translates one of etcd's permissions. The node stores their keys as text.
func permissionOf(p *authpb.Permission) (auth.Permission, error) {
	if p == nil {
		return auth.Permission{}, refuse(rpctypes.ErrGRPCPermissionNotGiven)
	}
	var out auth.Permission
	key, end := string(p.Key), string(p.RangeEnd)
	switch {
	case key == "" || !utf8.ValidString(key) || p.PermType < 0 || int(p.PermType) >= len(accesses):
		return out, refuse(rpctypes.ErrGRPCInvalidAuthMgmt)
	case end == "":
		out.Key = &key
	case key == "\x00" && end == toTheEnd:
		out.Prefix = new("")
	case end == auth.PrefixEnd(key):
		out.Prefix = &key
	case end == toTheEnd || key < end && utf8.ValidString(end):
		out.From, out.To = &key, &end
	default:
		return out, refuse(rpctypes.ErrGRPCInvalidAuthMgmt)
	}
	out.Access = accesses[p.PermType]
	return out, nil
}

// etcdPermission is the inverse of permissionOf.
func etcdPermission(p auth.Permission) *authpb.Permission {
	var key, end string
	switch {
	case p.Key != nil:
		key = *p.Key
	case p.Prefix != nil:
		key, end = *p.Prefix, cmp.Or(auth.PrefixEnd(*p.Prefix), toTheEnd)
	default:
		key, end = *p.From, *p.To
	}
	return &authpb.Permission{
		PermType: authpb.Permission_Type(slices.Index(accesses, p.Access)),
		Key:      []byte(cmp.Or(key, "\x00")), RangeEnd: []byte(end),
	}
}

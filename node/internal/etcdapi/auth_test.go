package etcdapi_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	read      = clientv3.PermissionType(clientv3.PermRead)
	write     = clientv3.PermissionType(clientv3.PermWrite)
	readWrite = clientv3.PermissionType(clientv3.PermReadWrite)
)

// secured returns clients of a cluster with authentication. Ann may read r, write w, and do both
// from x on.
func secured(ctx context.Context, t *testing.T) (nobody, root, ann *clientv3.Client) {
	_, c := pair(t)
	fails(c.AuthEnable(ctx))(t, rpctypes.ErrRootUserNotExist)
	for _, name := range []string{"root", "ann"} {
		must(c.UserAdd(ctx, name, "secret"))(t)
		must(c.RoleAdd(ctx, name))(t)
		must(c.UserGrantRole(ctx, name, name))(t)
	}
	must(c.RoleGrantPermission(ctx, "ann", "r", "s", read))(t)
	must(c.RoleGrantPermission(ctx, "ann", "w", "", write))(t)
	must(c.RoleGrantPermission(ctx, "ann", "x", "\x00", readWrite))(t)
	must(c.AuthEnable(ctx))(t)
	as := func(user string) *clientv3.Client {
		return connect(t, clientv3.Config{Endpoints: c.Endpoints(), Username: user, Password: "secret"})
	}
	return c, as("root"), as("ann")
}

func TestRights(t *testing.T) {
	ctx := parallel(t)
	nobody, root, ann := secured(ctx, t)
	fails(nobody.Get(ctx, "r"))(t, rpctypes.ErrUserEmpty)
	fails(nobody.Put(ctx, "w", ""))(t, rpctypes.ErrUserEmpty)
	fails(nobody.Authenticate(ctx, "ann", "wrong"))(t, rpctypes.ErrAuthFailed)
	must(root.Put(ctx, "r", "", clientv3.WithLease(must(root.Grant(ctx, 600))(t).ID)))(t)
	must(ann.Put(ctx, "w", ""))(t)
	must(ann.Delete(ctx, "x", clientv3.WithFromKey()))(t)
	lease := clientv3.LeaseID(must(ann.Get(ctx, "r"))(t).Kvs[0].Lease)

	denied := rpctypes.ErrPermissionDenied
	fails(ann.Get(ctx, "r", clientv3.WithFromKey()))(t, denied)
	fails(ann.Delete(ctx, "w", clientv3.WithPrefix()))(t, denied)
	fails(ann.Put(ctx, "w", "", clientv3.WithPrevKV()))(t, denied)
	fails(ann.Txn(ctx).If(clientv3.Compare(clientv3.Version("r"), ">", 0).WithRange("x")).Commit())(t, denied)
	fails(ann.Txn(ctx).Then(clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut("r", "")}, nil)).Commit())(t, denied)
	fails(ann.Revoke(ctx, lease))(t, denied)
	fails(ann.KeepAliveOnce(ctx, lease))(t, denied)
	fails(ann.Put(ctx, "w", "", clientv3.WithLease(lease)))(t, denied)
	fails(ann.Leases(ctx))(t, denied)
	empty := must(root.Grant(ctx, 600))(t).ID
	fails(ann.Revoke(ctx, empty))(t, denied)
	fails(ann.Put(ctx, "w", "", clientv3.WithLease(empty)))(t, denied)
	must(root.Put(ctx, "w", "", clientv3.WithLease(empty)))(t)
	attach := clientv3.OpPut("x", "", clientv3.WithLease(empty)) // a private key could block the owner
	fails(ann.Do(ctx, attach))(t, denied)
	fails(ann.Txn(ctx).Then(attach).Commit())(t, denied)
	own := must(ann.Grant(ctx, 600))(t).ID
	must(ann.Put(ctx, "y", "", clientv3.WithLease(own)))(t)
	must(ann.Put(ctx, "z", "", clientv3.WithLease(own)))(t)
	must(ann.Revoke(ctx, empty))(t) // she may write all of its keys
	fails(ann.UserGrantRole(ctx, "ann", "root"))(t, denied)
	fails(ann.UserGet(ctx, "root"))(t, denied)
	fails(ann.MemberRemove(ctx, 1))(t, denied)
	fails(ann.SnapshotWithVersion(ctx))(t, denied)
	fails(ann.HashKV(ctx, ann.Endpoints()[0], 0))(t, denied)
	fails(ann.Defragment(ctx, ann.Endpoints()[0]))(t, denied)
	prints(t, "true", (<-ann.Watch(ctx, "w")).Canceled)
}

func TestAWatchOutlivesItsTokenButNotItsRight(t *testing.T) {
	ctx := parallel(t)
	_, root, ann := secured(ctx, t)
	w := ann.Watch(ctx, "r")
	must(root.UserChangePassword(ctx, "ann", "secret"))(t) // revokes the token
	must(root.Put(ctx, "r", ""))(t)
	prints(t, "[PUT r 2]", events(<-w))
	must(root.RoleRevokePermission(ctx, "ann", "r", "s"))(t)
	must(root.Put(ctx, "r", ""))(t)
	prints(t, "[] <nil>", events(<-w), ctx.Err())
}

func TestUsersAndRoles(t *testing.T) {
	ctx := parallel(t)
	nobody, root, ann := secured(ctx, t)
	fails(root.UserAdd(ctx, "ann", "other"))(t, rpctypes.ErrUserAlreadyExist)
	fails(root.RoleAdd(ctx, "ann"))(t, rpctypes.ErrRoleAlreadyExist)
	fails(root.UserRevokeRole(ctx, "ann", "root"))(t, rpctypes.ErrRoleNotGranted)
	fails(root.RoleRevokePermission(ctx, "ann", "r", ""))(t, rpctypes.ErrPermissionNotGranted)
	fails(root.UserDelete(ctx, "root"))(t, rpctypes.ErrInvalidAuthMgmt)
	var granting sync.WaitGroup
	for i := range 10 { // none may undo another
		granting.Go(func() { root.RoleGrantPermission(ctx, "ann", fmt.Sprint(i), "", read) })
	}
	granting.Wait()
	prints(t, "13 [ann]", len(must(ann.RoleGet(ctx, "ann"))(t).Perm), must(ann.UserGet(ctx, "ann"))(t).Roles)
	must(root.RoleDelete(ctx, "ann"))(t)
	must(root.UserDelete(ctx, "ann"))(t)
	must(root.AuthDisable(ctx))(t)
	prints(t, "false [root] [root]", must(nobody.AuthStatus(ctx))(t).Enabled, must(nobody.UserList(ctx))(t).Users, must(nobody.RoleList(ctx))(t).Roles)
}

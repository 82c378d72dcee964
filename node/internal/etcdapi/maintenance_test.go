package etcdapi_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"rift/node"
	"rift/node/internal/nodetest"
)

func TestMembers(t *testing.T) {
	ctx := parallel(t)
	leader, c := pair(t)
	all := must(c.MemberList(ctx))(t).Members
	prints(t, "n1 n2 true [http://"+c.Endpoints()[0]+"]", all[0].Name, all[1].Name, all[1].IsLearner, all[1].ClientURLs)
	fails(c.MemberAdd(ctx, []string{"http://127.0.0.1:1"}))(t, rpctypes.ErrNotCapable)
	fails(c.MemberPromote(ctx, all[0].ID))(t, rpctypes.ErrMemberNotLearner)
	fails(c.MemberRemove(ctx, 1))(t, rpctypes.ErrMemberNotFound)
	fails(leader.MoveLeader(ctx, all[1].ID))(t, rpctypes.ErrBadLeaderTransferee)
	must(c.MemberPromote(ctx, all[1].ID))(t)
	fails(c.MoveLeader(ctx, all[1].ID))(t, rpctypes.ErrNotLeader)
	must(leader.MoveLeader(ctx, all[1].ID))(t)
	prints(t, fmt.Sprint(all[1].ID), must(c.Status(ctx, c.Endpoints()[0]))(t).Leader)
	prints(t, "1", len(must(c.MemberRemove(ctx, all[0].ID))(t).Members))
}

func TestHashesAndSnapshots(t *testing.T) {
	ctx := parallel(t)
	leader, c := pair(t)
	must(c.Put(ctx, "k", "1"))(t)
	must(c.Put(ctx, "k", "2"))(t)
	hashAt := func(c *clientv3.Client, revision int64) uint32 {
		return must(c.HashKV(ctx, c.Endpoints()[0], revision))(t).Hash
	}
	prints(t, "true false", hashAt(c, 0) == hashAt(leader, 3), hashAt(c, 2) == hashAt(c, 3))
	must(c.Defragment(ctx, c.Endpoints()[0]))(t)
	file := must(io.ReadAll(must(c.SnapshotWithVersion(ctx))(t).Snapshot))(t)
	content, sum := file[:len(file)-sha256.Size], file[len(file)-sha256.Size:]
	prints(t, "0 true", len(content)%512, sha256.Sum256(content) == [sha256.Size]byte(sum))
}

func TestTheQuotaRaisesAnAlarm(t *testing.T) {
	ctx := parallel(t)
	_, c := start(t, "n1", func(c *node.Config) { steady(c); c.QuotaBytes = 1 << 20 })
	must(c.Put(ctx, "k", strings.Repeat("v", 1<<20)))(t)
	nodetest.Await(t, "an alarm", func() bool { return len(must(c.AlarmList(ctx))(t).Alarms) == 1 })
	fails(c.Put(ctx, "k", ""))(t, rpctypes.ErrNoSpace)
	fails(c.AlarmDisarm(ctx, &clientv3.AlarmMember{}))(t, rpctypes.ErrNotCapable)
	must(c.Compact(ctx, must(c.Delete(ctx, "k"))(t).Header.Revision))(t)
	must(c.AlarmDisarm(ctx, &clientv3.AlarmMember{}))(t)
	must(c.Put(ctx, "k", ""))(t)
}

package cluster

import (
	"bytes"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
	"rift/node/internal/state"
)

// peer answers handshakes as the node n2, with the log format that format holds.
func peer(t *testing.T, format *atomic.Int64) MemberRequest {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if readLine(conn, new(hello)) == nil {
				writeLine(conn, welcome{ID: "n2", Fresh: true, Format: int(format.Load())})
			}
			conn.Close()
		}
	}()
	return MemberRequest{ID: "n2", Raft: l.Addr().String()}
}

func TestNewCommandsWaitForEveryMember(t *testing.T) {
	n, ctx := alone(t), t.Context()
	var format atomic.Int64 // the first release names none
	n2 := peer(t, &format)
	nodetest.Await(t, "an old node joins", func() bool { return n.Join(ctx, n2) == nil })

	chosen := command.NewLease(7, time.Hour)
	if _, err := n.Commit(ctx, chosen); kv.ErrorOf(err).Code != kv.CodeUpgradeNeeded || n.Machine.State().Expires() {
		t.Fatalf("a new command with an old member: %v", err)
	}
	if _, err := n.Commit(ctx, command.NewLease(0, time.Hour)); err != nil || n.CurrentStatus().LogFormat != 1 {
		t.Fatalf("an old command: %v, format %d", err, n.CurrentStatus().LogFormat)
	}

	format.Store(command.Format2)
	nodetest.Await(t, "a new command after the upgrade", func() bool { _, err := n.Commit(ctx, chosen); return err == nil })
	format.Store(0)
	nodetest.Await(t, "an old node is refused", func() bool { return kv.ErrorOf(n.Join(ctx, n2)).Code == kv.CodeClusterMismatch })
}

func TestLeasesGetOwnersAfterTheUpgrade(t *testing.T) {
	n := alone(t)
	var format atomic.Int64
	format.Store(command.Format3)
	n2 := peer(t, &format)
	nodetest.Await(t, "an old node joins", func() bool { return n.Join(t.Context(), n2) == nil })
	for _, change := range []auth.Change{
		{Action: auth.PutUser, User: "root", Hash: []byte("x"), Roles: []string{auth.Root}},
		{Action: auth.PutUser, User: "ann", Hash: []byte("x")},
		{Action: auth.Enable, Secret: auth.NewSecret()},
	} {
		if done, err := n.Commit(t.Context(), command.ChangeAuth(&change)); err != nil || done[0].Refusal() != nil {
			t.Fatalf("%+v: %+v, %v", change, done, err)
		}
	}
	as := func(user string, c command.Command) error {
		_, err := n.Commit(state.WithToken(t.Context(), n.Machine.State().Auth.Token(user, time.Hour)), c)
		return err
	}
	if err := as("root", command.GrantLease(1, time.Hour)); err != nil || n.CurrentStatus().LogFormat != command.Format1 {
		t.Fatalf("a grant with an old member: %v, format %d", err, n.CurrentStatus().LogFormat)
	}

	format.Store(command.Format4)
	nodetest.Await(t, "a lease with an owner", func() bool {
		return as("root", command.GrantLease(2, time.Hour)) == nil && n.CurrentStatus().LogFormat == command.Format4
	})
	if err := as("ann", command.KeepLease(1)); err != nil {
		t.Errorf("the lease from before the upgrade: %v", err)
	}
	if err := as("ann", command.KeepLease(2)); !kv.HasCode(err, kv.Code(auth.PermissionDenied)) {
		t.Errorf("the lease of another user: %v", err)
	}

	var snapshot bytes.Buffer
	if err := n.Machine.State().WriteSnapshot(&snapshot); err != nil || bytes.HasPrefix(snapshot.Bytes(), []byte("riftsnap4")) {
		t.Fatalf("older programs would read the snapshot: %.9q, %v", &snapshot, err)
	}
	s, err := state.ReadSnapshot(&snapshot, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Permit(state.WithToken(t.Context(), s.Auth.Token("ann", time.Hour)), []command.Command{command.KeepLease(2)}); err == nil {
		t.Error("the snapshot lacks the owner")
	}
}

package cluster

import (
	"net"
	"sync/atomic"
	"testing"
	"time"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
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

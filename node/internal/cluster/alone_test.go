package cluster

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/load"
	"rift/node/internal/nodetest"
	"rift/node/internal/state"
)

// alone starts a node that is alone in its cluster, and waits until it leads.
func alone(t *testing.T) *Node {
	t.Helper()
	config, host := nodetest.Config("n1"), nodetest.Host()
	listener, err := host.Listen(config.RaftAddr)
	if err != nil {
		t.Fatal(err)
	}
	config.RaftAddr = listener.Addr().String()
	n, err := New(&config, host, listener, load.NewLoad(config.MaxRequests), nodetest.Logger(t))
	if err != nil {
		t.Fatal(err)
	}
	n.Run(nil)
	t.Cleanup(func() { _ = n.Stop(func() error { return nil }) })
	nodetest.Found(t, n.Init)
	nodetest.Await(t, "it leads", n.Leading)
	return n
}

// What a server said before it came to join, perhaps before it lost its data, does not show that it
// has caught up.
func TestOnlyNewAnswersShowThatANodeHasCaughtUp(t *testing.T) {
	n := alone(t)
	far := func() contact {
		return contact{order: n.transport.contacts.order(), term: n.raft.CurrentTerm(), lastLog: n.raft.LastIndex()}
	}
	n.transport.contacts.note("n2", far())
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := n.awaitCaughtUp(ctx, "n2"); !errors.Is(err, context.Canceled) {
		t.Errorf("an old answer counts: %v", err)
	}
	done := make(chan error, 1)
	go func() { done <- n.awaitCaughtUp(t.Context(), "n2") }()
	nodetest.Await(t, "the new answer counts", func() bool {
		n.transport.contacts.note("n2", far())
		return len(done) > 0
	})
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// A leader whose term's gate is closed answers no reads: it may miss what earlier leaders
// acknowledged.
func TestAClosedGateHoldsReadsBack(t *testing.T) {
	n := alone(t)
	n.gate.open(0)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := n.View(ctx); err == nil || !kv.ErrorOf(err).Definite {
		t.Errorf("%v", err)
	}
	n.gate.open(n.raft.CurrentTerm())
	if _, err := n.View(t.Context()); err != nil {
		t.Error(err)
	}
}

// A restarted node may lead before it has applied the entry that enables authentication. It must
// not treat the caller of a write as anonymous then, or everybody as an administrator.
func TestALeaderThatIsCatchingUpDoesNotAssumeThatAuthenticationIsOff(t *testing.T) {
	n := alone(t)
	for _, term := range []uint64{0, n.raft.CurrentTerm()} {
		n.gate.open(term)
		limit := time.Minute
		if term == 0 {
			limit = 50 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(state.WithToken(t.Context(), "token"), limit)
		defer cancel()
		_, write := n.authored(ctx, []command.Command{{Op: command.OpPut, Key: "a"}})
		if admin := n.Administers(ctx); (write != nil) != (term == 0) || (admin != nil) != (term == 0) {
			t.Errorf("with the gate of term %d open: the write gets %v, and the administrator %v", term, write, admin)
		}
	}
}

// A leader's state machine may lag behind a follower's, which has perhaps served the newest value
// already. The read index must cover that value, and must not name an entry that no state machine
// ever sees.
func TestTheReadIndexIsThatOfTheLogAndNotOfTheStateMachine(t *testing.T) {
	n := alone(t)
	put := func(value string) *state.State {
		if _, err := n.Commit(t.Context(), command.Command{Op: command.OpPut, Key: "x", Value: value}); err != nil {
			t.Fatal(err)
		}
		return n.Machine.State()
	}
	lagging, newest := put("old"), put("new")
	if err := n.raft.Barrier(time.Second).Error(); err != nil {
		t.Fatal(err)
	}
	for _, s := range []*state.State{newest, lagging} {
		var snapshot bytes.Buffer
		if err := s.WriteSnapshot(&snapshot); err != nil {
			t.Fatal(err)
		}
		if err := n.Machine.Restore(io.NopCloser(&snapshot)); err != nil { // as the library may
			t.Fatal(err)
		}
		if got, err := n.committed(); err != nil || got != newest.Index {
			t.Errorf("with entry %d applied, the read index is %d (%v), want %d", s.Index, got, err, newest.Index)
		}
	}
}

// A leader that removes a member and adds it again sends it one last snapshot for the removed one,
// which may come when the node has long applied what followed.
func TestALateSnapshotTakesNobodyBack(t *testing.T) {
	n := alone(t)
	put := func(value string) {
		if _, err := n.Commit(t.Context(), command.Command{Op: command.OpPut, Key: "x", Value: value}); err != nil {
			t.Fatal(err)
		}
	}
	put("old")
	if err := n.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	put("new")
	before := n.Machine.State().Index
	taken, err := n.storage.Snapshots.List()
	if err != nil {
		t.Fatal(err)
	}
	meta, data, err := n.storage.Snapshots.Open(taken[0].ID)
	if err != nil {
		t.Fatal(err)
	}
	defer data.Close()
	late := &raft.InstallSnapshotRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("n2"), Addr: []byte("n2:7000")}, SnapshotVersion: meta.Version,
		Term: n.raft.CurrentTerm(), LastLogIndex: meta.Index, LastLogTerm: meta.Term,
		Configuration: raft.EncodeConfiguration(meta.Configuration), ConfigurationIndex: meta.ConfigurationIndex, Size: meta.Size,
	}
	var answer raft.InstallSnapshotResponse
	if err := n.transport.InstallSnapshot("n1", n.transport.LocalAddr(), late, &answer, data); err != nil || !answer.Success {
		t.Errorf("the sender is told %+v, error %v; it must be able to go on", answer, err)
	}
	if after := n.Machine.State().Index; after < before {
		t.Errorf("a snapshot up to entry %d took the node from entry %d back to %d", meta.Index, before, after)
	}
}

package cluster

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/hashicorp/raft"

	"rift/node/internal/nodetest"
)

// A follower is a node to which the test sends the requests of leaders.
type follower struct {
	*Node
	t *testing.T
}

var fromLeader = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("n2")}

// install sends a snapshot. It names a second voter, so the node cannot elect itself afterwards.
func (f follower) install(term, index uint64) {
	f.t.Helper()
	var content bytes.Buffer
	if err := f.Machine.State().WriteSnapshot(&content); err != nil {
		f.t.Fatal(err)
	}
	servers := []raft.Server{{ID: "n1", Address: f.transport.LocalAddr()}, {ID: "n2", Address: nodetest.Wire(f.t).LocalAddr()}}
	request := &raft.InstallSnapshotRequest{
		RPCHeader: fromLeader, SnapshotVersion: raft.SnapshotVersionMax, Term: term, LastLogIndex: index, LastLogTerm: term,
		Configuration: raft.EncodeConfiguration(raft.Configuration{Servers: servers}), ConfigurationIndex: index, Size: int64(content.Len()),
	}
	var response raft.InstallSnapshotResponse
	f.send(func() error {
		return f.transport.InstallSnapshot("n1", f.transport.LocalAddr(), request, &response, bytes.NewReader(content.Bytes()))
	})
	if !response.Success {
		f.t.Fatalf("the snapshot up to %d was rejected", index)
	}
}

// accepts sends the entries after prev up to last, and reports whether the node accepts them.
func (f follower) accepts(term, prev, last, commit uint64) bool {
	f.t.Helper()
	request := &raft.AppendEntriesRequest{RPCHeader: fromLeader, Term: term, PrevLogEntry: prev, PrevLogTerm: term, LeaderCommitIndex: commit}
	for i := prev + 1; i <= last; i++ {
		request.Entries = append(request.Entries, &raft.Log{Index: i, Term: term, Type: raft.LogNoop})
	}
	var response raft.AppendEntriesResponse
	f.send(func() error {
		return f.transport.Transport.AppendEntries("n1", f.transport.LocalAddr(), request, &response)
	})
	return response.Success
}

// send repeats a request after a timeout, as a leader does.
func (f follower) send(request func() error) {
	f.t.Helper()
	nodetest.Await(f.t, "the node responds", func() bool { return request() == nil })
}

// The node has uncommitted entries of term 10, which end before, at or after a snapshot of term 11.
func TestAFollowerContinuesAfterASnapshotThatContradictsItsLog(t *testing.T) {
	const snapshot = 110
	for _, last := range []uint64{snapshot - 3, snapshot, snapshot + 1, snapshot + 9} {
		for _, prev := range []uint64{snapshot - 2, snapshot} {
			t.Run(fmt.Sprintf("log up to %d, entries after %d", last, prev), func(t *testing.T) {
				t.Parallel()
				f := follower{alone(t), t}
				f.install(10, 100)
				if !f.accepts(10, 100, last, 100) {
					t.Fatal("the first leader's entries were rejected")
				}
				f.install(11, snapshot)
				if f.accepts(10, prev, snapshot+5, snapshot+5) {
					t.Error("entries of the deposed leader were accepted")
				}
				if f.accepts(11, snapshot+1, snapshot+5, snapshot+5) {
					t.Error("entries after a missing one were accepted")
				}
				if !f.accepts(11, prev, prev, snapshot+5) || f.raft.AppliedIndex() != snapshot {
					t.Errorf("a request without entries was rejected, or has committed up to %d", f.raft.AppliedIndex())
				}
				if !f.accepts(11, prev, snapshot+5, snapshot+5) || f.raft.AppliedIndex() != snapshot+5 {
					t.Errorf("the next entries were rejected, or were applied only up to %d", f.raft.AppliedIndex())
				}
				for i := range last + 1 {
					var entry raft.Log
					if f.logs.GetLog(i, &entry) == nil && entry.Term == 10 {
						t.Errorf("the log still has entry %d of the deposed leader", i)
					}
				}
			})
		}
	}
}

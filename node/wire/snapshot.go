package wire

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// errOutdated ends raft's reading of a snapshot that would take this node back.
var errOutdated = errors.New("this node has already applied more than the snapshot contains")

// SkipSnapshots makes the transport skip snapshots that this node is already past, and report them
// as installed. Raft would install each one that arrives, and so revert the node to an older state
// until the next commit. A late snapshot arrives when a member is removed and added again: the
// leader finally sends the one meant for the removed member.
//
// The transport also skips entries that this node has applied, if its log can no longer confirm
// them. Raft would reject those and all later ones, and the leader would send the same snapshot
// without end (hashicorp/raft issue 697).
//
// Applied returns the index of the last applied entry. Has reports whether the log still has an
// entry.
func (t *Transport) SkipSnapshots(applied func() uint64, has func(index, term uint64) bool) {
	t.skip.Store(&skipper{applied: applied, has: has})
}

type skipper struct {
	applied func() uint64
	has     func(index, term uint64) bool
}

// skipApplied makes a request continue after the last applied entry, if a snapshot has replaced the
// entry that it follows. Applied entries are committed, so they need no comparison: every leader
// whose term raft accepts has the same ones.
func (s *skipper) skipApplied(r *raft.AppendEntriesRequest) {
	applied := s.applied()
	if r.PrevLogEntry == 0 || r.PrevLogEntry > applied || s.has(r.PrevLogEntry, r.PrevLogTerm) {
		return
	}
	r.Entries = r.Entries[min(applied-r.PrevLogEntry, uint64(len(r.Entries))):]
	r.PrevLogEntry, r.PrevLogTerm = 0, 0
	// The log may continue with entries of a deposed leader, which must not be committed.
	r.LeaderCommitIndex = min(r.LeaderCommitIndex, applied+uint64(len(r.Entries)))
}

// A snapshotReader feeds a snapshot to Raft. It checks whether the snapshot is outdated at the
// first read, after which nothing else is applied. After an error, Raft reads and discards the
// rest.
type snapshotReader struct {
	io.Reader
	request *raft.InstallSnapshotRequest
	skip    *skipper // nil: nothing is skipped
	begun   bool
}

func (r *snapshotReader) Read(b []byte) (int, error) {
	if !r.begun {
		r.begun = true
		if r.skip != nil && r.skip.applied() > r.request.LastLogIndex {
			return 0, errOutdated
		}
	}
	return r.Reader.Read(b)
}

// answer turns Raft's result into the response for the sender.
func (r *snapshotReader) answer(a raft.RPCResponse) raft.RPCResponse {
	if said, ok := a.Response.(*raft.InstallSnapshotResponse); ok && errors.Is(a.Error, errOutdated) {
		return raft.RPCResponse{Response: &raft.InstallSnapshotResponse{Term: said.Term, Success: true}}
	}
	return a
}

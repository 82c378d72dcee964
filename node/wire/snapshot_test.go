package wire

import (
	"bytes"
	"io"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
)

// TestOutdatedSnapshotsAreSkipped sends snapshots to a transport whose consumer installs what it
// can read, as raft does.
func TestOutdatedSnapshotsAreSkipped(t *testing.T) {
	near, far := open(t, "127.0.0.1:0", patience), open(t, "127.0.0.1:0", patience)
	const logged = 20 // the only entry that the log has
	var applied atomic.Uint64
	far.SkipSnapshots(applied.Load, func(index, _ uint64) bool { return index == logged })
	answer(t, far, func(request raft.RPC) {
		m := request.Command.(*raft.InstallSnapshotRequest)
		_, err := io.Copy(io.Discard, request.Reader)
		if err == nil {
			applied.Store(m.LastLogIndex)
		}
		_, _ = io.Copy(io.Discard, request.Reader)
		request.Respond(&raft.InstallSnapshotResponse{Term: m.Term, Success: err == nil}, err)
	})
	content := make([]byte, 3*bufferSize)
	for _, c := range []struct {
		what                  string
		applied, index, after uint64
	}{
		{"newer than what is applied", 5, 10, 10},
		{"installed before, and nothing applied since", 10, 10, 10},
		{"installed before, and more applied since", 12, 10, 12},
		{"older than one that was installed", 12, 8, 12},
		{"its last entry is in the log", 25, logged, 25},
		{"its last entry is not in the log", 25, 15, 25},
	} {
		applied.Store(c.applied)
		var said raft.InstallSnapshotResponse
		request := &raft.InstallSnapshotRequest{Term: 3, LastLogIndex: c.index, Size: int64(len(content))}
		if err := near.InstallSnapshot("", far.LocalAddr(), request, &said, bytes.NewReader(content)); err != nil || !said.Success || said.Term != 3 {
			t.Errorf("%s: %+v, error %v", c.what, said, err)
		}
		if got := applied.Load(); got != c.after {
			t.Errorf("%s: applied up to %d, want %d", c.what, got, c.after)
		}
	}
}

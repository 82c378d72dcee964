package storage

import (
	"io"
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"
)

// countedSnapshots counts how often snapshots are opened.
type countedSnapshots struct {
	raft.SnapshotStore
	opened int
}

func (s *countedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.opened++
	return s.SnapshotStore.Open(id)
}

func TestAStartChecksItsSnapshotOnce(t *testing.T) {
	s := InMemory()
	counted := &countedSnapshots{SnapshotStore: s.Snapshots}
	s.Snapshots = counted
	if _, err := counted.Create(1, 1, 1, raft.Configuration{}, 1, nil); err != nil {
		t.Fatal(err)
	}
	s, err := s.Checked(slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	// The second round is for a follower. The snapshot may have been damaged since the start.
	for _, want := range []int{1, 3} {
		all, err := s.Snapshots.List()
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := s.Snapshots.Open(all[0].ID); err != nil || counted.opened != want {
			t.Errorf("opened %d times, want %d: %v", counted.opened, want, err)
		}
	}
}

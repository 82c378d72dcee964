package cluster

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// replacingSnapshots removes the entries that another node's snapshot replaces. Raft would keep the
// last of them. They may be from a deposed leader, and if this node led later, it would replicate
// them as if they were committed.
type replacingSnapshots struct {
	raft.SnapshotStore
	log raft.LogStore
}

// Open opens a snapshot, and removes the entries that it replaces. Raft calls it before it restores
// one, when the state machine has finished with those entries, and again after a crash.
func (s replacingSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, content, err := s.SnapshotStore.Open(id)
	if err != nil {
		return nil, nil, err
	}
	if err := s.removeReplaced(meta); err != nil {
		content.Close() // it was only read
		return nil, nil, fmt.Errorf("remove the entries that snapshot %s replaces: %w", id, err)
	}
	return meta, content, nil
}

// removeReplaced removes all entries up to a snapshot's last one, unless the log has that entry.
// Any later ones stay until the leader overwrites them, since raft remembers where the log ends.
func (s replacingSnapshots) removeReplaced(meta *raft.SnapshotMeta) error {
	first, err := s.log.FirstIndex()
	if err != nil || first == 0 || first > meta.Index {
		return err
	}
	var entry raft.Log
	if err := s.log.GetLog(meta.Index, &entry); err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	if entry.Term == meta.Term {
		return nil
	}
	return s.log.DeleteRange(first, meta.Index)
}

// Package storage is what a node keeps on its disk: the log, the term and the vote, the snapshots,
// and the long values while it runs. Open reads a data directory, Checked finds damage before the
// node takes part, and a FailStop ends the node at the first access that fails.
package storage

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/hashicorp/raft"
)

// Options say what storage to open, and how.
type Options struct {
	Dir string
	// LogStoreWAL, LogStoreBolt, or "": the one whose files are there, and the first if there are
	// none
	LogStore string
	// Unsynced, which only bugs ask for, has writes durable after the next Sync. Otherwise they are
	// when the call returns.
	Unsynced bool
	// has the keys that encrypt what is written, see package seal; "": nothing is encrypted
	KeyFile  string
	ReadOnly bool // what is there is only looked at, and must be there
	Logger   *slog.Logger
}

// The stores for raft's log, term and vote.
const (
	LogStoreWAL  = "wal"
	LogStoreBolt = "boltdb"
)

// A Storage is what a node keeps: raft's log, its term and vote, and its snapshots.
type Storage struct {
	Logs      raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	Sync      func() error // nil where the storage was not opened unsynced
	// returns a log entry without its data, from memory; nil if the store cannot
	Header func(index uint64) (raft.Log, bool)
	// the folder for what is on the disk only while the node runs; "": all of that is in memory
	Values string
	// the log and the records have checksums of their own, and all were read when the storage was
	// opened
	Sound bool
	// blocks of a write that the last power failure had interrupted: they were removed
	Torn  int
	Close func() error
}

// InMemory keeps everything in memory, and forgets it when the process ends.
func InMemory() *Storage {
	store := raft.NewInmemStore()
	return &Storage{Logs: store, Stable: store, Snapshots: raft.NewInmemSnapshotStore(), Close: func() error { return nil }}
}

// Summed is the storage with checksums on the log and the records, if it has none of its own.
func (s *Storage) Summed() *Storage {
	with := *s
	if !s.Sound {
		with.Logs, with.Stable = checkedLogs{s.Logs}, checkedStable{s.Stable}
	}
	return &with
}

// Checked returns the storage with checksums on all that it stores, after it has read everything
// once. Damaged snapshots are left out of its list.
func (s *Storage) Checked(logger *slog.Logger) (*Storage, error) {
	with := s.Summed()
	sound := &soundSnapshots{SnapshotStore: s.Snapshots, logger: logger}
	if err := with.check(sound); err != nil {
		return nil, err
	}
	with.Snapshots = sound
	with.Close = func() error {
		sound.release()
		return s.Close()
	}
	return with, nil
}

// check reads the whole log, unless that has been done, and the newest snapshot, so that damage is
// found while it can still be reported.
func (s *Storage) check(snapshots *soundSnapshots) error {
	first, err := s.Logs.FirstIndex()
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	last, err := s.Logs.LastIndex()
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	for i := first; !s.Sound && i != 0 && i <= last; i++ {
		var l raft.Log
		if err := s.Logs.GetLog(i, &l); errors.Is(err, raft.ErrLogNotFound) {
			continue // an installed snapshot leaves a gap
		} else if err != nil {
			return fmt.Errorf("read log entry %d: %w", i, err)
		}
	}
	return snapshots.check(first)
}

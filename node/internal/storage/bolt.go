//go:build !wasip1

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"rift/internal/base/atomicfile"
)

// openBolt opens the data directory: raft.db holds the log, the term and the vote; snapshots/ the
// snapshots. The free list is not written to disk (it is rebuilt when the file is opened), which
// halves what a small write costs.
func openBolt(o Options) (*Storage, error) {
	path := filepath.Join(o.Dir, boltFile)
	if !o.ReadOnly {
		if err := atomicfile.MkdirAll(o.Dir, 0o700); err != nil {
			return nil, fmt.Errorf("create the data directory: %w", err)
		}
		if err := createBolt(path); err != nil {
			return nil, fmt.Errorf("create %s: %w", path, err)
		}
	}
	options := *bbolt.DefaultOptions
	options.Timeout = 300 * time.Millisecond // for the lock on the file
	if err := walkBolt(path, options); err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	options.NoFreelistSync = true
	options.FreelistType = bbolt.FreelistMapType
	options.NoGrowSync = o.Unsynced
	options.ReadOnly = o.ReadOnly
	// This commits a transaction, with which all is durable that a killed process left.
	store, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &options, NoSync: o.Unsynced})
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	snapshots, err := OpenSnapshots(o)
	if err != nil {
		return nil, errors.Join(err, store.Close())
	}
	guarded := &boltStore{BoltStore: store}
	logs, err := raft.NewLogCache(boltCache, guarded)
	if err != nil {
		return nil, errors.Join(err, store.Close())
	}
	s := &Storage{Logs: logs, Stable: guarded, Snapshots: snapshots, Close: store.Close}
	if o.Unsynced {
		s.Sync = store.Sync
	}
	return s.sealed(o)
}

// A boltStore refuses every write after one has failed. If the sync of a commit fails, bbolt still
// sees that commit in its mapping. The next one would overwrite pages that are in use on the disk.
type boltStore struct {
	*raftboltdb.BoltStore
	mu  sync.Mutex
	err error // of the first write that failed
}

func (s *boltStore) write(commit func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = commit()
	}
	return s.err
}

// StoreLog stores one entry.
func (s *boltStore) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs stores consecutive entries.
func (s *boltStore) StoreLogs(logs []*raft.Log) error {
	return s.write(func() error { return s.BoltStore.StoreLogs(logs) })
}

// DeleteRange removes the entries from min to max, both included.
func (s *boltStore) DeleteRange(min, max uint64) error {
	return s.write(func() error { return s.BoltStore.DeleteRange(min, max) })
}

// Set writes a record.
func (s *boltStore) Set(key, value []byte) error {
	return s.write(func() error { return s.BoltStore.Set(key, value) })
}

// SetUint64 writes a number.
func (s *boltStore) SetUint64(key []byte, value uint64) error {
	return s.write(func() error { return s.BoltStore.SetUint64(key, value) })
}

// createBolt creates an empty database, unless the file exists. It does so under another name,
// since bbolt never opens a file again if a power failure has torn its first write.
func createBolt(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	temporary := path + ".tmp"
	if err := os.RemoveAll(temporary); err != nil {
		return err
	}
	db, err := bbolt.Open(temporary, 0o600, nil) // this syncs it
	if err != nil {
		return err
	}
	if err := db.Close(); err != nil {
		return err
	}
	return os.Rename(temporary, path)
}

// boltCache is how many of the newest log entries are kept in memory for followers. The log of
// package wal does that by itself.
const boltCache = 2048

// walkBolt reads every page in use, if the file exists. Opening it for writing does the same to
// find the free pages, but on a goroutine of bbolt's own, where a damaged page ends the process.
func walkBolt(path string, options bbolt.Options) error {
	if info, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 {
		return nil
	}
	options.ReadOnly = true
	db, err := bbolt.Open(path, 0o600, &options)
	if errors.Is(err, bolterrors.ErrTimeout) {
		return errInUse
	}
	if err != nil {
		return err
	}
	err = db.View(func(tx *bbolt.Tx) error {
		return tx.ForEach(func(_ []byte, b *bbolt.Bucket) error {
			return b.ForEach(func(_, _ []byte) error { return nil })
		})
	})
	return errors.Join(err, db.Close())
}

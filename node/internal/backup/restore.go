package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/config"
	"rift/node/internal/shard"
	"rift/node/internal/state"
	"rift/node/internal/storage"
)

// A Restoration has the options of Restore.
type Restoration struct {
	From string // the backup file
	// SkipRevisions is added to the backup's revision. It must exceed the number of revisions that
	// any cluster has issued or skipped since. If it is 0, the new cluster's revisions continue
	// from the current time in microseconds since 1970.
	SkipRevisions uint64
}

// skip returns how many revisions to skip after that of the backup.
//
// Revisions are fencing tokens, so the new cluster must begin above all that were ever issued. A
// backup cannot know those: it may have been restored before. But no cluster averages a million
// revisions a second, so the clock in microseconds is ahead of every cluster, including restored
// ones. It stays below shard.MaxRevision until the year 2112.
func (r Restoration) skip(backup uint64, now time.Time) (uint64, error) {
	if r.SkipRevisions > 0 {
		if r.SkipRevisions > shard.MaxRevision {
			return 0, fmt.Errorf("invalid -skip-revisions %d: must be at most %d", r.SkipRevisions, uint64(shard.MaxRevision))
		}
		return r.SkipRevisions, nil
	}
	first := uint64(max(now.UnixMicro(), 0))
	if first <= backup || first > shard.MaxRevision {
		return 0, fmt.Errorf("the clock shows %s, which gives the revision %d, but it must be from %d to %d; correct the clock, or pass -skip-revisions",
			now.UTC().Format(time.DateTime), first, backup+1, uint64(shard.MaxRevision))
	}
	return first - backup, nil
}

// Restore creates a node's data directory from a backup. The result is a new cluster with all
// replicated data, whose only member is this node. The configuration needs ID, RaftAddr and a
// DataDir that is empty or missing; ClusterID, LogStore and KeyFile are optional. The old cluster's
// tokens become invalid.
func Restore(r Restoration, c config.Config, host config.Host, logger *slog.Logger) (Info, error) {
	about, err := Verify(r.From) // first, so that nothing is made of one that is damaged
	if err != nil {
		return about, err
	}
	if r.SkipRevisions, err = r.skip(about.Revision, time.Now()); err != nil {
		return about, err
	}
	if c.ClusterID == "" {
		c.ClusterID = config.NewClusterID()
	}
	if c.ClusterID == about.Cluster {
		return about, fmt.Errorf("invalid -cluster-id %q: must differ from the ID of the backed-up cluster, or the nodes of the two clusters could mix",
			about.Cluster)
	}
	entries, err := os.ReadDir(c.DataDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return about, fmt.Errorf("data directory: %w", err)
	}
	if len(entries) > 0 {
		return about, fmt.Errorf("data directory %s is not empty (it contains %s); restore into a new one", c.DataDir, entries[0].Name())
	}
	storage, err := host.OpenStorage(storage.Options{Dir: c.DataDir, LogStore: c.LogStore, KeyFile: c.KeyFile, Logger: logger})
	if err != nil {
		return about, err
	}
	about, err = r.into(storage.Summed(), c)
	if err = errors.Join(err, storage.Close()); err != nil {
		return about, errors.Join(err, empty(c.DataDir))
	}
	return about, nil
}

// into writes what a node of the new cluster needs. Meanwhile the state is where that node will
// have it, since it may be more than the memory holds.
func (r Restoration) into(to *storage.Storage, c config.Config) (about Info, err error) {
	failures := make(chan error, 1)
	o := state.StoreOptions{Dir: to.Values, LSM: c.Storage == config.StorageLSM, SpillBytes: c.SpillBytes}
	kept, err := state.OpenStore(o, func(err error) {
		select {
		case failures <- err:
		default: // the first reason is the one that counts
		}
	})
	if err != nil {
		return about, err
	}
	var work sync.WaitGroup
	work.Go(func() { // it ends early if a value cannot be read
		var s, fresh *state.State
		if about, s, err = Read(r.From, kept); err != nil {
			return
		}
		if fresh, err = s.Transplanted(c.ClusterID, r.SkipRevisions); err != nil {
			return
		}
		about.Cluster, about.Revision, about.StateHash = c.ClusterID, fresh.Revision, fmt.Sprintf("%016x", fresh.Digest())
		err = plant(to, c, fresh)
	})
	work.Wait()
	select {
	case failure := <-failures:
		err = errors.Join(err, fmt.Errorf("store values on disk: %w", failure))
	default:
	}
	return about, errors.Join(err, kept.Close(), os.RemoveAll(to.Values))
}

// empty removes what a failed restore left in a directory that was empty before.
func empty(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return err
}

// plant writes what a node needs that has seen one log entry, which brought about the state. The
// term comes first: should the power fail before the snapshot is there, the directory is not taken
// for an empty one, in which a node would begin from nothing.
func plant(to *storage.Storage, config config.Config, s *state.State) error {
	if err := to.Stable.SetUint64([]byte(storage.KeyTerm), 1); err != nil {
		return fmt.Errorf("write the term: %w", err)
	}
	if err := to.Stable.Set([]byte(storage.KeyCluster), []byte(config.ClusterID)); err != nil {
		return fmt.Errorf("write the cluster ID: %w", err)
	}
	// only its form of addresses is needed
	address, transport := raft.NewInmemTransport(raft.ServerAddress(config.RaftAddr))
	defer transport.Close()
	members := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(config.ID), Address: address}}}
	sink, err := to.Snapshots.Create(raft.SnapshotVersionMax, 1, 1, members, 1, transport)
	if err != nil {
		return fmt.Errorf("write the state: %w", err)
	}
	return s.Persist(sink)
}

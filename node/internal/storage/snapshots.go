package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"rift/internal/base/atomicfile"
	"rift/node/internal/raftlog"
	"rift/node/seal"
)

// The library's names for what a snapshot store holds.
const (
	SnapshotFolder = "snapshots"
	StateFile      = "state.bin"
	Unfinished     = ".tmp" // ends the name of a snapshot that is being written
)

// OpenSnapshots opens the snapshots of a data directory, which are encrypted if there is a key.
func OpenSnapshots(o Options) (raft.SnapshotStore, error) {
	files, err := raft.NewFileSnapshotStoreWithLogger(o.Dir, keptSnapshots, raftlog.Logger{Logger: o.Logger.With("part", "snapshots")})
	if err != nil {
		return nil, fmt.Errorf("open the snapshots in %s: %w", o.Dir, err)
	}
	s := durableSnapshots{files, filepath.Join(o.Dir, SnapshotFolder), o.KeyFile != ""}
	if !o.ReadOnly {
		// Raft lets every user read its files, and the data directory may be open to them too.
		if err := os.Chmod(s.dir, 0o700); err != nil {
			o.Logger.Warn("cannot make the snapshots private", "error", err) // another user may own them
		}
		if err := s.settle(); err != nil {
			return nil, fmt.Errorf("make the snapshots in %s durable: %w", o.Dir, err)
		}
	}
	keys, err := seal.Read(o.KeyFile)
	if keys == nil || err != nil {
		return s, err
	}
	return sealedSnapshots{s, keys}, nil
}

// durableSnapshots makes a snapshot durable, including its file names, before Raft removes the log
// entries that it replaces. Raft syncs the files and the directory of all snapshots, but not the
// snapshot's own directory.
type durableSnapshots struct {
	*raft.FileSnapshotStore
	dir    string // has a subdirectory for each snapshot
	sealed bool   // new snapshots are encrypted
}

// Create begins a snapshot. Its files are there already, and only their content is to come.
func (s durableSnapshots) Create(version raft.SnapshotVersion, index, term uint64,
	c raft.Configuration, cIndex uint64, t raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.FileSnapshotStore.Create(version, index, term, c, cIndex, t)
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(s.dir, sink.ID()+Unfinished)
	if err := atomicfile.SyncDir(dir); err != nil {
		return nil, errors.Join(err, sink.Cancel())
	}
	return repeatableSink{sink, dir}, nil
}

// A repeatableSink accepts that its snapshot exists already. Raft names a snapshot by its term, its
// index and the millisecond, so two quick requests can get the same name, and have the same state.
type repeatableSink struct {
	raft.SnapshotSink
	dir string // where the snapshot is written
}

// Close finishes the snapshot, or drops it if an earlier one has its name.
func (s repeatableSink) Close() error {
	err := s.SnapshotSink.Close()
	if rename, ok := errors.AsType[*os.LinkError](err); ok && errors.Is(rename, os.ErrExist) {
		return os.RemoveAll(s.dir)
	}
	return err
}

// settle makes the names of all snapshots durable that are there. A process that was killed may not
// have come to that, and from now on the log relies on them.
func (s durableSnapshots) settle() error {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.IsDir() {
			err = errors.Join(err, atomicfile.SyncDir(filepath.Join(s.dir, e.Name())))
		}
	}
	return errors.Join(err, atomicfile.SyncDir(s.dir), atomicfile.SyncDir(filepath.Dir(s.dir)))
}

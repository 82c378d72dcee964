package main

import (
	"math"
	"path/filepath"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"rift/cmd/internal/dev/consensus/servers/internal/kv"
	"rift/cmd/internal/dev/consensus/servers/internal/record"
)

// A storage keeps the snapshot, the log and the hard state in memory, and their changes in a file.
//
// Each record is a [raftpb.Message] with the node's ID, its hard state, and any new snapshot and
// entries. So a crash cannot separate the parts of one [raft.Ready].
type storage struct {
	*raft.MemoryStorage
	file record.File
	id   uint64 // 0 until the node is created
	hard raftpb.HardState
}

func openStorage(dir string) (*storage, error) {
	s := &storage{MemoryStorage: raft.NewMemoryStorage(), file: record.File{Path: filepath.Join(dir, "log")}}
	records, err := record.Read(s.file.Path)
	if err != nil || len(records) == 0 {
		return s, err
	}
	for _, data := range records {
		var m raftpb.Message
		if err := m.Unmarshal(data); err != nil {
			return nil, err
		}
		s.id = m.From
		s.hard = raftpb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}
		s.remember(*m.Snapshot, m.Entries)
	}
	s.rewrite()
	return s, nil
}

// create saves a new node. Its snapshot is empty if it joins a cluster.
func (s *storage) create(id uint64, snapshot raftpb.Snapshot) {
	s.id = id
	s.hard = raftpb.HardState{Term: snapshot.Metadata.Term, Commit: snapshot.Metadata.Index}
	s.remember(snapshot, nil)
	s.rewrite()
}

// save stores what is new in ready. A new commit index alone waits for the next record.
func (s *storage) save(ready raft.Ready) {
	if !raft.IsEmptyHardState(ready.HardState) {
		s.hard = ready.HardState
	}
	if ready.MustSync || !raft.IsEmptySnap(ready.Snapshot) {
		record.Must(s.file.Append(s.encode(ready.Snapshot, ready.Entries)))
	}
	s.remember(ready.Snapshot, ready.Entries)
}

// remember updates the copy in memory.
func (s *storage) remember(snapshot raftpb.Snapshot, entries []raftpb.Entry) {
	if !raft.IsEmptySnap(snapshot) {
		must(s.ApplySnapshot(snapshot))
	}
	must(s.Append(entries))
	must(s.SetHardState(s.hard))
}

// compact saves a snapshot at an index. The trailing entries before it stay only in memory.
func (s *storage) compact(index uint64, members raftpb.ConfState, state []byte) {
	_, err := s.CreateSnapshot(index, &members, state)
	must(err)
	s.rewrite()
	if first, _ := s.FirstIndex(); index >= first+*kv.Trailing {
		must(s.Compact(index - *kv.Trailing))
	}
}

// rewrite replaces the file with one that has only the snapshot and what follows it.
func (s *storage) rewrite() {
	snapshot, _ := s.Snapshot() // it is in memory
	var entries []raftpb.Entry
	if last, _ := s.LastIndex(); last > snapshot.Metadata.Index {
		var err error
		entries, err = s.Entries(snapshot.Metadata.Index+1, last+1, math.MaxUint64)
		must(err)
	}
	record.Must(s.file.Replace(s.encode(snapshot, entries)))
}

func (s *storage) encode(snapshot raftpb.Snapshot, entries []raftpb.Entry) []byte {
	m := raftpb.Message{From: s.id, Term: s.hard.Term, Vote: s.hard.Vote, Commit: s.hard.Commit, Snapshot: &snapshot, Entries: entries}
	data, err := m.Marshal()
	must(err)
	return data
}

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"

	"rift/cmd/internal/dev/consensus/servers/internal/record"
)

// snapshots is a [raft.SnapshotStore] that keeps the latest snapshot in memory and in a file.
type snapshots struct {
	writing sync.Mutex
	file    record.File

	mu      sync.Mutex
	current snapshot // its index is 0 if there is none
}

type snapshot struct {
	Meta raft.SnapshotMeta
	Data []byte
}

func openSnapshots(dir string) (*snapshots, error) {
	s := &snapshots{file: record.File{Path: filepath.Join(dir, "snapshot")}}
	records, err := record.Read(s.file.Path)
	if err != nil || len(records) == 0 {
		return s, err
	}
	// The last process may have crashed before the file's name was durable.
	record.Must(s.file.Replace(records[0]))
	return s, json.Unmarshal(records[0], &s.current)
}

func (s *snapshots) latest() raft.SnapshotMeta {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current.Meta
}

func (s *snapshots) List() ([]*raft.SnapshotMeta, error) {
	if meta := s.latest(); meta.Index > 0 {
		return []*raft.SnapshotMeta{&meta}, nil
	}
	return nil, nil
}

func (s *snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id != s.current.Meta.ID {
		return nil, nil, fmt.Errorf("snapshot %s has been replaced", id)
	}
	return new(s.current.Meta), io.NopCloser(bytes.NewReader(s.current.Data)), nil
}

func (s *snapshots) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration,
	membersIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	return &sink{to: s, meta: raft.SnapshotMeta{
		Version: version, ID: fmt.Sprintf("%d-%d", term, index), Index: index, Term: term,
		Configuration: members, ConfigurationIndex: membersIndex,
	}}, nil
}

// save makes a snapshot the latest one. The node's own snapshot can be overtaken by the leader's.
func (s *snapshots) save(next snapshot) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if next.Meta.Index < s.latest().Index {
		return fmt.Errorf("snapshot %s is out of date", next.Meta.ID)
	}
	data, _ := json.Marshal(next) // snapshots always encode
	record.Must(s.file.Replace(data))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current = next
	return nil
}

// A sink collects a snapshot, and saves it when it is closed.
type sink struct {
	bytes.Buffer
	to   *snapshots
	meta raft.SnapshotMeta
}

func (s *sink) ID() string { return s.meta.ID }

func (s *sink) Cancel() error { return nil }

func (s *sink) Close() error {
	s.meta.Size = int64(s.Len())
	return s.to.save(snapshot{s.meta, s.Bytes()})
}

package main

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"rift/cmd/internal/dev/consensus/servers/internal/record"
)

// These are keys under which the library saves its term and its vote.
const (
	termKey      = "CurrentTerm"
	voteTermKey  = "LastVoteTerm"
	candidateKey = "LastVoteCand"
)

// A store keeps the log, the term and the vote in memory, and their changes in a file. It
// implements [raft.MonotonicLogStore] and [raft.StableStore].
type store struct {
	mu      sync.Mutex
	file    record.File
	entries []*raft.Log // without gaps
	values  map[string][]byte

	voteTerm []byte // not saved yet; only the library's main thread uses it
}

// A change is a record of the file.
type change struct {
	Entries []*raft.Log       `json:",omitempty"`
	Values  map[string][]byte `json:",omitempty"`
}

func (c change) encode() []byte {
	data, _ := json.Marshal(c) // entries always encode
	return data
}

// openStore reads the store in dir, whose latest snapshot is given.
func openStore(dir string, snapshot raft.SnapshotMeta) (*store, error) {
	s := &store{file: record.File{Path: filepath.Join(dir, "log")}, values: make(map[string][]byte)}
	records, err := record.Read(s.file.Path)
	if err != nil {
		return nil, err
	}
	for _, data := range records {
		var c change
		if err := json.Unmarshal(data, &c); err != nil {
			return nil, err
		}
		s.entries = append(s.entries, c.Entries...)
		maps.Copy(s.values, c.Values)
	}
	if s.first() > snapshot.Index+1 {
		return nil, fmt.Errorf("the log begins at %d, but the snapshot ends at %d", s.first(), snapshot.Index)
	}
	// A node may have crashed after it received a snapshot, and before it removed its old log.
	if s.first() <= snapshot.Index && !s.has(snapshot.Index, snapshot.Term) {
		s.entries = nil
	}
	s.rewrite()
	return s, nil
}

func (s *store) rewrite() {
	record.Must(s.file.Replace(change{s.entries, s.values}.encode()))
}

func (s *store) first() uint64 {
	if len(s.entries) == 0 {
		return 0
	}
	return s.entries[0].Index
}

func (s *store) last() uint64 {
	if len(s.entries) == 0 {
		return 0
	}
	return s.entries[len(s.entries)-1].Index
}

// has reports whether the log has an entry with an index and a term.
func (s *store) has(index, term uint64) bool {
	var entry raft.Log
	return s.GetLog(index, &entry) == nil && entry.Term == term
}

// IsMonotonic makes the library remove the whole log when it installs a snapshot.
func (s *store) IsMonotonic() bool { return true }

func (s *store) FirstIndex() (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.first(), nil
}

func (s *store) LastIndex() (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last(), nil
}

func (s *store) GetLog(index uint64, entry *raft.Log) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.entries) == 0 || index < s.first() || index > s.last() {
		return raft.ErrLogNotFound
	}
	*entry = *s.entries[index-s.first()]
	return nil
}

func (s *store) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

func (s *store) StoreLogs(entries []*raft.Log) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.entries) > 0 && entries[0].Index != s.last()+1 {
		return fmt.Errorf("entry %d does not follow entry %d", entries[0].Index, s.last())
	}
	record.Must(s.file.Append(change{Entries: entries}.encode()))
	for _, entry := range entries {
		s.entries = append(s.entries, new(*entry))
	}
	return nil
}

func (s *store) DeleteRange(from, to uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries = slices.DeleteFunc(s.entries, func(e *raft.Log) bool { return from <= e.Index && e.Index <= to })
	s.rewrite()
	return nil
}

func (s *store) Get(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values[string(key)], nil
}

func (s *store) GetUint64(key []byte) (uint64, error) {
	value, err := s.Get(key)
	n, _ := binary.Uvarint(value) // 0 if the key is missing
	return n, err
}

func (s *store) Set(key, value []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values[string(key)] = value
	if string(key) == candidateKey {
		s.values[voteTermKey] = s.voteTerm
	}
	record.Must(s.file.Append(change{Values: s.values}.encode()))
	return nil
}

// SetUint64 holds back the term of a vote until the library sets the candidate, which it does next.
// A crash between the two would otherwise turn the previous vote into one of this term.
func (s *store) SetUint64(key []byte, n uint64) error {
	if string(key) == voteTermKey {
		s.voteTerm = binary.AppendUvarint(nil, n)
		return nil
	}
	return s.Set(key, binary.AppendUvarint(nil, n))
}

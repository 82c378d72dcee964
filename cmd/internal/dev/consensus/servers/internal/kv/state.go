// Package kv has what the servers share: their flags, their state machine and their HTTP API.
package kv

import (
	"encoding/json"
	"hash/crc32"
	"net/http"
	"sync"
)

// A Command is an operation on a key. Its method is that of the request. A POST writes the value
// only if the key has the old one, which is empty for a key that does not exist.
type Command struct{ Method, Key, Value, Old string }

// Encode returns the command as an entry of the log.
func (c Command) Encode() []byte {
	entry, _ := json.Marshal(c) // strings always encode
	return entry
}

// A Result is the response to a command.
type Result struct {
	Status int
	Body   string
}

// A State is the replicated state machine. The zero value is empty, and safe for concurrent use.
type State struct {
	mu sync.Mutex
	content
}

type content struct {
	Values   map[string]string
	Revision uint64 // the index of the last command
	Hash     uint32 // of all commands, in order
}

// Apply executes the encoded command at an index of the log. It panics if entry is no command.
func (s *State) Apply(index uint64, entry []byte) Result {
	var c Command
	if err := json.Unmarshal(entry, &c); err != nil {
		panic(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Revision, s.Hash = index, crc32.Update(s.Hash, crc32.IEEETable, entry)
	switch {
	case c.Method == http.MethodGet:
		return s.read(c.Key)
	case c.Method == http.MethodDelete:
		delete(s.Values, c.Key)
	case c.Method == http.MethodPost && s.Values[c.Key] != c.Old:
		return Result{Status: http.StatusPreconditionFailed}
	case s.Values == nil:
		s.Values = map[string]string{c.Key: c.Value}
	default:
		s.Values[c.Key] = c.Value
	}
	return Result{Status: http.StatusNoContent}
}

// Read returns the value of a key on this node.
func (s *State) Read(key string) Result {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.read(key)
}

func (s *State) read(key string) Result {
	if value, ok := s.Values[key]; ok {
		return Result{http.StatusOK, value}
	}
	return Result{Status: http.StatusNotFound}
}

// Encode returns a snapshot of the state.
func (s *State) Encode() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	snapshot, _ := json.Marshal(s.content) // strings and integers always encode
	return snapshot
}

// Decode replaces the state with a snapshot.
func (s *State) Decode(snapshot []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.content = content{}
	return json.Unmarshal(snapshot, &s.content)
}

func (s *State) digest() (revision uint64, hash uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Revision, s.Hash
}

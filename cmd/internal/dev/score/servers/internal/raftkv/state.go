package raftkv

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"net/http"

	"github.com/hashicorp/raft"
)

// A command is an entry of the log. Its method is that of the request. A POST writes the value only
// if the key has the old one, which is empty for a key that does not exist.
type command struct{ Method, Key, Value, Old string }

// A response is the result of a command.
type response struct {
	status int
	body   string
}

// state is the replicated state machine.
type state map[string]string

func (s state) Apply(entry *raft.Log) any {
	var c command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		log.Fatalf("apply entry %d: %v", entry.Index, err)
	}
	switch value, ok := s[c.Key]; {
	case c.Method == http.MethodGet && !ok:
		return response{status: http.StatusNotFound}
	case c.Method == http.MethodGet:
		return response{http.StatusOK, value}
	case c.Method == http.MethodDelete:
		delete(s, c.Key)
	case c.Method == http.MethodPost && value != c.Old:
		return response{status: http.StatusPreconditionFailed}
	default:
		s[c.Key] = c.Value
	}
	return response{status: http.StatusNoContent}
}

func (s state) Snapshot() (raft.FSMSnapshot, error) {
	data, err := json.Marshal(s)
	return snapshot(data), err
}

func (s state) Restore(r io.ReadCloser) error {
	clear(s)
	return json.NewDecoder(r).Decode(&s)
}

// A snapshot is the state as JSON.
type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}

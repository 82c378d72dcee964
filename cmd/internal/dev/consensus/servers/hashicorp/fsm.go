package main

import (
	"io"

	"github.com/hashicorp/raft"

	"rift/cmd/internal/dev/consensus/servers/internal/kv"
)

// fsm adapts the state to [raft.FSM].
type fsm struct{ state *kv.State }

func (f fsm) Apply(entry *raft.Log) any { return f.state.Apply(entry.Index, entry.Data) }

func (f fsm) Snapshot() (raft.FSMSnapshot, error) { return encoded(f.state.Encode()), nil }

func (f fsm) Restore(r io.ReadCloser) error {
	snapshot, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return f.state.Decode(snapshot)
}

// encoded is a state that waits to be saved.
type encoded []byte

func (e encoded) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write(e)
	return err
}

func (encoded) Release() {}

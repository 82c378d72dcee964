package raftkv

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// A digest identifies the commands that a node has applied.
type digest struct {
	Index uint64 // of the last
	Hash  uint32 // of all, in order
}

// hashing is a state machine that keeps a digest beside another one, and before it in snapshots.
type hashing struct {
	raft.FSM
	digest atomic.Pointer[digest]
}

func newHashing(fsm raft.FSM) *hashing {
	h := &hashing{FSM: fsm}
	h.digest.Store(new(digest))
	return h
}

func (h *hashing) Apply(entry *raft.Log) any {
	h.digest.Store(&digest{entry.Index, crc32.Update(h.digest.Load().Hash, crc32.IEEETable, entry.Data)})
	return h.FSM.Apply(entry)
}

func (h *hashing) Snapshot() (raft.FSMSnapshot, error) {
	s, err := h.FSM.Snapshot()
	return hashedSnapshot{s, h.digest.Load()}, err
}

func (h *hashing) Restore(r io.ReadCloser) error {
	d := new(digest)
	if err := binary.Read(r, binary.BigEndian, d); err != nil {
		return err
	}
	h.digest.Store(d)
	return h.FSM.Restore(r)
}

type hashedSnapshot struct {
	raft.FSMSnapshot
	digest *digest
}

func (s hashedSnapshot) Persist(sink raft.SnapshotSink) error {
	if err := binary.Write(sink, binary.BigEndian, s.digest); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return s.FSMSnapshot.Persist(sink)
}

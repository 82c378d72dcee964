package main

import (
	"bytes"
	"io"
	"log"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

// network is the library's transport without its Close method, so that it outlives a restart.
type network interface {
	raft.Transport
	raft.WithPreVote
}

// A transport passes requests to the library one at a time, and works around the library's known
// bugs in handling them.
type transport struct {
	network
	node *node
	rpcs chan raft.RPC
	mu   sync.Mutex // held while the library has a request
}

func (t *transport) Consumer() <-chan raft.RPC { return t.rpcs }

// SetHeartbeatHandler leaves heartbeats to the main thread. On their fast path, they could raise
// the term while that thread acts as the leader of the old one.
func (t *transport) SetHeartbeatHandler(func(raft.RPC)) {}

func (t *transport) receive() {
	for rpc := range t.network.Consumer() {
		if request, ok := rpc.Command.(*raft.InstallSnapshotRequest); ok {
			go func() { rpc.RespChan <- t.install(request, rpc.Reader) }()
			continue
		}
		t.mu.Lock()
		if request, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
			t.trim(request)
		}
		rpc.RespChan <- t.call(rpc.Command, nil)
		t.mu.Unlock()
	}
}

// call passes a request to the library, and waits for its response.
func (t *transport) call(request any, body io.Reader) raft.RPCResponse {
	response := make(chan raft.RPCResponse, 1)
	t.rpcs <- raft.RPC{Command: request, Reader: body, RespChan: response}
	return <-response
}

// trim removes the parts of a request that the library would mishandle.
func (t *transport) trim(r *raft.AppendEntriesRequest) {
	// The library would also commit entries beyond the request, which may not be the leader's.
	r.LeaderCommitIndex = min(r.LeaderCommitIndex, r.PrevLogEntry+uint64(len(r.Entries)))
	// It would reject a request that follows a compacted entry, although such entries are committed
	// and so must match.
	snapshot := t.node.snapshots.latest().Index
	if r.PrevLogEntry <= snapshot && t.node.store.GetLog(r.PrevLogEntry, new(raft.Log)) != nil {
		r.PrevLogEntry, r.PrevLogTerm = 0, 0
		r.Entries = slices.DeleteFunc(r.Entries, func(e *raft.Log) bool { return e.Index <= snapshot })
	}
}

// install handles a snapshot from the leader.
func (t *transport) install(r *raft.InstallSnapshotRequest, body io.Reader) raft.RPCResponse {
	// The main thread would wait for a sender that has vanished.
	snapshot, err := io.ReadAll(body)
	if err != nil {
		return raft.RPCResponse{Response: new(raft.InstallSnapshotResponse), Error: err}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	// The library would install a snapshot that the node does not need, and lose later entries.
	n := t.node
	if n.store.has(r.LastLogIndex, r.LastLogTerm) || r.LastLogIndex <= n.snapshots.latest().Index {
		term := n.raft.Load().CurrentTerm()
		return raft.RPCResponse{Response: &raft.InstallSnapshotResponse{Term: term, Success: r.Term >= term}}
	}
	last, _ := n.store.LastIndex()
	response := t.call(r, bytes.NewReader(snapshot))
	// It remembers the end of the log that it has just removed. If that is not before the snapshot,
	// it would reject all further entries.
	if last >= r.LastLogIndex && n.snapshots.latest().Index == r.LastLogIndex {
		n.raft.Load().Shutdown().Error() // always nil
		if err := n.start(); err != nil {
			log.Fatalf("restart after a snapshot: %v", err)
		}
	}
	return response
}

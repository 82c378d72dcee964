package main

import (
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"rift/cmd/internal/dev/consensus/servers/internal/kv"
)

// A node drives the library from one goroutine. Other goroutines send it events.
type node struct {
	events  chan func()
	waiting sync.Map                         // a chan kv.Result for each request
	status  atomic.Pointer[raft.BasicStatus] // its term is durable
	state   kv.State

	// Only run and its events use these.
	raft        *raft.RawNode
	storage     *storage
	peers       map[uint64]chan raftpb.Message
	members     raftpb.ConfState
	applied     uint64
	snapshotted uint64
	reads       []raft.ReadState // wait for their index to be applied
}

func (n *node) run() {
	ticks := time.Tick(kv.Tick)
	for {
		select {
		case <-ticks:
			n.raft.Tick()
		case event := <-n.events:
			event()
			for range len(n.events) { // so that they share a sync
				(<-n.events)()
			}
		}
		for n.raft.HasReady() {
			n.handle(n.raft.Ready())
		}
	}
}

func (n *node) handle(ready raft.Ready) {
	// A leader may send entries while it writes them, once its term and vote are durable.
	status := n.raft.BasicStatus()
	early := status.RaftState == raft.StateLeader && status.Term == n.status.Load().Term
	if early {
		n.send(ready.Messages)
	}
	// The library serves the reads of a single voter from its commit index, which must not fall.
	ready.MustSync = ready.MustSync || len(n.members.Voters) == 1 && len(ready.CommittedEntries) > 0
	n.storage.save(ready)
	n.publish()
	if !early {
		n.send(ready.Messages)
	}
	n.restore(ready.Snapshot)
	for _, entry := range ready.CommittedEntries {
		n.apply(entry)
	}
	n.reads = slices.DeleteFunc(append(n.reads, ready.ReadStates...), func(read raft.ReadState) bool {
		if read.Index <= n.applied {
			n.finish(read.RequestCtx, kv.Result{})
		}
		return read.Index <= n.applied
	})
	if n.applied-n.snapshotted >= *kv.SnapshotEvery {
		n.snapshot()
	}
	n.raft.Advance(ready)
}

func (n *node) publish() { n.status.Store(new(n.raft.BasicStatus())) }

func (n *node) apply(entry raftpb.Entry) {
	n.applied = entry.Index
	switch {
	case entry.Type == raftpb.EntryConfChange:
		var change raftpb.ConfChange
		must(change.Unmarshal(entry.Data))
		n.reconfigure(change)
		n.finish(change.Context, kv.Result{})
	case len(entry.Data) > 0:
		n.finish(entry.Data[:requestSize], n.state.Apply(entry.Index, entry.Data[requestSize:]))
	}
}

// finish passes a result to a request, if that waits on this node.
func (n *node) finish(request []byte, result kv.Result) {
	if done, ok := n.waiting.LoadAndDelete(binary.BigEndian.Uint64(request)); ok {
		done.(chan kv.Result) <- result
	}
}

func (n *node) restore(s raftpb.Snapshot) {
	if !raft.IsEmptySnap(s) {
		must(n.state.Decode(s.Data))
		n.members, n.applied, n.snapshotted = s.Metadata.ConfState, s.Metadata.Index, s.Metadata.Index
	}
}

func (n *node) snapshot() {
	if n.applied > n.snapshotted {
		n.storage.compact(n.applied, n.members, n.state.Encode())
		n.snapshotted = n.applied
	}
}

// must panics at an error that only a bug can cause.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

package cluster

import (
	"sync"

	"github.com/hashicorp/raft"
)

// failedTransfers are the peers that have not caught up since a leadership transfer to them failed.
// The library may still have that transfer's request to replicate in a queue with one slot. Another
// transfer would wait for the slot, forever if this leader steps down (hashicorp/raft issue 696).
type failedTransfers struct {
	mu     sync.Mutex
	logEnd map[raft.ServerID]logEnd // the leader's, when the transfer failed
}

// A logEnd is the last index of a leader's log at some time in its term.
type logEnd struct{ term, index uint64 }

// add records that a transfer to a peer has failed.
func (f *failedTransfers) add(id raft.ServerID, at logEnd) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.logEnd == nil {
		f.logEnd = make(map[raft.ServerID]logEnd)
	}
	f.logEnd[id] = at
}

// replicated records that a peer has accepted the log up to an index.
func (f *failedTransfers) replicated(id raft.ServerID, index uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if index >= f.logEnd[id].index {
		delete(f.logEnd, id)
	}
}

// has reports whether a transfer to a peer has failed in a term, and the peer still lags.
func (f *failedTransfers) has(id raft.ServerID, term uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.logEnd[id].term == term
}

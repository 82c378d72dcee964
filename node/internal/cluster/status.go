package cluster

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"

	"rift/node/internal/kv"
)

// A Status is the response to GET /v1/status: this node's local view, which involves no other node.
type Status struct {
	ID          string       `json:"id"`
	Cluster     string       `json:"cluster"`
	State       string       `json:"state"`  // leader, follower, candidate or shutdown
	Leader      StatusLeader `json:"leader"` // empty fields for what is unknown
	Term        uint64       `json:"term"`
	CommitIndex uint64       `json:"commit_index"`
	// the last log entry applied to the state machine
	AppliedIndex  uint64 `json:"applied_index"`
	LastLogIndex  uint64 `json:"last_log_index"`
	SnapshotIndex uint64 `json:"snapshot_index"`
	Revision      uint64 `json:"revision"`
	// the first revision that can still be read
	Compacted uint64 `json:"compacted_revision"`
	// the approximate size of the state and its history, in memory and on disk
	StateBytes uint64 `json:"state_bytes"`
	// the size at which the state stops growing; 0 if there is no quota
	QuotaBytes uint64 `json:"quota_bytes"`
	// "quota", or "disk:" followed by a node ID
	Alarms    []string `json:"alarms"`
	DiskFree  uint64   `json:"disk_free_bytes"`  // on this node; 0 if unknown
	DiskShort bool     `json:"disk_nearly_full"` // on this node
	// of all keys at Revision: equal on all healthy nodes at the same revision
	StateHash string   `json:"state_hash"`
	Voters    []string `json:"voters"`
	Nonvoters []string `json:"nonvoters"`
	Bugs      []string `json:"bugs"`
	Version   string   `json:"version"`
	LogFormat int      `json:"log_format"` // that the cluster uses
	// the node is handling a request to found a cluster
	Founding bool `json:"founding,omitempty"`
}

// A StatusLeader identifies the leader in a Status.
type StatusLeader struct {
	ID   string `json:"id"`
	HTTP string `json:"http"`
	Raft string `json:"raft"`
}

// CurrentStatus gathers a Status without waiting for anything.
func (n *Node) CurrentStatus() Status {
	founding := n.founding.Load() // before the term, so that a founder always shows one of the two
	s, leader := n.Machine.State(), n.Leader()
	snapshot, _ := strconv.ParseUint(n.raft.Stats()["last_snapshot_index"], 10, 64)
	status := Status{
		ID: n.config.ID, Cluster: n.identity.cluster(),
		State:  strings.ToLower(n.raft.State().String()),
		Leader: StatusLeader{leader.ID, leader.HTTP, leader.Raft},
		Term:   n.raft.CurrentTerm(), CommitIndex: n.raft.CommitIndex(), AppliedIndex: s.Index,
		LastLogIndex: n.raft.LastIndex(), SnapshotIndex: snapshot,
		Revision: s.Revision, Compacted: s.Compacted(), StateHash: fmt.Sprintf("%016x", s.Digest()),
		Voters: []string{}, Nonvoters: []string{}, Bugs: append([]string{}, n.config.Bugs...), Version: n.config.Version,
	}
	status.StateBytes, status.QuotaBytes, status.Alarms = s.Size, s.Space.Quota, s.Alarms()
	status.LogFormat, status.Founding = s.Format(), founding
	status.DiskFree, status.DiskShort = n.disks.last()
	for _, server := range n.configuration().Servers {
		if server.Suffrage == raft.Voter {
			status.Voters = append(status.Voters, string(server.ID))
		} else {
			status.Nonvoters = append(status.Nonvoters, string(server.ID))
		}
	}
	return status
}

// Term returns the current term of raft.
func (n *Node) Term() uint64 { return n.raft.CurrentTerm() }

// ClusterID returns the id of the cluster that this node belongs to; "" if it does not know it yet.
func (n *Node) ClusterID() string { return n.identity.cluster() }

// Ready returns an error unless this node can serve reads and writes now.
func (n *Node) Ready() error {
	leader := n.Leader()
	switch {
	case n.waiting():
		return n.errWaiting()
	case !n.registered():
		return kv.Definite(kv.CodeNoLeader, "this node is not a member of the cluster yet, or has not learned that it is")
	case leader.ID == "":
		return kv.Definite(kv.CodeNoLeader, "no leader is known")
	case leader.HTTP == "":
		return kv.Definite(kv.CodeNoLeader, "the HTTP address of the leader %s is not known yet", leader.ID)
	case !n.caughtUp.Load():
		return kv.Definite(kv.CodeNoLeader, "this node has not caught up with the leader %s yet", leader.ID)
	}
	return nil
}

// Snapshot writes a snapshot now.
func (n *Node) Snapshot(ctx context.Context) error {
	if err := settle(ctx, n.raft.Snapshot()); err != nil && err != raft.ErrNothingNewToSnapshot {
		return kv.Indefinite(kv.CodeStorage, "take a snapshot: %v", err)
	}
	return nil
}

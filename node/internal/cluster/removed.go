package cluster

import (
	"context"
	"errors"
	"slices"

	"github.com/hashicorp/raft"

	"rift/internal/base/sched"
	"rift/node/internal/kv"
)

// ErrRemoved is the failure of a node that is no longer a member of its cluster. clusterctl finds
// it in the logs of nodes of any version, so its text must not change.
var ErrRemoved = errors.New("this node was removed from its cluster; to add it again, delete its data directory and start it with -join")

// A standing answers a node that asks whether it is still a member.
type standing struct {
	// RemovedBy is the index of a log entry by which the node was removed. It is 0 if the node is a
	// member, or if the responder does not know.
	RemovedBy uint64 `json:"removed_by,omitempty"`
	Leader    string `json:"leader,omitempty"` // Raft address of the leader, which knows
}

// watchRemoval ends the node once it has been removed. Its own log does not show that if it was
// down at the time, so it asks the others whenever it has no leader.
func (n *Node) watchRemoval(ctx context.Context) {
	for sched.Sleep(ctx, 2*n.config.HeartbeatTimeout) {
		if n.Leader().ID == "" && n.wasRemoved(ctx) {
			n.Fail(ErrRemoved)
			return
		}
	}
}

// wasRemoved reports whether a leader confirms that this node is not a member.
func (n *Node) wasRemoved(ctx context.Context) bool {
	var addresses []string
	for _, s := range n.configuration().Servers {
		if string(s.ID) != n.config.ID {
			addresses = append(addresses, string(s.Address))
		}
	}
	for i := 0; i < len(addresses); i++ {
		answer, err := n.stream.ask(ctx, addresses[i], forStanding)
		if err != nil || answer.Cluster != n.identity.cluster() {
			continue
		}
		// A leader with a shorter log belongs to another cluster with the same ID.
		if answer.RemovedBy > n.Machine.State().Index {
			return true
		}
		if answer.Leader != "" && !slices.Contains(addresses, answer.Leader) {
			addresses = append(addresses, answer.Leader)
		}
	}
	return false
}

// standingOf answers the node with the given id.
func (n *Node) standingOf(id string) standing {
	if n.raft.State() != raft.Leader {
		return standing{Leader: n.Leader().Raft}
	}
	ctx, cancel := context.WithTimeout(n.ctx, 2*n.config.HeartbeatTimeout)
	defer cancel()
	if absent, err := n.absent(ctx, id); err != nil || !absent {
		return standing{}
	}
	return standing{RemovedBy: n.raft.LastIndex()}
}

// refuseRemoved returns the error for a node that asks to join, has data, and is not a member.
// Only members get data, so it was removed.
func (n *Node) refuseRemoved(ctx context.Context, id string) error {
	absent, err := n.absent(ctx, id)
	switch {
	case err != nil:
		return err
	case !absent:
		return kv.Definite(kv.CodeNotLeader, "another leader has changed the membership in the meantime")
	}
	return kv.Definite(kv.CodeMemberNotFound, "%s was removed from the cluster; it can join again with an empty data directory", id)
}

// absent reports, on the leader, whether a node is missing from the committed configuration. The
// newest one is not enough: a removal may not be committed, and a deposed leader misses additions.
func (n *Node) absent(ctx context.Context, id string) (bool, error) {
	if findServer(n.configuration(), id) != nil {
		return false, nil
	}
	members, err := n.CommittedMembers(ctx)
	if err != nil {
		return false, err
	}
	return !slices.ContainsFunc(members, func(m Member) bool { return m.ID == id }), nil
}

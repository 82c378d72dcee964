package cluster

import (
	"context"
	"fmt"
	"strconv"

	"github.com/hashicorp/raft"

	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// ForBackup is like Read, for a backup. The state never lacks a write that this node had applied
// before it restarted.
func (n *Node) ForBackup(ctx context.Context, how state.Reading) (*state.State, error) {
	caughtUp := n.caughtUp.Load() // before the state is read
	s, age, err := n.Read(ctx, how)
	if err == nil && age == unknownAge && !caughtUp {
		s, err = n.recovered(ctx)
	}
	switch {
	case err != nil:
		return nil, err
	case s.Cluster == "":
		return nil, kv.Definite(kv.CodeNoLeader, "this node has not received its cluster's data yet; back up another node")
	case n.hooks.backedUp != nil:
		return n.hooks.backedUp(s), nil
	}
	return s, nil
}

// recovered returns the data of a node that has not caught up since it started. Only a leader can
// say which of the node's log entries are committed. Without one, the state has all of them.
func (n *Node) recovered(ctx context.Context) (*state.State, error) {
	if n.Leader().ID != "" {
		patience, cancel := context.WithTimeout(ctx, n.patience())
		defer cancel()
		if s, err := n.View(patience); err == nil {
			return s, nil
		}
	}
	select {
	case n.replaying <- struct{}{}:
		defer func() { <-n.replaying }()
	case <-ctx.Done():
		return nil, kv.Definite(kv.CodeTimeout, "another backup is reading this node's log")
	}
	s, err := n.replayLog(ctx)
	if err != nil {
		return nil, kv.Definite(kv.CodeNoLeader, "this node has no leader, and could not apply its log for the backup: %v; try again", err)
	}
	return s, nil
}

// replayLog applies the rest of the log to a copy of the node's state.
func (n *Node) replayLog(ctx context.Context) (*state.State, error) {
	log, stats := n.rawLogs, n.raft.Stats()
	snapshot, _ := strconv.ParseUint(stats["last_snapshot_index"], 10, 64)
	term, _ := strconv.ParseUint(stats["last_snapshot_term"], 10, 64)
	s := n.Machine.State()
	first := max(s.Index, snapshot) + 1
	last, err := log.LastIndex()
	if err != nil || last < first {
		return s, err
	}
	var before, after raft.Log
	if err := log.GetLog(last, &before); err != nil {
		return nil, err
	}
	s, err = n.Machine.Replay(s, func(apply func(*raft.Log) error) error {
		for i := first; i <= last && ctx.Err() == nil; i++ {
			var l raft.Log
			if err := log.GetLog(i, &l); err != nil {
				return fmt.Errorf("entry %d: %w", i, err)
			}
			if l.Term < term { // the snapshot has replaced a deposed leader's entries
				break
			}
			if err := apply(&l); err != nil {
				return err
			}
		}
		return ctx.Err()
	})
	if err == nil && (log.GetLog(last, &after) != nil || after.Term != before.Term) {
		return nil, fmt.Errorf("a leader has replaced entry %d", last)
	}
	return s, err
}

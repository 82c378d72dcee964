package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/kv"
	"rift/node/internal/signal"
	"rift/node/internal/state"
)

// View returns a state of this node's own state machine that contains every write which was
// acknowledged, anywhere, before the call: reads from it are linearizable. It is the ReadIndex
// procedure of Ongaro's dissertation (section 6.4): ask the leader what is committed, wait until
// the own state machine is there, read locally.
func (n *Node) View(ctx context.Context) (*state.State, error) {
	if n.hooks.trust != nil && n.hooks.trust() {
		return n.Machine.State(), nil
	}
	patience, cancel := context.WithTimeout(ctx, n.patience())
	defer cancel()
	for {
		changed, began := n.leadership.Changed(), time.Now()
		index, err := n.readIndex(patience)
		if err == nil {
			s, err := n.Machine.Wait(ctx, index)
			if err != nil {
				return nil, kv.Definite(kv.CodeTimeout, "this node did not catch up with the leader in time")
			}
			n.fresh.note(began, s)
			return s, nil
		}
		select {
		case <-changed:
		case <-time.After(n.retryPause()):
		case <-patience.Done():
			e := kv.ErrorOf(err)
			e.Definite = true // a read that failed changed nothing
			if e.Code == kv.CodeInternal || e.Code == kv.CodeTimeout && ctx.Err() == nil {
				e.Code, e.Message = kv.CodeNoLeader, "no leader could be confirmed"
			}
			return nil, e
		}
	}
}

// readIndex asks the leader, or, on the leader, a quorum. Many readers share one round.
func (n *Node) readIndex(ctx context.Context) (uint64, error) {
	if n.raft.State() == raft.Leader {
		return n.confirmed.Get(ctx)
	}
	return n.asked.Get(ctx)
}

// confirmLeadership returns the index up to which a linearizable read must wait, or an error if
// this node is not certainly the leader.
//
// The index is the last entry for the state machine that was committed when the round began; those
// of earlier leaders are covered because the gate of a term opens once an entry of that very term
// was applied. What this node's own state machine has applied would not do: a follower's may be
// ahead of it, and has perhaps served a newer value already (Rift found that with this very node).
// Then a majority of the voters must acknowledge a message that was sent after the round began, in
// the same term: at that moment no newer leader had been elected. (The library's VerifyLeader also
// credits answers to messages sent earlier, and non-voters.)
func (n *Node) confirmLeadership(ctx context.Context) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, n.config.HeartbeatTimeout)
	defer cancel()
	term := n.raft.CurrentTerm()
	if n.raft.State() != raft.Leader {
		return 0, kv.Definite(kv.CodeNotLeader, "this node is not the leader")
	}
	if err := n.gate.wait(ctx, term); err != nil {
		return 0, kv.Definite(kv.CodeNoLeader, "the leader of term %d has not yet committed an entry of its own", term)
	}
	began := n.transport.contacts.order()
	index, err := n.committed()
	if err != nil {
		return 0, kv.Definite(kv.CodeNoLeader, "the leader of term %d cannot read its log: %v", term, err)
	}
	if err := n.quorum.confirm(ctx, voters(n.configuration()), term, began); err != nil {
		return 0, kv.Definite(kv.CodeNoLeader, "the leader of term %d has not reached a quorum", term)
	}
	if n.raft.CurrentTerm() != term {
		return 0, kv.Definite(kv.CodeNotLeader, "this node is no longer the leader")
	}
	return index, nil
}

// committed returns the index of the last committed entry that the state machine sees. Raft's
// commit index may be that of a no-op or a barrier, which the state machine never sees, so a wait
// for it would not end.
func (n *Node) committed() (uint64, error) {
	applied := n.Machine.State().Index
	for i := n.raft.CommitIndex(); i > applied; i-- {
		var l raft.Log
		if err := n.logs.GetLog(i, &l); err != nil {
			if newer := n.Machine.State().Index; newer >= i {
				return newer, nil // applied, and compacted away, in the meantime
			}
			return 0, fmt.Errorf("entry %d: %w", i, err)
		}
		if l.Type == raft.LogCommand || l.Type == raft.LogConfiguration {
			return i, nil
		}
	}
	return applied, nil
}

// probeAll sends a heartbeat to each of the servers but this one.
func (n *Node) probeAll(servers []raft.Server, term uint64) {
	self := raft.ServerID(n.config.ID)
	address := n.transport.EncodePeer(self, n.transport.LocalAddr())
	heartbeat := &raft.AppendEntriesRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(self), Addr: address},
		Term:      term,
	}
	for _, s := range servers {
		if s.ID != self {
			n.transport.probe(s, heartbeat)
		}
	}
}

func voters(c raft.Configuration) []raft.Server {
	var all []raft.Server
	for _, s := range c.Servers {
		if s.Suffrage == raft.Voter {
			all = append(all, s)
		}
	}
	return all
}

// answerReadIndex answers a follower that asks for the read index.
func (n *Node) answerReadIndex() ([]byte, error) {
	ctx, cancel := context.WithTimeout(n.ctx, 2*n.config.HeartbeatTimeout)
	defer cancel()
	index, err := n.confirmed.Get(ctx)
	return binary.AppendUvarint(nil, index), err
}

// askReadIndex asks the leader for the read index, for all the linearizable reads that wait here.
func (n *Node) askReadIndex(context.Context) (uint64, error) {
	leader := n.Leader()
	switch leader.ID {
	case "":
		return 0, kv.Definite(kv.CodeNoLeader, "no leader is known")
	case n.config.ID:
		return 0, kv.Definite(kv.CodeNoLeader, "this node is becoming the leader")
	}
	answer, err := n.transport.Ask(raft.ServerAddress(leader.Raft), nil)
	if err != nil {
		return 0, kv.Definite(kv.CodeNoLeader, "ask %s for the read index: %v", leader.ID, err)
	}
	index, size := binary.Uvarint(answer)
	if size <= 0 {
		return 0, kv.Definite(kv.CodeNoLeader, "%s responded without a read index", leader.ID)
	}
	return index, nil
}

// A gate records the terms in which this node has committed and applied an entry of its own as
// leader.
type gate struct {
	signal.Broadcast
	term uint64 // guarded by the broadcast's mutex
}

func (g *gate) open(term uint64) {
	g.Announce(func() { g.term = term })
}

// opened reports whether the gate of the given term is open.
func (g *gate) opened(term uint64) bool {
	var now uint64
	g.Look(func() { now = g.term })
	return now == term
}

// wait returns once the gate of the given term is open; it fails when ctx ends.
func (g *gate) wait(ctx context.Context, term uint64) error {
	for {
		var now uint64
		changed := g.Look(func() { now = g.term })
		if now == term {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("wait for the gate of term %d: %w", term, ctx.Err())
		}
	}
}

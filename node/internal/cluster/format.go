package cluster

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// Nodes are upgraded one by one, and a node stops at a log entry that it cannot read. So the leader
// logs a command of a newer format only once every member has named that format in a handshake.
// It records this in the log, and no older node may join afterwards. Until a client needs such a
// command, nothing is recorded, and nodes can go back to the older release.

// requireFormat moves the cluster to the log format that the commands need, or says why it cannot.
func (n *Node) requireFormat(ctx context.Context, commands []command.Command) error {
	format := command.Format1
	for i := range commands {
		format = max(format, commands[i].Format())
	}
	if format == command.Format1 || format <= n.Machine.State().Format() {
		return nil
	}
	if _, err := n.authored(ctx, commands); err != nil {
		return err // an unauthorized request must not prevent a downgrade
	}
	if err := n.changeMembers(ctx, func(ctx context.Context) error { return n.raiseFormat(ctx, format) }); err != nil {
		e := *kv.ErrorOf(err)
		e.Definite = true // the commands were not proposed
		return &e
	}
	return nil
}

// raiseFormat records a log format, if every member understands it.
func (n *Node) raiseFormat(ctx context.Context, format int) error {
	if s, err := n.View(ctx); err != nil || format <= s.Format() {
		return err
	}
	for _, member := range n.configuration().Servers {
		if err := n.checkFormat(ctx, member, format); err != nil {
			return err
		}
	}
	_, err := n.proposer.propose(ctx, command.SetFormat(format))
	if err == nil {
		n.logger.Info("raised the log format", "format", format)
	}
	return err
}

// understands reports whether a member's last handshake named at least the given format.
func (n *Node) understands(member raft.Server, format int) bool {
	known, _ := n.stream.formats.Load(string(member.ID))
	return string(member.ID) == n.config.ID || known != nil && known.(int) >= format
}

// allUnderstand reports whether every member is known to understand a format. It asks no member.
func (n *Node) allUnderstand(format int) bool {
	return !slices.ContainsFunc(n.configuration().Servers, func(member raft.Server) bool { return !n.understands(member, format) })
}

// checkFormat returns an error unless a member understands a format. In doubt, it asks the member.
func (n *Node) checkFormat(ctx context.Context, member raft.Server, format int) error {
	if n.understands(member, format) {
		return nil
	}
	answer, err := n.stream.ask(ctx, string(member.Address), forProbe)
	switch {
	case err != nil || answer.ID != string(member.ID):
		return kv.Definite(kv.CodeUpgradeNeeded,
			"this request needs log format %d, and %s cannot be reached to check that it supports it; start or remove that member", format, member.ID)
	case answer.Format < format:
		return kv.Definite(kv.CodeUpgradeNeeded, "this request needs log format %d, which %s does not support; upgrade that member", format, member.ID)
	}
	return nil
}

// CheckLeader returns an error if the leader is too old for a log format. Such a leader would
// ignore the fields of a forwarded request that it does not know.
func (n *Node) CheckLeader(ctx context.Context, leader LeaderInfo, format int) error {
	if format <= n.Machine.State().Format() {
		return nil
	}
	return n.checkFormat(ctx, raft.Server{ID: raft.ServerID(leader.ID), Address: raft.ServerAddress(leader.Raft)}, format)
}

// checkJoiner returns an error if a node that wants to join cannot read the log.
func (n *Node) checkJoiner(ctx context.Context, joiner welcome) error {
	if joiner.Format >= command.MaxFormat {
		return nil
	}
	if err := n.barrier(ctx); err != nil { // a new format may be logged and not yet applied
		return err
	}
	if format := n.Machine.State().Format(); format > max(joiner.Format, command.Format1) {
		// Older nodes know this code, and give up.
		return kv.Definite(kv.CodeClusterMismatch, "this cluster uses log format %d, which %s does not support; upgrade that node", format, joiner.ID)
	}
	return nil
}

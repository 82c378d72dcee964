package cluster

import (
	"context"

	"rift/node/internal/command"
	"rift/node/internal/state"
)

// Commit has this node, as the leader, carry out commands of whoever asks. Each result has its own
// refusal.
func (n *Node) Commit(ctx context.Context, commands ...command.Command) ([]state.Result, error) {
	if err := n.requireFormat(ctx, commands); err != nil {
		return nil, err
	}
	n.meter(commands...)
	if n.hooks.decide != nil {
		if failed := n.hooks.decide(n.Machine.State(), commands); failed != nil {
			return failed, nil
		}
	}
	a := command.AttemptOf(ctx)
	switch {
	case a == nil:
		return n.commitOnBehalf(ctx, commands)
	case n.hooks.remembered != nil:
		return n.hooks.remembered(ctx, a, commands)
	}
	return n.commitOnBehalf(ctx, []command.Command{a.Once(commands[0])})
}

// commitOnBehalf carries out commands with the rights of whoever asks.
func (n *Node) commitOnBehalf(ctx context.Context, commands []command.Command) ([]state.Result, error) {
	authored, err := n.authored(ctx, commands)
	if err != nil {
		return nil, err
	}
	if err := n.Machine.State().CheckRanges(commands); err != nil {
		return nil, err
	}
	results, err := n.proposer.propose(ctx, authored...)
	if err != nil {
		return nil, err
	}
	return state.EachResult(results)
}

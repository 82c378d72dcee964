package cluster

import (
	"context"

	"rift/node/internal/command"
	"rift/node/internal/state"
)

// ReadTransaction works out a transaction that changes nothing, in one consistent read. It also
// returns the revision that was read.
func (n *Node) ReadTransaction(ctx context.Context, x *command.Transaction) (*state.Outcome, uint64, error) {
	if n.hooks.readTransaction != nil {
		return n.hooks.readTransaction(ctx, x)
	}
	s, err := n.viewFor(ctx, x)
	if err != nil {
		return nil, 0, err
	}
	n.meter(x.Then...)
	return s.Evaluate(x), s.Revision, nil
}

// viewFor returns the state for a linearizable read of all that a transaction looks at.
func (n *Node) viewFor(ctx context.Context, x *command.Transaction) (*state.State, error) {
	s, err := n.View(ctx)
	if err != nil {
		return nil, err
	}
	return s, n.Rules(s).MayReadAll(ctx, x)
}

// WriteTransaction has this node, as the leader, carry out a transaction. It may have been refused.
func (n *Node) WriteTransaction(ctx context.Context, x *command.Transaction) (state.Result, error) {
	if n.hooks.writeTransaction != nil {
		return n.hooks.writeTransaction(ctx, x)
	}
	return n.commitTransaction(ctx, x)
}

func (n *Node) commitTransaction(ctx context.Context, x *command.Transaction) (state.Result, error) {
	results, err := n.Commit(ctx, command.Command{Op: command.OpTxn, Txn: x})
	if err != nil {
		return state.Result{}, err
	}
	return results[0], nil
}

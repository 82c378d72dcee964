package custom

import (
	"context"
	"encoding/json"
	"errors"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/directory"
	"rift/harness/internal/ops"
	"rift/internal/history/exchange"
	"rift/internal/systemfile"
)

// client wraps a driver's client. It treats errors that match a pattern as definite failures, and
// records the name of the node that served each operation.
type client struct {
	harness.Client
	patterns systemfile.Patterns
	nodes    directory.Directory
}

// Invoke executes one operation.
func (c client) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	value, err := c.Client.Invoke(ctx, op)
	if err != nil && c.patterns.Match(err.Error()) && !errors.As(err, new(ops.Unconfirmed)) {
		err = ops.ChangedNothing(err)
	}
	if log := exchange.From(ctx); log != nil && log.Node() != "" {
		n, _ := c.nodes.Find(log.Node())
		log.ServedBy(n.Name)
	}
	return value, err
}

// Warnings describes what the system file seems to overlook in the responses so far.
func (c client) Warnings() []string {
	inner := c.Client
	if own, ok := inner.(ownClient); ok {
		inner = own.program
	}
	if w, ok := inner.(interface{ Warnings() []string }); ok {
		return w.Warnings()
	}
	return nil
}

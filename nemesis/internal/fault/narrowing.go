package fault

import (
	"context"

	"rift/harness/history"
)

type narrowingKey struct{}

// WithNarrowing returns a context with which a fault records in n what it leaves out of its target.
func WithNarrowing(ctx context.Context, n *history.Narrowing) context.Context {
	return context.WithValue(ctx, narrowingKey{}, n)
}

// Narrowing returns the record of a context, or else one that is discarded.
func Narrowing(ctx context.Context) *history.Narrowing {
	if n, ok := ctx.Value(narrowingKey{}).(*history.Narrowing); ok {
		return n
	}
	return new(history.Narrowing)
}

package signal

import (
	"context"
	"runtime"
	"sync"
)

// A Coalescer lets many callers share one answer to the same question, on the condition that the
// question was asked after each of them came. Callers that come while it is being asked share the
// next.
type Coalescer[T any] struct {
	ask func(context.Context) (T, error)

	mu   sync.Mutex
	next *round[T] // not yet asked; nil if nobody waits
	wake chan struct{}
}

type round[T any] struct {
	done   chan struct{}
	answer T
	err    error
}

// NewCoalescer returns a Coalescer whose callers share calls of ask.
func NewCoalescer[T any](ask func(context.Context) (T, error)) *Coalescer[T] {
	return &Coalescer[T]{ask: ask, wake: make(chan struct{}, 1)}
}

// Run asks, round after round, until ctx ends.
func (c *Coalescer[T]) Run(ctx context.Context) {
	for {
		select {
		case <-c.wake:
		case <-ctx.Done():
			return
		}
		runtime.Gosched() // callers that are ready to run join this round
		c.mu.Lock()
		r := c.next
		c.next = nil
		c.mu.Unlock()
		r.answer, r.err = c.ask(ctx)
		close(r.done)
	}
}

// Get returns the answer to a question that is asked after the call.
func (c *Coalescer[T]) Get(ctx context.Context) (T, error) {
	c.mu.Lock()
	r := c.next
	if r == nil {
		r = &round[T]{done: make(chan struct{})}
		c.next = r
		c.wake <- struct{}{} // never blocks: there is one wake for each round
	}
	c.mu.Unlock()
	select {
	case <-r.done:
		return r.answer, r.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}

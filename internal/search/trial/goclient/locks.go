package goclient

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"rift/harness/history"
	"rift/node/lock"
)

// lockTTL is longer than any run, so that no lock is lost while its holder is cut off.
const lockTTL = 100 * time.Hour

// acquire queues for a lock, and returns its fencing token. It gives up soon, since the holder may
// be gone.
func (c *conn) acquire(ctx context.Context, op history.Op) (any, error) {
	type result struct {
		lock *lock.Lock
		err  error
	}
	// Acquire leaves the queue before it returns an error, for however long that takes.
	results := make(chan result)
	c.background.Go(func() {
		waiting, cancel := context.WithTimeout(ctx, c.patience)
		defer cancel()
		l, err := lock.Cluster{Client: c.store}.Acquire(waiting, op.Key, lock.Options{TTL: lockTTL})
		select {
		case results <- result{l, err}:
		case <-ctx.Done():
			if err == nil {
				_ = l.Release(context.Background()) // fails only once the client is closed
			}
		}
	})
	select {
	case <-ctx.Done():
		return nil, didNotHappen(ctx.Err())
	case r := <-results:
		if r.err != nil {
			return nil, didNotHappen(r.err)
		}
		if c.held == nil {
			c.held = make(map[string]*lock.Lock)
		}
		c.held[op.Key] = r.lock
		return r.lock.Token, nil
	}
}

func (c *conn) release(ctx context.Context, op history.Op) (any, error) {
	l := c.held[op.Key]
	if l == nil {
		return nil, didNotHappen(errors.New("not held"))
	}
	delete(c.held, op.Key)
	if err := l.Release(ctx); err != nil {
		return nil, errors.New(err.Error()) // never definite: an earlier attempt may have released it
	}
	return json.RawMessage("null"), nil
}

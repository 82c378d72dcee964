package process

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/history/exchange"
)

// client is one worker's connection. It owns a process, and replaces it when it exits.
type client struct {
	pool  *pool
	child *child // nil if it has none
	line  []byte // buffer for requests
}

// Invoke sends one operation to the process.
func (c *client) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	if err := c.connect(); err != nil {
		return nil, fmt.Errorf("%w (%w)", err, harness.ErrDidNotHappen)
	}
	c.line = appendRequest(c.line[:0], op)
	log := exchange.From(ctx)
	log.Sent(strings.TrimSpace(exchange.Head(c.line)))
	silence := &c.pool.driver.silence
	control := !c.child.asked && op.F != view && op.F != setup && silence.takeControl()
	if control {
		defer c.drop()
	}
	line, err := c.child.exchange(ctx, request{line: c.line, last: control, exitTime: silence.patience()})
	log.Received(exchange.Head(line))
	switch {
	case errors.Is(err, errIdle) && op.F != view:
		silence.suspect(op.F)
	case !control || err == nil:
	case errors.Is(err, errUnread) || ctx.Err() != nil:
		silence.noteControl(false)
	default:
		return nil, errors.New("the client exited without a response once its input was closed")
	}
	if err != nil {
		return nil, c.lost(ctx, line, err)
	}
	a, err := parse(line, op.F)
	if err == nil && c.child.lines.Buffered() > 0 {
		err = errors.New("followed by more output; write exactly one line per operation")
	}
	if err != nil {
		return nil, c.blame("responded with %s, %w", quote(line), err)
	}
	if !c.child.answered.Swap(true) {
		c.pool.works()
	}
	if control {
		silence.noteControl(a.Type == "ok" || a.Type == "mismatch")
	}
	log.ServedBy(a.Node)
	return a.outcome(op, c.pool.driver.refuses)
}

// connect gets a process that waits for an operation.
func (c *client) connect() (err error) {
	if c.child != nil && !c.child.runs() {
		if !c.child.killed() {
			c.pool.driver.trouble.add(fmt.Errorf("exited between operations: %s", c.child.lastWords()))
		}
		c.drop()
	}
	if c.child == nil {
		if c.child, err = c.pool.take(); err != nil {
			return err
		}
	}
	if line := c.child.unasked(); line != nil {
		return c.blame("wrote %s without a request; use standard output only for responses, one per operation", quote(line))
	}
	return nil
}

// lost returns the error for an operation without a response. line is any partial response.
func (c *client) lost(ctx context.Context, line []byte, err error) error {
	if errors.Is(err, errUnread) && ctx.Err() != nil {
		return fmt.Errorf("the client did not read the operation in time: %w%s (%w)", ctx.Err(), c.pool.recentError(), harness.ErrDidNotHappen)
	}
	defer c.drop()
	switch {
	case errors.Is(err, errUnread):
		return fmt.Errorf("the client exited before reading the operation: %s (%w)", c.child.lastWords(), harness.ErrDidNotHappen)
	case errors.Is(err, errLong):
		return c.blame("responded with %s, %w", quote(line), err)
	case ctx.Err() != nil:
		return fmt.Errorf("no response in time, so the client process was killed: %w", ctx.Err())
	}
	err = fmt.Errorf("exited before responding: %s", c.child.lastWords())
	if len(line) > 0 {
		err = fmt.Errorf("exited in the middle of the line %s: %s", quote(line), c.child.lastWords())
	}
	c.pool.driver.trouble.add(err)
	return fmt.Errorf("the client %w", err)
}

// blame kills a process that violated the protocol, and returns the violation.
func (c *client) blame(format string, args ...any) error {
	err := c.pool.driver.trouble.blame(fmt.Errorf(format, args...))
	if c.child != nil {
		c.child.kill()
		c.drop()
	}
	return err
}

// drop gives the process back.
func (c *client) drop() {
	if c.child != nil {
		c.pool.giveBack(c.child)
		c.child = nil
	}
}

// Close stops the process.
func (c *client) Close() error {
	c.drop()
	return nil
}

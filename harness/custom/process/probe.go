package process

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"rift/harness"
	"rift/harness/history"
)

// probeTime is how long a process serves further probes. It is short, since a program need not
// recover from every failure.
const probeTime = time.Second

// A prober is a client that serves probes.
type prober struct {
	client
	expiry *time.Timer // runs while it is idle
	until  time.Time
}

// Probe performs an operation that is not a part of the history, such as a check that a node is
// ready. Probes that follow each other closely share a process, since starting one costs as much as
// hundreds of operations.
func (d *Driver) Probe(ctx context.Context, n harness.Node, op history.Op) (json.RawMessage, error) {
	p, err := d.pool(ctx, n)
	if err != nil {
		return nil, err
	}
	c := p.prober.Swap(nil)
	if c == nil || !c.expiry.Stop() {
		c = &prober{client: client{pool: p}, until: time.Now().Add(d.probeTime)}
	}
	value, err := c.Invoke(ctx, op)
	// As for a worker, an indeterminate operation is the last one of its process.
	left := time.Until(c.until)
	if left <= 0 || err != nil && !errors.Is(err, harness.ErrDidNotHappen) {
		c.drop()
		return value, err
	}
	c.expiry = time.AfterFunc(left, c.drop)
	p.prober.Store(c)
	return value, err
}

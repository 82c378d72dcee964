package system

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strconv"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
)

// enqueue appends a value to a queue, which is stored as a JSON array.
func (c *referenceClient) enqueue(ctx context.Context, op history.Op) (json.RawMessage, error) {
	_, err := c.commit(ctx, nil, []step{set("append", ops.QueuePrefix+op.Key, string(op.Value))})
	return op.Value, err
}

// dequeue removes the first value of a queue and returns it, or null if there is none.
func (c *referenceClient) dequeue(ctx context.Context, op history.Op) (json.RawMessage, error) {
	taken, err := c.take(ctx, op, 1)
	if err != nil || len(taken) == 0 {
		return json.RawMessage("null"), err
	}
	return taken[0], nil
}

// drain removes all values of a queue and returns them.
func (c *referenceClient) drain(ctx context.Context, op history.Op) (json.RawMessage, error) {
	taken, err := c.take(ctx, op, math.MaxInt)
	if err != nil {
		return nil, err
	}
	return json.Marshal(append([]json.RawMessage{}, taken...))
}

// take removes up to n values from the front of a queue. It reads the queue, and then writes the
// rest if no other client has changed it meanwhile.
func (c *referenceClient) take(ctx context.Context, op history.Op, n int) ([]json.RawMessage, error) {
	key := ops.QueuePrefix + op.Key
	now, read, err := c.readKeys(ctx, key)
	if err != nil || !now[0].Found {
		return nil, err
	}
	var values []json.RawMessage
	if err := json.Unmarshal([]byte(now[0].Value), &values); err != nil {
		return nil, fmt.Errorf("%s: the stored value %.60q is not a queue (%w)", op.F, now[0].Value, harness.ErrDidNotHappen)
	}
	n = min(n, len(values))
	if n == 0 {
		return nil, nil
	}
	rest, err := json.Marshal(values[n:])
	if err != nil {
		return nil, fmt.Errorf("%s: %w (%w)", op.F, err, harness.ErrDidNotHappen)
	}
	if _, err := c.commit(ctx, read, []step{set("put", key, string(rest))}); err != nil {
		return nil, err
	}
	return values[:n], nil
}

// lockLease is the length of leases for locks. It is longer than any run, so no lock is lost while
// its holder is silent.
const lockLease = "100h"

// acquire takes a lock for the process, and returns its fencing token. That is a counter or, for a
// lock with a lease, the revision at which its key was created.
func (c *referenceClient) acquire(ctx context.Context, op history.Op) (json.RawMessage, error) {
	lock := ops.LockPrefix + op.Key
	take := set("put", lock, strconv.Itoa(op.Process))
	steps := []step{take, set("add", ops.FencePrefix+op.Key, "1")}
	if c.leased {
		if err := c.openLease(ctx); err != nil {
			return nil, fmt.Errorf("get a lease: %w (%w)", err, harness.ErrDidNotHappen)
		}
		take.Lease = c.lease
		steps = []step{take}
	}
	a, err := c.transact(ctx, transaction{Compare: []comparison{{Key: lock, Revision: new(uint64)}}, Then: steps, Else: []step{get(lock)}})
	switch {
	case refusedWith(err, "lease_not_found"):
		c.lease = ""
		return nil, err
	case err != nil:
		return nil, err
	case !a.Succeeded:
		return nil, fmt.Errorf("held by process %s (%w)", a.Results[0].Value, harness.ErrDidNotHappen)
	case c.leased:
		return json.Marshal(a.Results[0].Revision)
	}
	return a.Results[1].json(), nil
}

// openLease opens the lease for all locks of this client.
func (c *referenceClient) openLease(ctx context.Context) error {
	if c.lease != "" {
		return nil
	}
	got, err := c.do(ctx, attempt.Request{Method: http.MethodPost, Path: "/v1/leases", Query: url.Values{"ttl": {lockLease}}})
	if err != nil {
		return err
	}
	var granted struct{ Lease string }
	if err := json.Unmarshal(got, &granted); err != nil || granted.Lease == "" {
		return fmt.Errorf("unexpected response %q", got)
	}
	c.lease = granted.Lease
	return nil
}

// release releases a lock, if the process holds it.
func (c *referenceClient) release(ctx context.Context, op history.Op) (json.RawMessage, error) {
	return nil, c.deleteOwn(ctx, ops.LockPrefix+op.Key, op.Process)
}

// deleteOwn deletes a key whose value is the process.
func (c *referenceClient) deleteOwn(ctx context.Context, key string, process int) error {
	holder := strconv.Itoa(process)
	a, err := c.transact(ctx, transaction{
		Compare: []comparison{{Key: key, Value: &holder}},
		Then:    []step{{Op: "delete", Key: key}},
	})
	if err == nil && !a.Succeeded {
		err = fmt.Errorf("not held (%w)", harness.ErrDidNotHappen)
	}
	return err
}

// campaign makes the process the leader if there is none. The term is the revision of that write.
func (c *referenceClient) campaign(ctx context.Context, op history.Op) (json.RawMessage, error) {
	key := ops.ElectionPrefix + op.Key
	results, err := c.commit(ctx, map[string]uint64{key: 0}, []step{set("put", key, strconv.Itoa(op.Process))})
	if err != nil {
		return nil, err
	}
	return json.Marshal(results[0].Revision)
}

// resign ends the term of the process, if it leads.
func (c *referenceClient) resign(ctx context.Context, op history.Op) (json.RawMessage, error) {
	return nil, c.deleteOwn(ctx, ops.ElectionPrefix+op.Key, op.Process)
}

// leader returns the term of an election's leader, or null if there is none.
func (c *referenceClient) leader(ctx context.Context, op history.Op) (json.RawMessage, error) {
	now, _, err := c.readKeys(ctx, ops.ElectionPrefix+op.Key)
	if err != nil || !now[0].Found {
		return json.RawMessage("null"), err
	}
	return json.Marshal(now[0].Revision)
}

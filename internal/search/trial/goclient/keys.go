package goclient

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/node/client"
	"rift/node/rpc"
)

func (c *conn) read(ctx context.Context, op history.Op) (any, error) {
	kv, err := c.store.Get(ctx, op.Key)
	if err != nil || kv == nil {
		return nil, err
	}
	return stored(kv.Value), nil
}

func (c *conn) write(ctx context.Context, op history.Op) (any, error) {
	return op.Value, c.put(ctx, op.Key, op.Value)
}

func (c *conn) put(ctx context.Context, key string, value []byte) error {
	w, err := c.writer(ctx)
	if err == nil {
		_, err = w.Put(ctx, key, value)
	}
	return err
}

func (c *conn) delete(ctx context.Context, op history.Op) (any, error) {
	w, err := c.writer(ctx)
	if err == nil {
		_, err = w.Delete(ctx, op.Key)
	}
	return nil, err
}

func (c *conn) cas(ctx context.Context, op history.Op) (any, error) {
	pair, err := argument[[2]json.RawMessage](op)
	if err != nil {
		return nil, err
	}
	condition := &rpc.Compare{Key: op.Key, Target: rpc.Compare_VALUE, Value: pair[0]}
	if string(pair[0]) == "null" {
		condition = &rpc.Compare{Key: op.Key, Target: rpc.Compare_CREATE_REVISION}
	}
	done, err := c.txn(ctx, &rpc.TxnRequest{
		Compare: []*rpc.Compare{condition},
		Then:    []*rpc.Operation{{Kind: rpc.Operation_PUT, Key: op.Key, Value: pair[1]}},
	})
	if err == nil && !done.Succeeded {
		err = harness.ErrMismatch
	}
	return op.Value, err
}

func (c *conn) increment(ctx context.Context, op history.Op) (any, error) {
	done, err := c.txn(ctx, &rpc.TxnRequest{Then: []*rpc.Operation{{Kind: rpc.Operation_ADD, Key: op.Key, Value: op.Value}}})
	if err != nil {
		return nil, err
	}
	return stored(done.Results[0].Value), nil
}

// setPrefix returns the prefix of a set's elements, which have one key each.
func setPrefix(set string) string { return "set/" + set + "/" }

func (c *conn) add(ctx context.Context, op history.Op) (any, error) {
	return op.Value, c.put(ctx, setPrefix(op.Key)+string(op.Value), op.Value)
}

func (c *conn) list(ctx context.Context, op history.Op) (any, error) {
	found, err := c.store.Range(ctx, client.Prefix(setPrefix(op.Key)))
	if err != nil {
		return nil, err
	}
	elements := make([]any, len(found.Kvs))
	for i, kv := range found.Kvs {
		elements[i] = stored(kv.Value)
	}
	return elements, nil
}

// putTTL writes a value with a lease of its own. The operation's value is [value, time to live].
func (c *conn) putTTL(ctx context.Context, op history.Op) (any, error) {
	pair, err := argument[[2]json.RawMessage](op)
	if err != nil {
		return nil, err
	}
	ttl, err := argument[history.Duration](history.Op{F: op.F, Value: pair[1]})
	if err != nil {
		return nil, err
	}
	lease, err := c.store.Grant(ctx, time.Duration(ttl))
	if err != nil {
		return nil, didNotHappen(fmt.Errorf("get a lease: %w", err))
	}
	_, err = lease.Put(ctx, op.Key, pair[0])
	return op.Value, err
}

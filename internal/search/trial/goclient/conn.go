package goclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/node/client"
	"rift/node/lock"
	"rift/node/rpc"
)

// A conn is one worker's client.
type conn struct {
	store, admin *client.Client

	sessions bool            // write in a session
	session  *client.Session // nil until the first write, and after it has expired

	patience time.Duration         // how long to wait for a lock or a change
	held     map[string]*lock.Lock // by name

	revision uint64 // the newest one that this client knows of
	stream   *stream

	background sync.WaitGroup // goroutines that end once store is closed
}

type function func(*conn, context.Context, history.Op) (any, error)

var functions = map[string]function{
	"read": (*conn).read, "write": (*conn).write, "delete": (*conn).delete, "cas": (*conn).cas,
	"add": (*conn).add, "list": (*conn).list, "put-ttl": (*conn).putTTL, "increment": (*conn).increment,
	"acquire": (*conn).acquire, "release": (*conn).release,
	"revise": (*conn).revise, "read-at": (*conn).readAt, "compact": (*conn).compact, "watch": (*conn).watch,
}

// Invoke executes one operation. It believes the client whenever that calls a failure definite, so
// a wrong claim shows as a violation.
func (c *conn) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	f, ok := functions[op.F]
	if !ok {
		return nil, didNotHappen(fmt.Errorf("unsupported function %q", op.F))
	}
	result, err := f(c, ctx, op)
	if failed, ok := errors.AsType[*client.Error](err); ok {
		if failed.Code == "session_expired" {
			c.session = nil
		}
		if failed.Definite {
			err = didNotHappen(err)
		}
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(result)
}

// didNotHappen marks err as a definite failure.
func didNotHappen(err error) error {
	if errors.Is(err, harness.ErrDidNotHappen) {
		return err
	}
	return fmt.Errorf("%w (%w)", err, harness.ErrDidNotHappen)
}

// Close closes the connections. The locks that the worker holds stay locked.
func (c *conn) Close() error {
	err := errors.Join(c.store.Close(), c.admin.Close())
	for _, l := range c.held {
		_ = l.Release(context.Background()) // stops its goroutine, and then fails
	}
	c.background.Wait()
	return err
}

// A writer is a client or a session.
type writer interface {
	Put(ctx context.Context, key string, value []byte) (uint64, error)
	Delete(ctx context.Context, key string) (bool, error)
	Txn(ctx context.Context, r *rpc.TxnRequest) (*rpc.TxnResponse, error)
}

func (c *conn) writer(ctx context.Context) (writer, error) {
	if !c.sessions {
		return c.store, nil
	}
	if c.session == nil {
		opened, err := c.store.OpenSession(ctx, 0)
		if err != nil {
			return nil, didNotHappen(fmt.Errorf("open a session: %w", err))
		}
		c.session = opened
	}
	return c.session, nil
}

func (c *conn) txn(ctx context.Context, r *rpc.TxnRequest) (*rpc.TxnResponse, error) {
	w, err := c.writer(ctx)
	if err != nil {
		return nil, err
	}
	return w.Txn(ctx, r)
}

// argument decodes the value of an operation.
func argument[T any](op history.Op) (value T, err error) {
	if err = json.Unmarshal(op.Value, &value); err != nil {
		err = didNotHappen(fmt.Errorf("%s: invalid value %s: %w", op.F, op.Value, err))
	}
	return value, err
}

// stored returns a value from the store. Workloads write only JSON; anything else becomes a string.
func stored(value []byte) any {
	if json.Valid(value) {
		return json.RawMessage(value)
	}
	return string(value)
}

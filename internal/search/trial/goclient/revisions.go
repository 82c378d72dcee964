package goclient

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness/history"
	"rift/node/client"
	"rift/node/rpc"
)

// revisedPrefix is the prefix of the keys of the workloads revisions and watch.
const revisedPrefix = "revised/"

// A change is a write of a key, in the format of those workloads.
type change struct {
	Key      string `json:"key"`
	Value    any    `json:"value"`
	Revision uint64 `json:"revision"`
	Version  uint64 `json:"version"`
}

func changeOf(kv *rpc.KeyValue) change {
	return change{strings.TrimPrefix(kv.Key, revisedPrefix), stored(kv.Value), kv.ModRevision, kv.Version}
}

// changes has the changes from one revision to another, or all keys at one revision.
type changes struct {
	From uint64   `json:"from,omitempty"`
	To   uint64   `json:"to"`
	Told []change `json:"told"`
}

// revise writes a value to some keys in one transaction, and returns its revision.
func (c *conn) revise(ctx context.Context, op history.Op) (any, error) {
	write, err := argument[struct {
		Keys  []string
		Value json.RawMessage
	}](op)
	if err != nil {
		return nil, err
	}
	var request rpc.TxnRequest
	for _, key := range write.Keys {
		request.Then = append(request.Then, &rpc.Operation{Kind: rpc.Operation_PUT, Key: revisedPrefix + key, Value: write.Value})
	}
	done, err := c.txn(ctx, &request)
	if err != nil {
		return nil, err
	}
	c.revision = max(c.revision, done.Revision)
	return done.Revision, nil
}

// back returns the revision that an operation names: n before the newest one that the client
// knows, but at least 1.
func (c *conn) back(op history.Op) (uint64, error) {
	if c.revision == 0 {
		return 0, didNotHappen(errors.New("this client knows no revision yet"))
	}
	n, err := argument[uint64](op)
	return c.revision - min(n, c.revision-1), err
}

// readAt reads all keys, now or some revisions back.
func (c *conn) readAt(ctx context.Context, op history.Op) (any, error) {
	request := client.Prefix(revisedPrefix)
	if given := string(op.Value); given != "" && given != "null" {
		revision, err := c.back(op)
		if err != nil {
			return nil, err
		}
		request.Revision, request.Serializable = revision, true
	}
	found, err := c.store.Range(ctx, request)
	if err != nil {
		return nil, err
	}
	c.revision = max(c.revision, found.Revision)
	all := changes{To: found.Revision, Told: []change{}}
	for _, kv := range found.Kvs {
		all.Told = append(all.Told, changeOf(kv))
	}
	return all, nil
}

func (c *conn) compact(ctx context.Context, op history.Op) (any, error) {
	if c.revision == 0 { // compactions are too rare to waste one
		if _, err := c.readAt(ctx, history.Op{}); err != nil {
			return nil, didNotHappen(err)
		}
	}
	revision, err := c.back(op)
	if err != nil {
		return nil, err
	}
	return revision, c.admin.Compact(ctx, revision)
}

// A stream is a watch that stays open between operations.
type stream struct {
	next    uint64        // the first revision that no operation has returned
	arrived chan struct{} // with room for one
	ended   chan error    // with room for one

	mu     sync.Mutex
	unread []change
}

// watch returns the changes that have arrived since the last call.
func (c *conn) watch(ctx context.Context, _ history.Op) (any, error) {
	if c.stream == nil {
		if err := c.openStream(ctx); err != nil {
			return nil, err
		}
	}
	select {
	case err := <-c.stream.ended:
		c.stream = nil
		return nil, err
	case <-c.stream.arrived:
	case <-time.After(c.patience):
	case <-ctx.Done():
	}
	return c.stream.take(), nil
}

// openStream watches from the next revision on, until the client is closed.
func (c *conn) openStream(ctx context.Context) error {
	all := client.Prefix(revisedPrefix)
	all.CountOnly = true
	now, err := c.store.Range(ctx, all)
	if err != nil {
		return err
	}
	s := &stream{next: now.Revision + 1, arrived: make(chan struct{}, 1), ended: make(chan error, 1)}
	request := &rpc.WatchRequest{Key: all.Key, RangeEnd: all.RangeEnd, StartRevision: s.next}
	c.stream = s
	c.background.Go(func() { s.ended <- c.store.Watch(context.Background(), request, nil, s.add) })
	return nil
}

func (s *stream) add(e *rpc.Event) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unread = append(s.unread, changeOf(e.Kv))
	select {
	case s.arrived <- struct{}{}:
	default:
	}
	return nil
}

// take removes the unread changes, except those of the newest revision, which may have more.
func (s *stream) take() changes {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := changes{From: s.next, Told: []change{}}
	if len(s.unread) > 0 {
		s.next = s.unread[len(s.unread)-1].Revision
		n := slices.IndexFunc(s.unread, func(c change) bool { return c.Revision == s.next })
		taken.Told, s.unread = append(taken.Told, s.unread[:n]...), s.unread[n:]
	}
	taken.To = s.next - 1
	return taken
}

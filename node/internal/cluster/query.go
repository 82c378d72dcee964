package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
	"rift/node/internal/state"
	"rift/node/internal/watch"
)

// freshness knows since when the node's own state has been complete.
type freshness struct {
	mu sync.Mutex
	// everything acknowledged before this, by the node's monotonic clock, is in its state
	at time.Time
	// if that has seen this log entry; raft can restore a snapshot that the node was ahead of
	index uint64
}

// note records that a state includes everything acknowledged before a given time.
func (f *freshness) note(at time.Time, s *state.State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if at.After(f.at) {
		f.at, f.index = at, s.Index
	}
}

func (f *freshness) last() (at time.Time, index uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.at, f.index
}

// unknownAge is the age of a state that the node knows nothing about.
const unknownAge time.Duration = -1

// local returns the node's state, and its age: it has everything that was acknowledged longer ago
// than that.
func (n *Node) local() (*state.State, time.Duration) {
	at, index := n.fresh.last()
	s := n.Machine.State()
	if at.IsZero() || s.Index < index {
		return s, unknownAge
	}
	return s, time.Since(at)
}

// Read returns a state of the requested consistency, and its age, which is 0 if it is linearizable.
func (n *Node) Read(ctx context.Context, how state.Reading) (*state.State, time.Duration, error) {
	if how.Serializable || how.MaxStale > 0 {
		if n.waiting() {
			return nil, 0, n.errWaiting()
		}
		s, age := n.local()
		if age == unknownAge || age > n.config.HeartbeatTimeout || how.MaxStale > 0 && age > how.MaxStale/2 {
			n.refresh()
		}
		young := age != unknownAge && age < how.MaxStale || n.hooks.unbounded != nil && n.hooks.unbounded()
		if how.MaxStale == 0 || young {
			return s, age, nil
		}
	}
	s, err := n.View(ctx)
	if err != nil && how.MaxStale > 0 {
		return nil, 0, kv.Definite(kv.CodeTooStale, "this node's data may be older than %s, and the leader cannot be reached: %v", how.MaxStale, err)
	}
	return s, 0, err
}

// refresh has keepFresh find out that the node's state is complete.
func (n *Node) refresh() {
	select {
	case n.stale <- struct{}{}:
	default: // it will
	}
}

// keepFresh contacts the leader after a stale read, so that later ones are known to be fresher. It
// does nothing on a node without reads.
func (n *Node) keepFresh(ctx context.Context) {
	for {
		select {
		case <-n.stale:
			_, _ = n.View(ctx) // if it fails, the state keeps aging
		case <-ctx.Done():
			return
		}
	}
}

// Query reads keys from one consistent state of this node.
func (n *Node) Query(ctx context.Context, q state.Query) (*state.Answer, error) {
	s, age, err := n.Read(ctx, q.Reading)
	if err != nil {
		return nil, err
	}
	a, err := n.AnswerFrom(ctx, s, &q)
	if err != nil {
		return nil, err
	}
	a.Age = age
	return a, nil
}

// AnswerFrom runs a query on a state, if the caller may read the keys.
func (n *Node) AnswerFrom(ctx context.Context, s *state.State, q *state.Query) (*state.Answer, error) {
	if err := n.Rules(s).MayRead(ctx, q.From, q.To); err != nil {
		return nil, err
	}
	if q.Revision > s.Revision && n.hooks.early != nil && n.hooks.early() {
		return s.Query(q, q.Revision, n.load.Holding(ctx))
	}
	if s.Shards != nil && !(n.Machine.Defects.StaleMap && q.To == q.From+"\x00") {
		n.meter(command.Command{Op: command.OpGet, Key: q.From})
		return s.QueryOwned(q, shard.LimitOf(ctx), n.load.Holding(ctx))
	}
	revision, err := s.Readable(q.Revision)
	if err != nil {
		return nil, err
	}
	return s.Query(q, revision, n.load.Holding(ctx))
}

// RangeFrom runs a get of a range on a state, if the caller may read the keys.
func (n *Node) RangeFrom(ctx context.Context, s *state.State, c *command.Command) (*state.RangeAnswer, error) {
	if err := n.Rules(s).MayRead(ctx, c.Key, c.Range.To); err != nil {
		return nil, err
	}
	return s.Range(c, n.load.Holding(ctx))
}

// Watch starts a watch, which the caller must close. If the revision is compacted, the error has
// the first revision that can still be watched.
func (n *Node) Watch(ctx context.Context, want watch.Request) (*watch.Watcher, error) {
	if n.Machine.State().Auth.On() { // the permission may have just been granted
		s, err := n.View(ctx)
		if err == nil {
			err = s.MayRead(ctx, want.From, want.To)
		}
		if err != nil {
			return nil, err
		}
	}
	if want.Revision == 0 {
		s, err := n.View(ctx)
		if err != nil {
			return nil, err
		}
		if refused := s.CheckOwned(want.From, want.To, shard.LimitOf(ctx)); refused != nil {
			return nil, refused
		}
		want.Revision = s.Revision + 1
	}
	if n.hooks.resumeAt != nil {
		want.Revision = n.hooks.resumeAt(want.Revision)
	}
	return n.hub.WatchWithin(want, shard.LimitOf(ctx))
}

// Lookup reads one key; revision 0 is the newest. The bug dirty-read has its hook here.
func (n *Node) Lookup(ctx context.Context, key string, how state.Reading, revision uint64) (*state.Answer, error) {
	if n.hooks.peek != nil && revision == 0 {
		if a := n.hooks.peek(key); a != nil {
			return a, nil
		}
	}
	q := state.Query{Reading: how, Revision: revision}
	q.From, q.To = state.One(key)
	return n.Query(ctx, q)
}

// Peeks reports whether reads of single keys are not answered from a state, which is a bug.
func (n *Node) Peeks() bool { return n.hooks.peek != nil }

// ReadTransaction evaluates a read-only transaction on one consistent state. It also returns the
// revision that was read.
func (n *Node) ReadTransaction(ctx context.Context, x *command.Transaction) (*state.Outcome, uint64, error) {
	if n.hooks.readTransaction != nil {
		return n.hooks.readTransaction(ctx, x)
	}
	s, err := n.viewFor(ctx, x)
	if err != nil {
		return nil, 0, err
	}
	n.meter(x.Then...)
	return s.Evaluate(x), s.Revision, nil
}

// viewFor returns the state for a linearizable read of all that a transaction looks at.
func (n *Node) viewFor(ctx context.Context, x *command.Transaction) (*state.State, error) {
	s, err := n.View(ctx)
	if err != nil {
		return nil, err
	}
	return s, n.Rules(s).MayReadAll(ctx, x)
}

// WriteTransaction commits a transaction on this node, which must be the leader. The result may be
// a refusal.
func (n *Node) WriteTransaction(ctx context.Context, x *command.Transaction) (state.Result, error) {
	if n.hooks.writeTransaction != nil {
		return n.hooks.writeTransaction(ctx, x)
	}
	return n.commitTransaction(ctx, x)
}

func (n *Node) commitTransaction(ctx context.Context, x *command.Transaction) (state.Result, error) {
	if refused := n.Machine.State().CheckPastReads(x); refused != nil {
		return state.Result{}, refused
	}
	results, err := n.Commit(ctx, command.Command{Op: command.OpTxn, Txn: x})
	if err != nil {
		return state.Result{}, err
	}
	return results[0], nil
}

// Watched returns the ranges that are watched on this node, except those that the caller may not
// read. It needs a leader only if authentication is on.
func (n *Node) Watched(ctx context.Context) ([]watch.Range, error) {
	if !n.Machine.State().Auth.On() {
		return n.hub.Watched(), nil
	}
	s, err := n.View(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.Allowed(ctx, (*auth.Policy).Known); err != nil {
		return nil, err
	}
	hidden := func(r watch.Range) bool { return s.MayRead(ctx, r.From, r.To) != nil }
	return slices.DeleteFunc(n.hub.Watched(), hidden), nil
}

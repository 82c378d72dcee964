package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// dirtyRead lets reads on the leader see writes that are only in its own log. If such a write is
// then lost, a client has read a value that never was; and a reader elsewhere still sees the old
// one.
func dirtyRead(n *Node) {
	o := state.NewOverlay(n.Machine)
	n.hooks.peek = o.Peek
	n.hooks.logged = func(batch []*proposal) (settled func()) {
		for _, p := range batch {
			o.Show(p.commands)
		}
		return func() {
			for _, p := range batch {
				o.Hide(p.commands)
			}
		}
	}
}

// fracturedRead reads the keys of a transaction one after the other. Each of these reads is
// linearizable, but between two of them others write: the transaction sees half of what they did.
func fracturedRead(n *Node) {
	n.hooks.readTransaction = func(ctx context.Context, x *command.Transaction) (*state.Outcome, uint64, error) {
		return state.ReadOneByOne(x, func() (*state.State, error) { return n.View(ctx) })
	}
}

// splitClockLease lets a leader serve reads on a lease: no other leader can be elected for a while
// after a quorum has answered. That much is sound; but this lease's end is a time of day. When the
// wall clock is set back, the lease lasts as much longer, and a leader that was deposed meanwhile
// serves old values.
func splitClockLease(n *Node) {
	l := &clockLease{node: n, wall: n.wallClock()}
	n.hooks.trust = l.holds
}

// A clockLease is the time until which this node takes its own state for current.
type clockLease struct {
	node *Node
	wall func() time.Time

	mu    sync.Mutex
	until time.Time // without a monotonic reading
}

// holds extends the lease, if this node is the leader, and reports whether it lasts.
func (l *clockLease) holds() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if end := l.end(); end.After(l.until) {
		l.until = end
	}
	return l.wall().Before(l.until)
}

// end returns LeaseTimeout after the last time that a majority of voters acknowledged this leader.
func (l *clockLease) end() time.Time {
	sent, ok := l.node.heardByQuorum()
	if !ok {
		return time.Time{}
	}
	return sent.Round(0).Add(l.node.config.LeaseTimeout) // Round strips the monotonic reading
}

// heardByQuorum is the latest time at which this node, as the leader, sent something that a
// majority of the voters has answered, each its own message; false if there is none.
func (n *Node) heardByQuorum() (time.Time, bool) {
	term := n.raft.CurrentTerm()
	if n.raft.State() != raft.Leader || !n.gate.opened(term) {
		return time.Time{}, false
	}
	all := voters(n.configuration())
	sent := []time.Time{time.Now()} // by itself
	for _, v := range all {
		if last, _ := n.transport.contacts.with(v.ID); string(v.ID) != n.config.ID && last.term == term {
			sent = append(sent, last.sent)
		}
	}
	quorum := len(all)/2 + 1
	if len(sent) < quorum {
		return time.Time{}, false
	}
	slices.SortFunc(sent, func(a, b time.Time) int { return b.Compare(a) })
	return sent[quorum-1], true
}

// staleRead serves every read from the local state machine. Followers lag, and a leader that was
// cut off does not know that it was deposed: both answer with values that were overwritten long
// ago.
func staleRead(n *Node) { n.hooks.trust = func() bool { return true } }

// hungRead leaks a lock on an error path: once a read-only transaction has failed for want of a
// leader, all later ones wait until they time out. Other requests are served as usual.
func hungRead(n *Node) {
	var leaked atomic.Bool
	n.hooks.readTransaction = func(ctx context.Context, x *command.Transaction) (*state.Outcome, uint64, error) {
		if leaked.Load() {
			<-ctx.Done()
			return nil, 0, kv.Definite(kv.CodeTimeout, "the transaction did not get its turn in time")
		}
		s, err := n.viewFor(ctx, x)
		if err != nil {
			leaked.CompareAndSwap(false, n.Leader().ID == "")
			return nil, 0, err
		}
		return s.Evaluate(x), s.Revision, nil
	}
}

// staleRevisionRead takes what the node has for what there was at the revision that a read names,
// although the node has not seen that revision yet: a follower that lags answers with what was
// overwritten before.
func staleRevisionRead(n *Node) { n.hooks.early = func() bool { return true } }

// unboundedStale serves a bounded-staleness read from local state of any age, so a partitioned node
// keeps serving.
func unboundedStale(n *Node) { n.hooks.unbounded = func() bool { return true } }

// watchGap treats a watch's start revision as already delivered, so a resumed watch misses one
// revision.
func watchGap(n *Node) {
	n.hooks.resumeAt = func(revision uint64) uint64 { return revision + 1 }
}

// zombieLeader serves reads on a lease, like split-clock-lease, but with its own clock, which sums
// the durations of its rounds and discounts a long one. So that clock stands still while the
// process is paused. A leader that resumes after being replaced briefly believes that it still has
// a quorum. Without pauses the lease is sound: it is half the election timeout.
func zombieLeader(n *Node) {
	z := &zombie{node: n}
	n.hooks.trust, n.hooks.background = z.trusts, z.run
}

const (
	zombieRound  = 5 * time.Millisecond
	zombieHiccup = 20 * time.Millisecond // the most that a round counts for
)

// A zombie keeps a lease by the sum of its rounds.
type zombie struct {
	node *Node
	now  atomic.Int64 // nanoseconds
	end  atomic.Int64 // of the lease
}

func (z *zombie) trusts() bool { return z.now.Load() < z.end.Load() }

func (z *zombie) run(ctx context.Context) {
	tick := time.NewTicker(zombieRound)
	defer tick.Stop()
	for last := time.Now(); ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		now := time.Now()
		z.now.Add(int64(min(now.Sub(last), zombieHiccup)))
		last = now
		if left := z.node.config.LeaseTimeout/2 - z.silence(now); left > 0 {
			z.end.Store(z.now.Load() + int64(left))
		}
	}
}

// silence returns how long ago this leader sent the last message that a majority of voters
// acknowledged. On a follower it is infinite.
func (z *zombie) silence(now time.Time) time.Duration {
	n := z.node
	sent, ok := n.heardByQuorum()
	if !ok {
		return n.config.LeaseTimeout
	}
	return now.Sub(sent)
}

// fuzzyBackup scans the live keys, slowly, instead of one version of them.
func fuzzyBackup(n *Node) {
	n.hooks.backedUp = func(s *state.State) *state.State {
		time.Sleep(n.config.HeartbeatTimeout / 2)
		return s.WithSecondHalfOf(n.Machine.State())
	}
}

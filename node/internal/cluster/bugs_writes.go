package cluster

import (
	"context"
	"sync"
	"time"

	"rift/node/internal/command"
	"rift/node/internal/state"
)

// casRace compares first, on the leader, and then writes without a condition. Two clients whose
// comparisons both come before either's write is applied both succeed.
func casRace(n *Node) { n.hooks.decide = (*state.State).CompareOutside }

// dirtyAbort rolls back only half: of a transaction that fails, because a comparison does not hold
// or an operation is refused, the earlier half of the writes stays.
func dirtyAbort(n *Node) { n.Machine.Defects.DirtyAbort = true }

// doubleRetry keeps session results on the leader instead of in the state machine. The next leader
// does not have them, nor does the same one before a write completes, so a retried write is applied
// again.
func doubleRetry(n *Node) {
	type done struct {
		command.Attempt
		results []state.Result
	}
	var mu sync.Mutex
	latest := map[uint64]done{} // by session
	n.hooks.remembered = func(ctx context.Context, a *command.Attempt, commands []command.Command) ([]state.Result, error) {
		mu.Lock()
		known := latest[a.Session]
		mu.Unlock()
		if known.Sequence == a.Sequence {
			return known.results, nil
		}
		results, err := n.commitOnBehalf(ctx, commands)
		if err == nil && results[0].Refusal() == nil {
			mu.Lock()
			latest[a.Session] = done{*a, results}
			mu.Unlock()
		}
		return results, err
	}
}

// lateRevoke refreshes the permissions once a second, like a cache in front of the store. For that
// long, revocations and grants have no effect.
func lateRevoke(n *Node) {
	n.Machine.Defects.LateRevoke = true
	n.hooks.rules = (&staleRules{}).of
}

// staleRules keeps a state for a second.
type staleRules struct {
	mu    sync.Mutex
	kept  *state.State
	since time.Time
}

func (r *staleRules) of(s *state.State) *state.State {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.kept == nil || !r.kept.Auth.On() || time.Since(r.since) > time.Second {
		r.kept, r.since = s, time.Now()
	}
	return r.kept
}

// lostAck answers unconditional puts and deletes as soon as the leader has taken them into its own
// log. If it is killed or cut off before a majority has them, they are gone; and until the majority
// has them, other clients read the old value.
func lostAck(n *Node) { n.hooks.logged = n.acknowledgeEarly }

func (n *Node) acknowledgeEarly(batch []*proposal) (settled func()) {
	guess := n.Machine.State().Guess()
	for _, p := range batch {
		if results, sure := guess(p.commands); sure {
			p.finish(results, nil)
		}
	}
	return func() {}
}

// lostUpdate computes appends and adds on the leader, from what has been applied there, and then
// writes the results. Two clients that append at the same time both find the old array, and the
// later write wipes out the earlier one.
func lostUpdate(n *Node) { n.hooks.decide = (*state.State).UpdateOutside }

// missedWrite makes one member skip one write that all others apply. Only reads from that member
// reveal it.
func missedWrite(n *Node) {
	if n.config.ID == "n2" {
		n.Machine.Defects.MissedWrite = 100
	}
}

// writeSkew gives transactions snapshot isolation: each is worked out against the state at its
// start, and when it is applied, only the keys that it writes are checked for changes since; if
// there are any, it starts again. Two transactions that read what the other writes, and write
// different keys, both succeed (Berenson et al., A Critique of ANSI SQL Isolation Levels, 1995,
// A5B).
func writeSkew(n *Node) { n.validateOnly(state.WrittenKeys) }

// phantom is writeSkew, but also checks the keys that a transaction has read. It still misses a key
// that another one inserts into a range (Berenson et al., A3).
func phantom(n *Node) { n.validateOnly(state.TouchedKeys) }

// validateOnly makes transactions optimistic, and checks only some keys for conflicts.
func (n *Node) validateOnly(keys state.Validation) {
	n.hooks.writeTransaction = func(ctx context.Context, x *command.Transaction) (state.Result, error) {
		return state.WriteUnderSnapshot(x, keys,
			func() (*state.State, error) { return n.viewFor(ctx, x) },
			func(blind *command.Transaction) (state.Result, error) { return n.commitTransaction(ctx, blind) })
	}
}

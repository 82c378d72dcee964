package state

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
)

// A Machine implements raft.BatchingFSM. It is a thin shell: it decodes log entries, applies them
// in a transition, and publishes the resulting state.
type Machine struct {
	current atomic.Pointer[State]

	// OnCluster is called on Raft's goroutine when the cluster ID becomes known.
	OnCluster func(id string)
	Defects   defects
	Trace     *Tracer
	store     *Store

	published chan struct{} // has one element if there is a state that the watch hub has not seen

	Restores atomic.Uint64 // snapshots restored so far

	mu      sync.Mutex
	waiters map[*waiter]struct{}
}

// ErrStaleTerm is the result of a proposal that was logged in a different term than it was proposed
// in. Every replica skips such an entry, so it definitely did not happen.
var ErrStaleTerm = fmt.Errorf("proposed in an earlier term: %w", raft.ErrNotLeader)

// NewMachine returns an empty state machine.
func NewMachine() *Machine {
	m := &Machine{waiters: map[*waiter]struct{}{}, published: make(chan struct{}, 1), OnCluster: func(string) {}}
	m.current.Store(newState())
	return m
}

// KeepIn makes the machine keep its states in a store. Call it before applying anything.
func (m *Machine) KeepIn(store *Store) {
	m.store = store
	m.current.Store(store.newState())
}

// State returns the newest published state.
func (m *Machine) State() *State { return m.current.Load() }

// Published signals that there is a new state. The channel is meant for a single receiver.
func (m *Machine) Published() <-chan struct{} { return m.published }

// Apply applies one log entry. Raft prefers ApplyBatch.
func (m *Machine) Apply(l *raft.Log) any { return m.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch applies committed log entries, and publishes only the final state, so that the
// commands of one proposal become visible together. The result of a command entry is a []Result or
// ErrStaleTerm.
//
// Every replica skips an entry that was logged in a different term than its proposer believed it
// led. The library can let a deposed leader log a client's command in its successor's term
// (hashicorp/raft issue 695). The transport's SetHeartbeatHandler closes that race; this check
// ensures that anything that still slips through is never acknowledged.
//
// Once the LSM store has failed, nothing more is applied, and every result is its error.
func (m *Machine) ApplyBatch(logs []*raft.Log) []any {
	if !m.store.isLSM() {
		return m.applyBatch(logs)
	}
	var answers []any
	if err := m.store.guard(func() error { answers = m.applyBatch(logs); return nil }); err != nil {
		return slices.Repeat([]any{err}, len(logs))
	}
	return answers
}

func (m *Machine) applyBatch(logs []*raft.Log) []any {
	answers := make([]any, len(logs))
	t := m.transition(m.State())
	for i, l := range logs {
		if t.compact > 0 { // the space freed must not depend on how entries are batched
			t = m.transition(t.commit())
		}
		switch l.Type {
		case raft.LogCommand:
			if m.Defects.MissedWrite == l.Index {
				s := t.commit()
				t = m.transition(s)
				answers[i] = applyEntry(s.transition(), l) // on a discarded copy
				break
			}
			answers[i] = applyEntry(t, l)
		case raft.LogConfiguration:
			configuration := raft.DecodeConfiguration(l.Data)
			t.retain(func(id string) bool {
				return slices.ContainsFunc(configuration.Servers, func(s raft.Server) bool { return string(s.ID) == id })
			})
		}
		t.next.Index = l.Index
	}
	next := t.commit()
	m.publish(next)
	m.Trace.applied(logs, next)
	return answers
}

func (m *Machine) transition(from *State) *transition {
	t := from.transition()
	t.defects, t.flushes = m.Defects, true
	return t
}

// applyEntry panics if it cannot decode an entry, since a replica that skipped it would silently
// diverge.
func applyEntry(t *transition, l *raft.Log) any {
	e, err := command.DecodeEntry(l.Data)
	if err != nil {
		panic(fmt.Sprintf("log entry %d (term %d): %v", l.Index, l.Term, err))
	}
	if e.Term != l.Term {
		return ErrStaleTerm
	}
	t.full = t.next.full()
	results := make([]Result, len(e.Commands))
	for i := range e.Commands {
		results[i] = t.authorized(&e.Commands[i])
	}
	return results
}

func (m *Machine) publish(next *State) {
	previous := m.current.Swap(next)
	select {
	case m.published <- struct{}{}:
	default: // a signal is already pending
	}
	if next.Cluster != previous.Cluster {
		m.OnCluster(next.Cluster)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for w := range m.waiters {
		if next.Index >= w.index {
			w.state <- next // never blocks: it has room for one
			delete(m.waiters, w)
		}
	}
}

// A waiter waits for a state that has seen the log entry with the index.
type waiter struct {
	index uint64
	state chan *State
}

// Wait returns a state that includes the log entry with the given index. A later call to State may
// return an older one, since Raft can restore a snapshot that the node was already past.
func (m *Machine) Wait(ctx context.Context, index uint64) (*State, error) {
	if s := m.State(); s.Index >= index {
		return s, nil
	}
	m.mu.Lock()
	if s := m.State(); s.Index >= index { // published before the lock was taken
		m.mu.Unlock()
		return s, nil
	}
	w := &waiter{index, make(chan *State, 1)}
	m.waiters[w] = struct{}{}
	m.mu.Unlock()
	select {
	case s := <-w.state:
		return s, nil
	case <-ctx.Done():
		m.mu.Lock()
		delete(m.waiters, w)
		m.mu.Unlock()
		return nil, ctx.Err()
	}
}

// Snapshot hands the current state to raft, which writes it out while newer ones are published.
func (m *Machine) Snapshot() (raft.FSMSnapshot, error) {
	return snapshot{m.State(), m.Trace, m.store}, nil
}

// Restore replaces the state with a snapshot.
func (m *Machine) Restore(r io.ReadCloser) error {
	defer r.Close()
	s, err := m.Defects.readSnapshot(r, m.store)
	if err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	m.Restores.Add(1)
	m.State().discard()
	m.publish(s)
	m.Trace.state("restore", s)
	return nil
}

// Replay returns the state that follows s once each has passed log entries to apply. It works on a
// copy, so the entries need not be committed.
func (m *Machine) Replay(s *State, each func(apply func(*raft.Log) error) error) (*State, error) {
	// Successive states share their changelog and their keyspace, so s cannot have two successors.
	r, w := io.Pipe()
	var writing sync.WaitGroup
	writing.Go(func() {
		defer w.Close() // also if the disk fails, which ends the goroutine
		w.CloseWithError(s.WriteSnapshot(w))
	})
	copied, err := ReadSnapshot(r, m.store)
	r.Close()
	writing.Wait()
	if err != nil {
		return nil, err
	}
	scratch := NewMachine()
	scratch.store = m.store
	scratch.current.Store(copied)
	defer func() { scratch.State().discard() }()
	err = each(func(l *raft.Log) error {
		scratch.Apply(l)
		return m.store.guard(func() error { return nil })
	})
	if err != nil {
		return nil, err
	}
	return scratch.State(), nil
}

// Waiting returns the number of blocked calls to Wait.
func (m *Machine) Waiting() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.waiters)
}

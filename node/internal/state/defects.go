package state

import (
	"cmp"
	"slices"
	"sync"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
	"rift/node/values"
)

// defects are the state machine's planted bugs, each named after its bug. A correct node has none.
type defects struct {
	DirtyAbort   bool   // a transaction that fails leaves the earlier half of its writes
	LateRevoke   bool   // commands are applied without checking permissions
	MissedWrite  uint64 // the log entry with this index is left out; 0: none
	SnapshotDrop bool   // a restored snapshot misses the keys that were written last
	StaleMap     bool   // a group serves keys that it does not own
	// a snapshot is restored despite its checksum, as far as it can be read
	TornSnapshot bool

	DeniedWrite      bool // a command is applied although it is denied
	LeaseLeak        bool // a lease that ends keeps the last of several keys
	LostRenewal      bool // a renewal does not extend its lease
	StickyLease      bool // a put without a lease keeps the key's old one
	TornValue        bool // a value is cut to whole blocks
	WatchHidesDelete bool // watches omit the deletions of keys that exist again
}

// spoil applies the bugs that change an item before it is stored.
func (t *transition) spoil(key string, it *item) {
	const block = 4096
	if t.defects.StickyLease && it.lease == 0 {
		old, _ := t.keys.Get(key).copy()
		it.lease = old.lease
	}
	if t.defects.TornValue {
		if v := it.value.String(); len(v) > block {
			it.value = values.Of(v[:len(v)/block*block])
		}
	}
}

// Recreated reports whether a change deleted a key that exists again. Only the bug
// watch-hides-delete asks.
func (s *State) Recreated(c *Change) bool {
	_, exists := s.get(c.key)
	return exists && c.now.version == 0
}

// leaveHalf keeps the earlier half of the writes of a transaction that has failed: because a
// comparison does not hold, or because an operation is refused.
func (t *transition) leaveHalf(x *command.Transaction, d *draft) {
	if !d.Succeeded {
		d = d.base.evaluate(&command.Transaction{Then: x.Then}, d.before)
	}
	t.keep(d.revision, d.writes[:(len(d.writes)+1)/2], nil)
}

// dropNewest removes the keys that were written last: a twentieth of all, but at least five.
func (s *State) dropNewest() {
	var keys []string
	s.keys.Scan(func(key string, _ *item) bool { keys = append(keys, key); return true })
	slices.SortFunc(keys, func(a, b string) int { return cmp.Compare(s.keys.Get(b).revision, s.keys.Get(a).revision) })
	left := s.keys.Edit()
	for _, key := range keys[:min(len(keys), max(5, len(keys)/20))] {
		lost, _ := left.Remove(key)
		s.hash -= lost.hash
	}
	s.keys = left.Tree
}

// The functions below evaluate commands outside the state machine, which only planted bugs do.

// CompareOutside compares, and then drops the conditions. It returns the result of the first one
// that does not hold.
func (s *State) CompareOutside(commands []command.Command) (failed []Result) {
	for i := range commands {
		c := &commands[i]
		if c.Condition == command.Always {
			continue
		}
		old, exists := s.get(c.Key)
		if !holds(c, old, exists) {
			return []Result{{Existed: exists, value: old.value, Revision: old.modified(), Cluster: s.Revision}}
		}
		c.Condition = command.Always
	}
	return nil
}

// UpdateOutside turns the appends and adds of transactions into puts of what they would make of
// this state.
func (s *State) UpdateOutside(commands []command.Command) (failed []Result) {
	for i := range commands {
		if x := commands[i].Txn; x != nil {
			commands[i].Txn = &command.Transaction{Compare: x.Compare, Then: s.blindly(x.Then), Otherwise: s.blindly(x.Otherwise)}
		}
	}
	return nil
}

func (s *State) blindly(steps []command.Command) []command.Command {
	d := s.evaluate(&command.Transaction{Then: steps}, s.get)
	blind := make([]command.Command, len(steps))
	for i, c := range steps {
		// what is refused stays, and is refused again
		if (c.Op == command.OpAppend || c.Op == command.OpAdd) && i < len(d.Steps) {
			c.Op, c.Value = command.OpPut, d.Steps[i].Value
		}
		blind[i] = c
	}
	return blind
}

// Guess returns a function that applies commands in order to a copy of the state. Its results match
// the state machine's for certain only if no command has a condition.
func (s *State) Guess() func(commands []command.Command) (results []Result, sure bool) {
	t := s.transition()
	return func(commands []command.Command) (results []Result, sure bool) {
		results, sure = make([]Result, len(commands)), true
		for i := range commands {
			sure = sure && commands[i].Condition == command.Always && commands[i].Op != command.OpTxn
			results[i] = t.apply(&commands[i])
		}
		return results, sure
	}
}

// ReadOneByOne evaluates a transaction, reading each key from a different state.
func ReadOneByOne(x *command.Transaction, view func() (*State, error)) (*Outcome, uint64, error) {
	s, err := view()
	if err != nil {
		return nil, 0, err
	}
	d := s.evaluate(x, func(key string) (item, bool) {
		if err == nil {
			var now *State
			if now, err = view(); err == nil {
				s = now
			}
		}
		return s.get(key)
	})
	return &d.Outcome, s.Revision, err
}

// Validation says which keys WriteUnderSnapshot checks for changes.
type Validation uint8

// The validations.
const (
	WrittenKeys Validation = iota
	TouchedKeys            // also the keys that were compared or read, alone or in a range
)

// WriteUnderSnapshot runs a transaction under snapshot isolation. It evaluates it on the state that
// view returns, and commits its writes if the keys have not changed since. Otherwise it retries.
func WriteUnderSnapshot(x *command.Transaction, keys Validation, view func() (*State, error), commit func(*command.Transaction) (Result, error)) (Result, error) {
	for {
		s, err := view()
		if err != nil {
			return Result{}, err
		}
		d := s.evaluate(x, s.get)
		if d.Refused != nil || len(d.writes) == 0 {
			return Result{Cluster: s.Revision, Txn: &d.Outcome}, nil
		}
		blind := d.blind()
		if keys == TouchedKeys {
			for _, key := range d.touched(x) {
				blind.Compare = append(blind.Compare, d.unchanged(key))
			}
		}
		done, err := commit(blind)
		if err != nil || done.Refusal() != nil {
			return done, err
		}
		if done.Txn.Succeeded {
			for i := range d.Steps {
				if d.Steps[i].Revision == d.revision {
					d.Steps[i].Revision = done.Cluster
				}
			}
			return Result{Applied: true, Cluster: done.Cluster, Txn: &d.Outcome}, nil
		}
	}
}

// blind returns a transaction that makes the same writes if none of their keys has changed.
func (d *draft) blind() *command.Transaction {
	x := &command.Transaction{}
	for _, w := range d.writes {
		x.Compare = append(x.Compare, d.unchanged(w.key))
		c := command.Command{Op: command.OpPut, Key: w.key, Value: w.value.String()}
		if !w.exists {
			c = command.Command{Op: command.OpDelete, Key: w.key}
		}
		x.Then = append(x.Then, c)
	}
	return x
}

// unchanged returns the condition that a key is as the transaction found it.
func (d *draft) unchanged(key string) command.Command {
	old, _ := d.before(key)
	return command.Command{Op: command.OpGet, Key: key, Condition: command.IfRevision, PrevRevision: old.modified()}
}

// touched returns the keys that x compares or uses by name, and those that its ranges returned.
func (d *draft) touched(x *command.Transaction) (keys []string) {
	for i := range x.Compare {
		if x.Compare[i].Range == nil {
			keys = append(keys, x.Compare[i].Key)
		}
	}
	for _, s := range d.Steps {
		switch {
		case s.Range != nil:
			for _, it := range s.Range.Items {
				keys = append(keys, it.Key)
			}
		case s.Txn == nil:
			keys = append(keys, s.Key)
		}
	}
	return keys
}

// An overlay exposes uncommitted writes to readers, for the bug dirty-read.
type overlay struct {
	machine *Machine
	mu      sync.Mutex
	pending map[string]pendingItem
}

type pendingItem struct {
	item
	exists bool
	by     *command.Command
}

// NewOverlay returns an overlay of m without pending writes.
func NewOverlay(m *Machine) *overlay { return &overlay{machine: m, pending: map[string]pendingItem{}} }

// Show exposes the writes of commands, until Hide is called with the same slice.
func (o *overlay) Show(commands []command.Command) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := range commands {
		c := &commands[i]
		if c.Op != command.OpPut && c.Op != command.OpDelete {
			continue
		}
		s := o.machine.State()
		old, exists := s.get(c.Key)
		if seen, ok := o.pending[c.Key]; ok {
			old, exists = seen.item, seen.exists
		}
		if holds(c, old, exists) {
			o.pending[c.Key] = pendingItem{item{value: values.Of(c.Value), revision: s.Revision + 1}, c.Op == command.OpPut, c}
		}
	}
}

// Hide undoes Show.
func (o *overlay) Hide(commands []command.Command) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := range commands {
		if key := commands[i].Key; o.pending[key].by == &commands[i] {
			delete(o.pending, key)
		}
	}
}

// Peek returns the pending write of a key, or nil.
func (o *overlay) Peek(key string) *Answer {
	o.mu.Lock()
	defer o.mu.Unlock()
	p, known := o.pending[key]
	if !known {
		return nil
	}
	a := &Answer{Revision: o.machine.State().Revision}
	if p.exists {
		a.Items = []kv.Item{p.item.shown(key)}
	}
	return a
}

// Resurrect adds the deleted keys of a span to a batch, with the last values that the history has.
// Only the bug merge-resurrect does that.
func (s *State) Resurrect(b *shard.Batch, span shard.Span) {
	for c := range s.ChangesAfter(s.HistoryBase()) {
		if _, exists := s.get(c.key); exists || c.now.version == 0 || !span.Has(s.Shards.Position(c.key)) {
			continue
		}
		b.Entries = slices.DeleteFunc(b.Entries, func(e shard.Entry) bool { return string(e.Key) == c.key })
		b.Entries = append(b.Entries, s.entry(c.key, c.now))
	}
}

// WithSecondHalfOf returns s with the values of a later state for the second half of its keys. Only
// the bug fuzzy-backup does that.
func (s *State) WithSecondHalfOf(later *State) *State {
	t, skip := s.transition(), later.Len()/2
	// The machine is still appending to the last chunk of the changelog, so take a copy.
	if l, used := &t.next.log, int(t.next.log.next%chunkSize); l.disk == nil && used > 0 {
		last, own := len(l.chunks)-1, &chunk{used: used}
		copy(own.changes[:used], l.chunks[last].changes[:used])
		l.chunks = append(l.chunks[:last:last], own)
	}
	later.keys.Scan(func(key string, it *item) bool {
		if skip--; skip < 0 && it.revision > s.Revision {
			t.change(&command.Command{Op: command.OpPut, Key: key, Value: it.value.String()})
		}
		return true
	})
	return t.commit()
}

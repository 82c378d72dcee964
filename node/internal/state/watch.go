package state

import (
	"context"
	"math"
	"sync"
	"time"

	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// A Watch says which changes somebody wants to hear of: those of the keys from From, included, to
// To, excluded (an empty To is the end; see Below, and One), from a revision on.
type Watch struct {
	From, To string
	Revision uint64 // the first whose changes are wanted; 0: the next one
	Previous bool   // events tell what the key held before
}

// An Event is one change of one key.
type Event struct {
	// "put" or "delete", after which the item has only its key and the revision at which it went
	Type    string `json:"type"`
	kv.Item        // as it is after the change
	// what the key held before, if it existed and that was asked for
	Previous *kv.Item `json:"previous,omitempty"`
}

// Events are what a watcher hears at a time: all that it asked for up to a revision, and not yet
// heard of. Those of one revision are never in two parts. The next watch can go on at Revision+1,
// on any node. Watchers that want the same share them: nobody may change them.
type Events struct {
	Events   []Event `json:"events"` // in the order of their revisions
	Revision uint64  `json:"revision"`

	after   uint64 // the revision behind which they begin
	encode  sync.Once
	message any // what Encoded has made of them
	failed  error
}

// Encoded returns what encode makes of the events. It is called once for all watchers that share
// them.
func (e *Events) Encoded(encode func(*Events) (any, error)) (any, error) {
	e.encode.Do(func() { e.message, e.failed = encode(e) })
	return e.message, e.failed
}

// maxEvents is how many events, and maxEventBytes how many bytes of values, call for a new part at
// the next revision.
const (
	maxEvents     = 1000
	maxEventBytes = 1 << 20
	// maxShared bounds the bytes of values in a part that is kept for other watchers.
	maxShared = 64 << 10
)

// A Watcher reads the changelog, which all watchers share, at its own pace: it costs a place in the
// list of those who are to be woken, and no memory for events. It belongs to one goroutine.
type Watcher struct {
	hub    *Hub
	watch  Watch
	limit  shard.Span
	same   *audience // itself, and whoever else wants the same keys
	heard  uint64    // all changes up to this revision have been told, or are not wanted
	caught bool      // whatever comes behind heard is announced by wake
	// wake has the revision of the first wanted change since it was last emptied, or an earlier
	// one.
	wake   chan uint64
	notify func() // see Notify; guarded by the hub's mutex
}

// Watch begins a watch at want.Revision, which must not be 0.
func (h *Hub) Watch(want Watch) (*Watcher, error) { return h.WatchWithin(want, shard.Span{}) }

// WatchWithin is like Watch. In a group of shards, it watches only the keys within the limit.
func (h *Hub) WatchWithin(want Watch, limit shard.Span) (*Watcher, error) {
	w := &Watcher{hub: h, watch: want, limit: limit, heard: want.Revision - 1, wake: make(chan uint64, 1)}
	h.add(w)
	if _, err := w.resume(h.machine.State()); err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

// lost is the error of a watcher that has heard everything up to a revision, and to whom what
// follows can no longer be told.
func (l *changelog) lost(heard uint64) *kv.Error {
	e := kv.Definite(kv.CodeCompacted, "the changes after revision %d have been compacted; read what there is at revision %d, and watch from %d on", heard, l.compacted, l.compacted+1)
	e.Revision = l.compacted + 1
	return e
}

// Heard returns the revision up to which the watcher has heard all that it wants.
func (w *Watcher) Heard() uint64 { return w.heard }

// Close ends the watch.
func (w *Watcher) Close() { w.hub.remove(w) }

// Next waits for events. When ctx ends before there are any, it returns none, and the revision up
// to which there were none. Its errors are definite, and say in Revision where to go on: the
// watcher was so slow that what it has not heard is forgotten, or the node shuts down.
func (w *Watcher) Next(ctx context.Context) (*Events, error) { return w.NextBefore(ctx, nil) }

// NextBefore is Next for callers that also want no events when late has something.
func (w *Watcher) NextBefore(ctx context.Context, late <-chan time.Time) (*Events, error) {
	for {
		w.advance()
		events, err := w.scan(ctx, math.MaxUint64)
		if err != nil || len(events.Events) > 0 {
			return events, err
		}
		select {
		case first := <-w.wake:
			w.awake(first)
		case <-w.hub.closing:
			e := kv.Definite(kv.CodeShuttingDown, "the node is shutting down; watch another one from revision %d on", w.heard+1)
			e.Revision = w.heard + 1
			return nil, e
		case <-ctx.Done():
			return w.nothing(), nil
		case <-late:
			return w.nothing(), nil
		}
	}
}

// Notify has f called whenever Poll may have new events, so that one goroutine can serve many
// watchers. It must not block.
func (w *Watcher) Notify(f func()) {
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	w.notify = f
}

// Poll returns the next events up to a revision, without waiting. If more is true, it must be
// called again even if there is no notification.
func (w *Watcher) Poll(ctx context.Context, last uint64) (events *Events, more bool, err error) {
	w.advance()
	events, err = w.scan(ctx, last)
	return events, !w.caught, err
}

// nothing is how far the watcher is, with no events.
func (w *Watcher) nothing() *Events {
	w.advance()
	return &Events{Events: []Event{}, Revision: w.heard}
}

// advance passes over what is not wanted, as far as the hub has looked. Without it, whoever waits
// for long for a key that rarely changes would seem slow.
func (w *Watcher) advance() {
	// before wake is looked at: what is wanted of this has gone there
	announced := w.hub.announced.Load()
	select {
	case first := <-w.wake:
		w.awake(first)
	default:
		if w.caught {
			w.heard = max(w.heard, announced)
		}
	}
}

// awake notes that there is something to scan, from a revision on.
func (w *Watcher) awake(first uint64) {
	if w.caught {
		w.heard, w.caught = max(w.heard, first-1), false
	}
}

// scan collects the events that the node's state has behind what was heard, up to a revision.
func (w *Watcher) scan(ctx context.Context, last uint64) (*Events, error) {
	s := w.hub.machine.State()
	if err := s.MayRead(ctx, w.watch.From, w.watch.To); err != nil {
		e := kv.ErrorOf(err) // by a state that has all the events which would follow
		e.Revision = w.heard + 1
		return nil, e
	}
	tenures, err := w.resume(s)
	if err != nil {
		return nil, err
	}
	if s.Shards != nil {
		return w.scanOwned(s, tenures, last)
	}
	if part := w.same.newest(w.watch.Previous).Load(); part != nil && part.after == w.heard && part.Revision <= last {
		w.heard, w.caught = part.Revision, false // there may be more by now
		return part, nil
	}
	part, bytes := w.collect(s, last, func(*change) bool { return true })
	if w.caught && len(part.Events) > 0 && bytes <= maxShared {
		w.same.newest(w.watch.Previous).Store(part)
	}
	return part, nil
}

// collect returns the next visible events up to a revision, and the bytes of their values.
func (w *Watcher) collect(s *State, last uint64, visible func(*change) bool) (*Events, int) {
	part := &Events{Events: []Event{}, after: w.heard}
	keys := keyRange{w.watch.From, w.watch.To}
	bytes := 0
	for c := range s.changesAfter(w.heard) {
		full := len(part.Events) >= maxEvents || bytes >= maxEventBytes
		if c.now.revision > last || full && c.now.revision > part.Events[len(part.Events)-1].Revision {
			w.heard, w.caught = c.now.revision-1, false
			part.Revision = w.heard
			return part, bytes
		}
		if keys.has(c.key) && visible(c) {
			part.Events = append(part.Events, c.event(w.watch.Previous))
			bytes += c.now.value.Len()
			if w.watch.Previous && c.before != nil {
				bytes += c.before.value.Len()
			}
		}
	}
	w.heard, w.caught = max(w.heard, s.Revision), true // raft can restore an older state
	part.Revision = w.heard
	return part, bytes
}

func (c *change) event(previous bool) Event {
	e := Event{Type: "put", Item: c.now.shown(c.key)}
	if c.now.version == 0 {
		e.Type = "delete"
	}
	if before, existed := c.before.copy(); previous && existed {
		it := before.shown(c.key)
		e.Previous = &it
	}
	return e
}

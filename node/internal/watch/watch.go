// Package watch delivers the changes of the state machine to watchers.
//
// No events are queued. Each [Watcher] reads the state's changelog at its own pace, and the [Hub]
// only wakes those whose keys have changed. So a slow watcher costs no memory and never delays a
// write; it fails once the changes that it has not read are compacted.
package watch

import (
	"cmp"
	"context"
	"math"
	"sort"
	"sync"
	"time"

	"rift/node/internal/kv"
	"rift/node/internal/shard"
	"rift/node/internal/state"
)

// A Request selects the changes of the keys in [From, To), starting at a revision. An empty To
// means no end.
type Request struct {
	From, To string
	Revision uint64 // the first revision to deliver; 0 means the next one
	Previous bool   // include the replaced item in each event
}

// Events is a batch of changes that is complete up to Revision. A revision is never split between
// batches, so a watch can resume at Revision+1 on any node. Watchers share batches, so they must
// not be modified.
type Events struct {
	Events   []state.Event `json:"events"` // in the order of their revisions
	Revision uint64        `json:"revision"`

	after   uint64 // the batch starts after this revision
	encode  sync.Once
	message any // the result of Encoded
	failed  error
}

// Encoded returns the result of encode, which is called only once for all watchers that share the
// batch.
func (e *Events) Encoded(encode func(*Events) (any, error)) (any, error) {
	e.encode.Do(func() { e.message, e.failed = encode(e) })
	return e.message, e.failed
}

// A batch ends at the next revision once it has maxEvents events or state.MaxEventBytes of values.
const (
	maxEvents = 1000
	// maxShared bounds the bytes of values in a batch that is kept for other watchers.
	maxShared = 64 << 10
)

// A Watcher reads the shared changelog at its own pace, and buffers no events. It must be used by
// one goroutine at a time.
type Watcher struct {
	hub      *Hub
	request  Request
	limit    shard.Span
	cohort   *cohort // all watchers of the same keys
	heard    uint64  // all relevant changes up to this revision have been returned
	caughtUp bool    // wake will announce any change after heard
	// wake holds a revision no later than the first relevant change since it was last drained.
	wake   chan uint64
	notify func() // see Notify; guarded by the hub's mutex
}

// Watch starts a watch at want.Revision, which must not be 0.
func (h *Hub) Watch(want Request) (*Watcher, error) { return h.WatchWithin(want, shard.Span{}) }

// WatchWithin is like Watch. In a group of shards, it watches only the keys within the limit.
func (h *Hub) WatchWithin(want Request, limit shard.Span) (*Watcher, error) {
	w := &Watcher{hub: h, request: want, limit: limit, heard: want.Revision - 1, wake: make(chan uint64, 1)}
	h.add(w)
	if _, err := w.resume(h.machine.State()); err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

// Heard returns the revision up to which all events have been returned.
func (w *Watcher) Heard() uint64 { return w.heard }

// Close ends the watch.
func (w *Watcher) Close() { w.hub.remove(w) }

// Next waits for events. If ctx ends first, it returns an empty batch with the revision reached. It
// fails if unread changes were compacted, or if the node shuts down. Errors are definite, and their
// Revision is where to resume.
func (w *Watcher) Next(ctx context.Context) (*Events, error) { return w.NextBefore(ctx, nil) }

// NextBefore is like Next, but also returns an empty batch when late fires.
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
			e := kv.Definite(kv.CodeShuttingDown, "the node is shutting down; resume the watch on another node from revision %d", w.heard+1)
			e.Revision = w.heard + 1
			return nil, e
		case <-ctx.Done():
			return w.nothing(), nil
		case <-late:
			return w.nothing(), nil
		}
	}
}

// Notify arranges for f to be called whenever Poll may have new events, so that one goroutine can
// serve many watchers. The function must not block.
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
	return events, !w.caughtUp, err
}

// nothing returns an empty batch with the watcher's progress.
func (w *Watcher) nothing() *Events {
	w.advance()
	return &Events{Events: []state.Event{}, Revision: w.heard}
}

// advance skips irrelevant revisions, as far as the hub has announced. Without it, the watcher of a
// rarely changed key would fall behind compaction.
func (w *Watcher) advance() {
	// Load this before checking wake, which then has any relevant change up to it.
	announced := w.hub.announced.Load()
	select {
	case first := <-w.wake:
		w.awake(first)
	default:
		if w.caughtUp {
			w.heard = max(w.heard, announced)
		}
	}
}

// awake notes that there are changes to scan, starting at a revision.
func (w *Watcher) awake(first uint64) {
	if w.caughtUp {
		w.heard, w.caughtUp = max(w.heard, first-1), false
	}
}

// scan collects the events after w.heard, up to a revision.
func (w *Watcher) scan(ctx context.Context, last uint64) (*Events, error) {
	s := w.hub.machine.State()
	if err := s.MayRead(ctx, w.request.From, w.request.To); err != nil {
		e := kv.ErrorOf(err) // checked on the state that the events would come from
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
	if part := w.cohort.newest(w.request.Previous).Load(); part != nil && part.after == w.heard && part.Revision <= last {
		w.heard, w.caughtUp = part.Revision, false // there may be more by now
		return part, nil
	}
	part, bytes := w.collect(s, last, func(c *state.Change) bool { return !w.hub.machine.Defects.WatchHidesDelete || !s.Recreated(c) })
	if w.caughtUp && len(part.Events) > 0 && bytes <= maxShared {
		w.cohort.newest(w.request.Previous).Store(part)
	}
	return part, nil
}

// collect returns the next visible events up to a revision, and the bytes of their values.
func (w *Watcher) collect(s *state.State, last uint64, visible func(*state.Change) bool) (*Events, int) {
	part := &Events{Events: []state.Event{}, after: w.heard}
	keys := kv.Range{From: w.request.From, To: w.request.To}
	bytes := 0
	for c := range s.ChangesAfter(w.heard) {
		full := len(part.Events) >= maxEvents || bytes >= state.MaxEventBytes
		if c.Revision() > last || full && c.Revision() > part.Events[len(part.Events)-1].Revision {
			w.heard, w.caughtUp = c.Revision()-1, false
			part.Revision = w.heard
			return part, bytes
		}
		if keys.Has(c.Key()) && visible(c) {
			part.Events = append(part.Events, c.Event(w.request.Previous))
			bytes += c.ValueBytes(w.request.Previous)
		}
	}
	w.heard, w.caughtUp = max(w.heard, s.Revision), true // raft can restore an older state
	part.Revision = w.heard
	return part, bytes
}

// resume returns the tenures of the watcher's next revision, if the state is a group's. It fails if
// the changes of that revision are another group's, compacted, or lost in a restore.
func (w *Watcher) resume(s *state.State) ([]shard.Tenure, error) {
	tenures, refused := s.Tenures(kv.Range{From: w.request.From, To: w.request.To}, w.limit, w.heard+1)
	if refused != nil {
		refused.Revision = cmp.Or(refused.Revision, w.heard+1)
		return nil, refused
	}
	if len(tenures) > 0 {
		ready := tenures[0].Ready
		for _, t := range tenures {
			ready = min(ready, t.Ready)
		}
		w.heard = max(w.heard, ready)
	}
	if base := s.HistoryBase(); w.heard < base {
		e := kv.Definite(kv.CodeCompacted,
			"the changes after revision %d have been compacted; read the keys at revision %d, then watch from %d", w.heard, base, base+1)
		e.Revision = base + 1
		return nil, e
	}
	if refused := s.CheckGaps(w.heard); refused != nil {
		refused.Revision++ // as after a compaction, the watch resumes after the revision to read
		return nil, refused
	}
	return tenures, nil
}

// scanOwned is scan for a group. It leaves out copies, and stops where a tenure ends.
func (w *Watcher) scanOwned(s *state.State, tenures []shard.Tenure, last uint64) (*Events, error) {
	end := uint64(shard.Now)
	for _, t := range tenures {
		end = min(end, cmp.Or(t.End, shard.Now))
	}
	part, _ := w.collect(s, min(last, end-1), func(c *state.Change) bool {
		t := shard.Search(tenures, s.Shards.Position(c.Key()))
		return t != nil && c.Revision() > t.Ready
	})
	if w.heard < end-1 {
		return part, nil
	}
	w.heard, w.caughtUp, part.Revision = end-1, false, end-1
	if len(part.Events) == 0 {
		if _, err := w.resume(s); err != nil {
			return nil, err
		}
	}
	return part, nil
}

// Between returns the events after one revision and up to another. If that leaves out nothing, it
// returns e, whose encoding thus stays shared.
func (e *Events) Between(after, last uint64) *Events {
	behind := func(revision uint64) int {
		return sort.Search(len(e.Events), func(i int) bool { return e.Events[i].Revision > revision })
	}
	first := behind(after)
	if first == 0 && last >= e.Revision {
		return e
	}
	return &Events{Events: e.Events[first:max(first, behind(last))], Revision: min(e.Revision, last)}
}

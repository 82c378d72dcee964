// Package feed serves any number of equal watches from one watch on the nodes.
//
// A feed polls for changes when one of its watchers has had all that it holds, and keeps the latest
// ones for the others. A watcher that falls further behind gets a feed of its own, and returns when
// it has caught up. So a slow watcher neither delays the others nor misses a change.
package feed

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"
	"sync"
	"time"

	"rift/node/internal/kv"
	"rift/node/internal/watch"
)

const (
	// maxBytes is about how much a feed keeps besides its latest part.
	maxBytes = 1 << 20
	// fullPart is the number of events at which a node ends a part.
	fullPart = 1000
	// overhead is what an event or a part counts for besides keys and values.
	overhead = 256
	// linger is how long a feed waits for a watcher to ask for more, as long polls do.
	linger = time.Second
)

// A Poll returns the next changes. It must return within seconds even if there are none.
type Poll func(context.Context, watch.Request) (*watch.Events, error)

// A Hub has the feeds of a gateway.
type Hub struct {
	poll    Poll
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu    sync.Mutex        // also guards the feeds
	feeds map[topic][]*feed // oldest first
}

// A topic is what watchers must have in common to share a feed.
type topic struct {
	watch         watch.Request // without a revision
	authorization string
}

// A feed holds all changes of a topic after the revision start and up to end.
type feed struct {
	start, end uint64
	present    uint64 // its end when it first caught up with the cluster; 0 until then
	parts      []*watch.Events
	bytes      int
	replaying  bool          // its last part was full, so it may be far behind
	err        error         // why it has failed
	changed    chan struct{} // closed after the next poll; nil without waiters
	demand     chan struct{} // has an element if that poll has not begun
}

// NewHub returns a hub whose feeds call poll, with the context values of their first watcher.
func NewHub(poll Poll) *Hub {
	h := &Hub{poll: poll, feeds: map[topic][]*feed{}}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	return h
}

// Close ends all watches.
func (h *Hub) Close() {
	h.mu.Lock()
	h.cancel()
	h.mu.Unlock()
	h.running.Wait()
}

// Feeds returns the number of feeds.
func (h *Hub) Feeds() (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, list := range h.feeds {
		n += len(list)
	}
	return n
}

// find returns the most advanced feed that has, or will soon get, a watcher's next changes. It
// starts one if there is none. The caller holds h.mu.
func (h *Hub) find(ctx context.Context, w *Watcher) *feed {
	t, after := w.topic, w.heard
	var best *feed
	for _, f := range h.feeds[t] {
		fits := f.start <= after && (after <= f.end || !f.replaying) && (w.served || !f.replayed(after))
		if fits && (best == nil || f.end > best.end) {
			best = f
		}
	}
	if best != nil {
		return best
	}
	f := &feed{start: after, end: after, demand: make(chan struct{}, 1)}
	h.feeds[t] = append(h.feeds[t], f)
	h.running.Go(func() { h.run(ctx, t, f) })
	return f
}

// replayed reports whether the feed has passed a revision while it was catching up. A restore may
// have skipped such a revision, and only the nodes can tell a new watcher that it has.
func (f *feed) replayed(revision uint64) bool {
	return f.start < revision && revision < cmp.Or(f.present, f.end)
}

// run polls for a feed until it fails or is no longer needed.
func (h *Hub) run(ctx context.Context, t topic, f *feed) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(h.ctx, cancel)()
	var err error
	for w := t.watch; err == nil && f.awaitDemand(ctx); {
		w.Revision = f.end + 1
		var part *watch.Events
		if part, err = h.poll(ctx, w); err == nil {
			h.mu.Lock()
			f.add(part)
			f.wake()
			h.mu.Unlock()
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	f.err = err
	f.wake()
	h.feeds[t] = slices.DeleteFunc(h.feeds[t], func(other *feed) bool { return other == f })
	if len(h.feeds[t]) == 0 {
		delete(h.feeds, t)
	}
}

// awaitDemand reports whether a watcher asks for more in time.
func (f *feed) awaitDemand(ctx context.Context) bool {
	select {
	case <-f.demand:
		return true
	case <-time.After(linger):
	case <-ctx.Done():
	}
	return false
}

// more asks for a poll, and returns a channel that is closed after it.
func (f *feed) more() <-chan struct{} {
	if f.changed == nil {
		f.changed = make(chan struct{})
		f.demand <- struct{}{}
	}
	return f.changed
}

func (f *feed) wake() {
	if f.changed != nil {
		close(f.changed)
		f.changed = nil
	}
}

// add appends the result of a poll, and drops the oldest parts if there are too many.
func (f *feed) add(part *watch.Events) {
	f.end = max(f.end, part.Revision)
	f.replaying = len(part.Events) >= fullPart || size(part) >= maxBytes
	if f.present == 0 && !f.replaying {
		f.present = f.end
	}
	if len(part.Events) == 0 {
		return
	}
	for f.bytes > maxBytes {
		f.start, f.bytes = f.parts[0].Revision, f.bytes-size(f.parts[0])
		f.parts[0], f.parts = nil, f.parts[1:]
	}
	f.parts, f.bytes = append(f.parts, part), f.bytes+size(part)
}

// after returns all that the feed has after a revision.
func (f *feed) after(revision uint64) *watch.Events {
	parts := f.parts[sort.Search(len(f.parts), func(i int) bool { return f.parts[i].Revision > revision }):]
	if len(parts) == 1 { // watchers that keep up share it
		return parts[0].Between(revision, math.MaxUint64)
	}
	all := &watch.Events{Revision: f.end}
	for _, part := range parts {
		all.Events = append(all.Events, part.Events...)
	}
	return all.Between(revision, math.MaxUint64)
}

func size(part *watch.Events) int {
	n := overhead
	for i := range part.Events {
		for _, it := range [...]*kv.Item{&part.Events[i].Item, part.Events[i].Previous} {
			if it != nil {
				n += len(it.Key) + len(it.Value) + overhead
			}
		}
	}
	return n
}

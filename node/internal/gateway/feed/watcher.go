package feed

import (
	"context"
	"time"

	"rift/node/internal/kv"
	"rift/node/internal/state"
	"rift/node/internal/watch"
)

// A Watcher is a position in the changes of a topic. It belongs to one goroutine, and need not be
// closed.
type Watcher struct {
	hub    *Hub
	topic  topic
	heard  uint64
	served bool  // heard comes from a feed, and not from the client
	last   *feed // the one that it has last waited for
}

// Watch begins a watch at w.Revision, which must not be 0. It shares feeds only with watches that
// have the same authorization.
func (h *Hub) Watch(w watch.Request, authorization string) *Watcher {
	heard := w.Revision - 1
	w.Revision = 0
	return &Watcher{hub: h, topic: topic{w, authorization}, heard: heard}
}

// Heard returns the revision up to which the watcher has had all changes.
func (w *Watcher) Heard() uint64 { return w.heard }

// NextBefore waits for events. It returns none if ctx ends or late fires first. Its errors are
// definite, and say in Revision where to resume.
func (w *Watcher) NextBefore(ctx context.Context, late <-chan time.Time) (*watch.Events, error) {
	for {
		part, changed, err := w.take(ctx)
		if changed == nil {
			return part, err
		}
		select {
		case <-changed:
			continue
		case <-ctx.Done():
		case <-late:
		}
		return &watch.Events{Events: []state.Event{}, Revision: w.heard}, nil
	}
}

// take returns the next events, or else a channel to wait on.
func (w *Watcher) take(ctx context.Context) (*watch.Events, <-chan struct{}, error) {
	h := w.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ctx.Err() != nil {
		return nil, nil, w.fail(kv.Definite(kv.CodeShuttingDown, "the gateway is shutting down; resume the watch on another one from revision %d", w.heard+1))
	}
	// A feed that has failed at another revision says nothing about this one.
	if f := w.last; f != nil && f.err != nil && f.end == w.heard {
		return nil, nil, w.fail(f.err)
	}
	f := h.find(ctx, w)
	for w.heard < f.end {
		part := f.after(w.heard)
		if w.heard, w.served = part.Revision, true; len(part.Events) > 0 {
			return part, nil, nil
		}
	}
	w.last = f
	return nil, f.more(), nil
}

func (w *Watcher) fail(cause error) error {
	e := *kv.ErrorOf(cause)
	if e.Definite = true; e.Code != kv.CodeCompacted {
		e.Revision = w.heard + 1
	}
	return &e
}

package feed

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"rift/internal/base/bubble"
	"rift/node/internal/kv"
	"rift/node/internal/state"
	"rift/node/internal/watch"
)

// ticking returns a hub for a store with one large event each 100 ms. Revision 1 is compacted.
func ticking(t *testing.T) *Hub {
	began, value := time.Now(), strings.Repeat("x", maxBytes/4)
	h := NewHub(func(_ context.Context, w watch.Request) (*watch.Events, error) {
		time.Sleep(time.Until(began.Add(time.Duration(w.Revision) * 100 * time.Millisecond)))
		if w.Revision == 1 {
			return nil, state.CompactedError(1, 2)
		}
		return &watch.Events{Events: []state.Event{{Item: kv.Item{Revision: w.Revision, Value: value}}}, Revision: w.Revision}, nil
	})
	t.Cleanup(h.Close)
	return h
}

// expect checks that a watcher gets each revision up to the last exactly once.
func expect(t *testing.T, w *Watcher, last uint64) {
	for next := w.Heard() + 1; next <= last; {
		part, err := w.NextBefore(t.Context(), nil)
		if err != nil {
			t.Error(err)
			return
		}
		for _, e := range part.Events {
			if e.Revision != next {
				t.Errorf("got revision %d, want %d", e.Revision, next)
			}
			next++
		}
	}
}

func TestSlowWatcherCatchesUpAndRejoins(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		h := ticking(t)
		var watching sync.WaitGroup
		for _, want := range []int{1, 2} {
			watching.Go(func() { expect(t, h.Watch(watch.Request{Revision: 2}, ""), 60) })
			synctest.Wait()
			before := h.Feeds()
			time.Sleep(2 * time.Second)
			if before != want || h.Feeds() != 1 {
				t.Errorf("%d feeds and then %d, want %d and then 1", before, h.Feeds(), want)
			}
		}
		watching.Wait()
		if time.Sleep(2 * linger); h.Feeds() != 0 {
			t.Error("a feed has outlived its watchers")
		}
	})
}

func TestErrorReachesOnlyItsRevision(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		h := ticking(t)
		go func() {
			if _, err := h.Watch(watch.Request{Revision: 1}, "").NextBefore(t.Context(), nil); !kv.HasCode(err, kv.CodeCompacted) {
				t.Errorf("got %v, want revision_compacted", err)
			}
		}()
		synctest.Wait()
		w := h.Watch(watch.Request{Revision: 3}, "")
		expect(t, w, 4)
		expect(t, h.Watch(watch.Request{Revision: 3}, "token"), 4)
		if h.Feeds() != 2 {
			t.Errorf("%d feeds for two tokens", h.Feeds())
		}
		h.Close()
		if _, err := w.NextBefore(t.Context(), nil); !kv.HasCode(err, kv.CodeShuttingDown) || kv.ErrorOf(err).Revision != 5 {
			t.Errorf("after Close: %#v", err)
		}
	})
}

package state

import (
	"context"
	"sync"
	"sync/atomic"
)

// A watchHub wakes the watchers whose keys change. Writes only tell it that there is a new state;
// what it costs to find out who wants a change depends on the key's length, and not on the number
// of watchers.
type Hub struct {
	machine   *Machine
	announced atomic.Uint64 // all changes up to this revision have been announced
	closing   chan struct{} // closed when the node begins to shut down
	Close     func()        // closes it, once

	mu       sync.Mutex
	keys     watchers[string]   // those that want one key
	prefixes watchers[string]   // those that want all keys with a prefix
	lengths  map[int]int        // how many prefixes there are of each length
	ranges   watchers[keyRange] // all others
}

// watchers are, for each thing that somebody wants, those that want it.
type watchers[K comparable] map[K]*audience

// An audience is all watchers that want the same keys. What one has made of the newest changes, the
// others use too.
type audience struct {
	all                map[*Watcher]struct{} // guarded by the hub's mutex
	plain, andPrevious atomic.Pointer[Events]
}

// newest is the latest part that was made for those who also want to know what keys held before, or
// for the rest.
func (a *audience) newest(previous bool) *atomic.Pointer[Events] {
	if previous {
		return &a.andPrevious
	}
	return &a.plain
}

// NewHub returns a hub for the watchers of m.
func NewHub(m *Machine) *Hub {
	h := &Hub{
		machine: m, closing: make(chan struct{}),
		keys: watchers[string]{}, prefixes: watchers[string]{}, lengths: map[int]int{}, ranges: watchers[keyRange]{},
	}
	h.Close = sync.OnceFunc(func() { close(h.closing) })
	return h
}

// add reports whether the watcher is the first that wants this.
func (all watchers[K]) add(what K, w *Watcher) (first bool) {
	if first = all[what] == nil; first {
		all[what] = &audience{all: map[*Watcher]struct{}{}}
	}
	w.same = all[what]
	w.same.all[w] = struct{}{}
	return first
}

// remove reports whether the watcher was the last that wanted this.
func (all watchers[K]) remove(what K, w *Watcher) (last bool) {
	if all[what] == nil {
		return false
	}
	delete(all[what].all, w)
	if last = len(all[what].all) == 0; last {
		delete(all, what)
	}
	return last
}

func (all watchers[K]) wake(what K, revision uint64) {
	if all[what] == nil {
		return
	}
	for w := range all[what].all {
		select {
		case w.wake <- revision:
			if w.notify != nil {
				w.notify()
			}
		default: // it has an earlier one
		}
	}
}

func (h *Hub) add(w *Watcher) {
	h.mu.Lock()
	defer h.mu.Unlock()
	r := keyRange{w.watch.From, w.watch.To}
	switch {
	case r.to == r.from+"\x00":
		h.keys.add(r.from, w)
	case r != below(r.from):
		h.ranges.add(r, w)
	case h.prefixes.add(r.from, w):
		h.lengths[len(r.from)]++
	}
}

func (h *Hub) remove(w *Watcher) {
	h.mu.Lock()
	defer h.mu.Unlock()
	r := keyRange{w.watch.From, w.watch.To}
	switch {
	case r.to == r.from+"\x00":
		h.keys.remove(r.from, w)
	case r != below(r.from):
		h.ranges.remove(r, w)
	case h.prefixes.remove(r.from, w):
		if h.lengths[len(r.from)]--; h.lengths[len(r.from)] == 0 {
			delete(h.lengths, len(r.from))
		}
	}
}

// Run announces changes until ctx ends.
func (h *Hub) Run(ctx context.Context) {
	for {
		select {
		case <-h.machine.published:
			h.announce(h.machine.State())
		case <-ctx.Done():
			return
		}
	}
}

// announce wakes whoever wants a change that is new in the state.
func (h *Hub) announce(s *State) {
	h.mu.Lock()
	defer h.mu.Unlock()
	last := h.announced.Load()
	if s.Revision <= last { // nothing, or a snapshot that the node was ahead of
		return
	}
	// After a snapshot of the leader's, some changes are lost to everybody. After a shard has left,
	// its watchers must follow it.
	if last < s.log.compacted || last < s.Shards.LastRelease() {
		h.wakeAll(last + 1)
	}
	if len(h.keys)+len(h.prefixes)+len(h.ranges) > 0 {
		for c := range s.changesAfter(max(last, s.log.compacted)) {
			h.tell(c)
		}
	}
	h.announced.Store(s.Revision)
}

// tell wakes whoever wants one change.
func (h *Hub) tell(c *change) {
	revision := c.now.revision
	h.keys.wake(c.key, revision)
	for length := range h.lengths {
		if length <= len(c.key) {
			h.prefixes.wake(c.key[:length], revision)
		}
	}
	for r := range h.ranges {
		if r.has(c.key) {
			h.ranges.wake(r, revision)
		}
	}
}

func (h *Hub) wakeAll(revision uint64) {
	for key := range h.keys {
		h.keys.wake(key, revision)
	}
	for prefix := range h.prefixes {
		h.prefixes.wake(prefix, revision)
	}
	for r := range h.ranges {
		h.ranges.wake(r, revision)
	}
}

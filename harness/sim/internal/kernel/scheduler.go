//go:build linux && amd64

package kernel

import (
	"cmp"
	"iter"
	"slices"
	"time"
)

// never is a deadline that does not pass.
const never = time.Duration(1 << 62)

// scheduler holds the virtual time, its timers, and the coroutines. It implements sched.Scheduler.
type scheduler struct {
	now     time.Duration
	look    time.Duration // see LookAt
	timers  []*timer      // sorted, the next one last
	count   uint64        // of timers that have been set
	current *task
	waiting []*task // in Await, or not yet started
	changed bool    // one of those may be ready
}

type timer struct {
	at    time.Duration
	order uint64
	f     func()
}

func laterFirst(a, b *timer) int {
	return cmp.Or(cmp.Compare(b.at, a.at), cmp.Compare(b.order, a.order))
}

// at calls f at a time, after the timers that were set for it earlier.
func (s *scheduler) at(when time.Duration, f func()) *timer {
	s.count++
	t := &timer{when, s.count, f}
	place, _ := slices.BinarySearchFunc(s.timers, t, laterFirst)
	s.timers = slices.Insert(s.timers, place, t)
	return t
}

// cancel removes a timer, unless it is nil or has fired.
func (s *scheduler) cancel(t *timer) {
	if t == nil {
		return
	}
	if place, found := slices.BinarySearchFunc(s.timers, t, laterFirst); found {
		s.timers = slices.Delete(s.timers, place, place+1)
	}
}

// Now returns the virtual time since the world began.
func (s *scheduler) Now() time.Duration { return s.now }

// Schedule calls f after d.
func (s *scheduler) Schedule(d time.Duration, f func()) { s.at(s.now+d, f) }

// After calls f after d, unless stop is called first. f may end an Await.
func (s *scheduler) After(d time.Duration, f func()) (stop func()) {
	t := s.at(s.now+d, func() {
		f()
		s.changed = true
	})
	return func() { s.cancel(t) }
}

// LookAt makes [World.Run] call done at a time, even if nothing happens then. Unlike a timer, that
// leaves no trace in the world. It replaces the last such time.
func (s *scheduler) LookAt(t time.Duration) { s.look = t }

// advance jumps to the next timer, and reports whether there is one.
func (s *scheduler) advance() bool {
	if len(s.timers) > 0 {
		next := s.timers[len(s.timers)-1].at
		if s.now < s.look {
			next = min(next, s.look)
		}
		s.now = next
	}
	return len(s.timers) > 0
}

// A task is a coroutine.
type task struct {
	next  func() (struct{}, bool)
	yield func(struct{}) bool
	ready func() bool // what it awaits; nil if it is not in the list of waiting tasks
}

func newTask(f func()) *task {
	t := new(task)
	t.next, _ = iter.Pull(func(yield func(struct{}) bool) {
		t.yield = yield
		f()
	})
	return t
}

// resume runs a task until it blocks or returns.
func (s *scheduler) resume(t *task) {
	outer := s.current
	s.current = t
	t.next()
	s.current = outer
}

// resumeSoon resumes a blocked task before any thread runs.
func (s *scheduler) resumeSoon(t *task) {
	if t.ready == nil {
		t.ready, s.waiting = func() bool { return true }, append(s.waiting, t)
	}
	s.changed = true
}

// Go runs f in a new task.
func (s *scheduler) Go(f func()) { s.resumeSoon(newTask(f)) }

// Await blocks the current task until ready returns true. Whatever may make it true must set
// changed.
func (s *scheduler) Await(ready func() bool) {
	if t := s.current; !ready() {
		t.ready, s.waiting, s.changed = ready, append(s.waiting, t), true
		t.yield(struct{}{})
	}
}

// runDue runs one task that is ready, or else one timer that is due. It reports whether there was
// any.
func (s *scheduler) runDue() bool {
	if s.changed {
		if at := slices.IndexFunc(s.waiting, func(t *task) bool { return t.ready() }); at >= 0 {
			t := s.waiting[at]
			t.ready, s.waiting = nil, slices.Delete(s.waiting, at, at+1)
			s.resume(t)
			return true
		}
		s.changed = false
	}
	last := len(s.timers) - 1
	if last < 0 || s.timers[last].at > s.now {
		return false
	}
	t := s.timers[last]
	s.timers[last], s.timers = nil, s.timers[:last]
	t.f()
	return true
}

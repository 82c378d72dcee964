// Package sched lets the same code run in real time and in a simulation.
//
// Its functions read the clock, start goroutines and wait. They use the Go runtime unless the
// context carries a [Scheduler], in which case time is virtual and the scheduler decides which
// goroutine runs. Code that may run under a scheduler must block only through this package, and
// must not hold a mutex while it blocks unless every goroutine takes that mutex with [Lock].
package sched

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// A Scheduler runs goroutines one at a time, in virtual time.
type Scheduler interface {
	// Now returns the time since the simulation began.
	Now() time.Duration
	// Go runs f in a new goroutine, once the caller blocks.
	Go(f func())
	// After calls f after d, unless stop is called first. f must not block.
	After(d time.Duration, f func()) (stop func())
	// Await blocks until ready returns true, and does not call it after that. The scheduler calls
	// ready whenever another goroutine or a timer has run.
	Await(ready func() bool)
}

type schedulerKey struct{}

// With returns a context under which this package uses s.
func With(ctx context.Context, s Scheduler) context.Context {
	return context.WithValue(ctx, schedulerKey{}, s)
}

func from(ctx context.Context) Scheduler {
	s, _ := ctx.Value(schedulerKey{}).(Scheduler)
	return s
}

// Virtual reports whether the context carries a scheduler.
func Virtual(ctx context.Context) bool { return from(ctx) != nil }

// Now returns the current time. Virtual time begins at the Unix epoch.
func Now(ctx context.Context) time.Time {
	if s := from(ctx); s != nil {
		return time.Unix(0, int64(s.Now()))
	}
	return time.Now()
}

// Since returns the time that has passed since t, a result of [Now].
func Since(ctx context.Context, t time.Time) time.Duration { return Now(ctx).Sub(t) }

// Stopwatch returns a function that reports the time since the call to Stopwatch.
func Stopwatch(ctx context.Context) func() time.Duration {
	if s := from(ctx); s != nil {
		start := s.Now()
		return func() time.Duration { return s.Now() - start }
	}
	start := time.Now()
	return func() time.Duration { return time.Since(start) }
}

// Sleep waits for d, and reports whether it passed before the context ended.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	if s := from(ctx); s != nil {
		passed := false
		defer s.After(d, func() { passed = true })()
		s.Await(func() bool { return passed || ctx.Err() != nil })
		return passed
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// Go runs f in a new goroutine, and returns a channel that is closed when f has returned.
func Go(ctx context.Context, f func()) (done <-chan struct{}) {
	returned := make(chan struct{})
	run := func() {
		defer close(returned)
		f()
	}
	if s := from(ctx); s != nil {
		s.Go(run)
	} else {
		go run()
	}
	return returned
}

// Start runs f in a new goroutine. The stop function cancels f's context, and waits until f has
// returned. It may be called more than once.
func Start(ctx context.Context, f func(ctx context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := Go(ctx, func() { f(ctx) })
	return func() {
		cancel()
		Join(ctx, done)
	}
}

// Wait waits until the channel is closed or the context ends, and reports whether it is closed.
func Wait(ctx context.Context, done <-chan struct{}) bool {
	if s := from(ctx); s != nil {
		s.Await(func() bool { return Closed(done) || ctx.Err() != nil })
		return Closed(done)
	}
	select {
	case <-done:
		return true
	case <-ctx.Done():
		return Closed(done)
	}
}

// WaitFor is like [Wait], but waits for at most d.
func WaitFor(ctx context.Context, done <-chan struct{}, d time.Duration) bool {
	ctx, cancel := WithTimeout(ctx, d)
	defer cancel()
	return Wait(ctx, done)
}

// Join waits until the channel is closed, even if the context has ended.
func Join(ctx context.Context, done <-chan struct{}) { Wait(context.WithoutCancel(ctx), done) }

// WaitAny waits until one of the channels is closed or the context ends, for at most d.
func WaitAny(ctx context.Context, d time.Duration, channels ...<-chan struct{}) {
	ctx, cancel := WithTimeout(ctx, min(d, longestWait))
	defer cancel()
	if s := from(ctx); s != nil {
		s.Await(func() bool { return ctx.Err() != nil || slices.ContainsFunc(channels, Closed) })
		return
	}
	for _, c := range channels {
		go func() {
			Wait(ctx, c)
			cancel()
		}()
	}
	<-ctx.Done()
}

// longestWait stands for any longer time, so that adding it to the current one cannot overflow.
const longestWait = 100 * 365 * 24 * time.Hour

// Closed reports whether a channel is closed.
func Closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// Each calls do(0) to do(n-1) concurrently, waits for all of them, and joins their errors.
func Each(ctx context.Context, n int, do func(i int) error) error {
	errs, done := make([]error, n), make([]<-chan struct{}, n)
	for i := range n {
		done[i] = Go(ctx, func() { errs[i] = do(i) })
	}
	for _, d := range done {
		Join(ctx, d)
	}
	return errors.Join(errs...)
}

// Lock locks a mutex whose holder may block. It waits even if the context has ended.
func Lock(ctx context.Context, mu *sync.Mutex) {
	if s := from(ctx); s != nil {
		s.Await(mu.TryLock)
		return
	}
	mu.Lock()
}

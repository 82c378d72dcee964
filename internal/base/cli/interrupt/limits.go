package interrupt

import (
	"context"
	"sync"
	"time"
)

// Allow lets the program continue for up to limit after a signal, until done is called. If the
// signal has already arrived, the time counts from now. Allow does nothing unless ctx derives from
// the context of [Program.Run]; ctx may be cancelled.
func Allow(ctx context.Context, limit time.Duration) (done func()) {
	l, ok := ctx.Value(limitsKey{}).(*limits)
	if !ok {
		return func() {}
	}
	return l.allow(limit)
}

type limitsKey struct{}

// limits tracks the calls of Allow that are in effect.
type limits struct {
	grace   time.Duration
	changed chan struct{}

	mu     sync.Mutex
	active map[*allowance]bool
	ended  time.Time // when the last allowance ended
}

type allowance struct {
	since time.Time
	limit time.Duration
}

func newLimits(grace time.Duration) *limits {
	return &limits{grace: grace, changed: make(chan struct{}, 1), active: make(map[*allowance]bool)}
}

func (l *limits) allow(limit time.Duration) (done func()) {
	a := &allowance{time.Now(), limit}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active[a] = true
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.active, a)
		l.ended = time.Now()
		select {
		case l.changed <- struct{}{}:
		default:
		}
	}
}

// current returns the time limit for a signal that arrives now.
func (l *limits) current() time.Duration { return l.after(time.Now()) }

// after returns how long after a signal at the given time the program must have exited. The grace
// period starts again when an allowance ends.
func (l *limits) after(signalled time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	limit := max(0, l.ended.Sub(signalled)) + l.grace
	for a := range l.active {
		limit = max(limit, max(0, a.since.Sub(signalled))+a.limit)
	}
	return limit
}

// expired returns a channel that is closed when the time after a signal that arrives now is up. No
// series of allowances extends that time beyond total.
func (l *limits) expired(total time.Duration) <-chan struct{} {
	signalled, expired := time.Now(), make(chan struct{})
	go func() {
		defer close(expired)
		for {
			left := min(l.after(signalled), total) - time.Since(signalled)
			if left <= 0 {
				return
			}
			select {
			case <-time.After(left):
			case <-l.changed:
			}
		}
	}()
	return expired
}

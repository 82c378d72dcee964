package harness

import (
	"context"
	"sync"
	"time"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/base/sched"
)

// throttledGap is the time between two requests while clients are throttled. In the simulation, a
// long wait then costs little, and the clients still notice soon when the store serves again.
const throttledGap = 125 * time.Millisecond

// A throttle lowers the rate of requests while a run waits for its store. The zero value is open.
type throttle struct {
	mu      sync.Mutex
	users   int
	opened  chan struct{} // closed when the last user is done; nil while there is none
	next    time.Duration // when the next request may be sent
	resumed chan struct{} // closed when a stop ends; nil while there is none
	stops   int           // that have ended
}

// begin throttles the clients until end is called. Several calls may overlap.
func (t *throttle) begin() (end func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.users++; t.users == 1 {
		t.opened, t.next = make(chan struct{}), 0
	}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.users--; t.users == 0 {
			close(t.opened)
			t.opened = nil
		}
	}
}

func (t *throttle) active() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.users > 0
}

// stop keeps the clients from sending any request until resume is called.
func (t *throttle) stop() (resume func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.resumed = make(chan struct{})
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		close(t.resumed)
		t.resumed, t.stops = nil, t.stops+1
	}
}

// stopped returns a channel that is closed when the current stop ends, or nil if there is none. It
// also returns how many stops have ended.
func (t *throttle) stopped() (resumed <-chan struct{}, ended int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.resumed, t.stops
}

// await waits until a client may send its next request.
func (t *throttle) await(ctx context.Context, now time.Duration) {
	t.mu.Lock()
	opened, turn := t.opened, max(t.next, now)
	t.next = turn + throttledGap
	t.mu.Unlock()
	if opened != nil && turn > now {
		sched.WaitFor(ctx, opened, turn-now)
	}
}

// withoutBacklog postpones a generator's operations by as much as a throttle has held them back.
// They would otherwise all be due at once when it opens.
type withoutBacklog struct {
	g        gen.Generator
	throttle *throttle
	by       time.Duration
	stops    int // that it has made up for
}

func (w withoutBacklog) Next(c gen.Context) (step gen.Step, _ gen.Generator) {
	if step, w.g = w.g.Next(c); step.Status == gen.Ready && step.At > 0 {
		if _, stops := w.throttle.stopped(); w.throttle.active() || stops > w.stops {
			w.by, w.stops = max(w.by, c.Time-step.At), stops
		}
		step.At += w.by
	}
	return step, w
}

func (w withoutBacklog) Observe(worker int, ended history.Type) gen.Generator {
	w.g = gen.Observe(w.g, worker, ended)
	return w
}

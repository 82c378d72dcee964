package nemesis

import (
	"context"
	"sync"
	"time"

	"rift/internal/base/sched"
)

// pause is a time without faults that the test has asked for.
type pause struct {
	mu    sync.Mutex
	until time.Duration
	begun chan struct{} // closed when the next one begins; nil while no fault waits for that
}

// Pause heals the active faults, and leaves out those that are due within some time. Pauses that
// overlap are merged.
func (r *Runner) Pause(d time.Duration) {
	p := &r.pause
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.until = max(p.until, r.Record.Now()+d); p.begun != nil {
		close(p.begun)
		p.begun = nil
	}
}

func (r *Runner) paused() bool {
	if !r.Pausable {
		return false
	}
	r.pause.mu.Lock()
	defer r.pause.mu.Unlock()
	return r.Record.Now() < r.pause.until
}

// keepUntil waits for the time at which a fault is to be healed, or for a pause.
func (r *Runner) keepUntil(ctx context.Context, t time.Duration) {
	if !r.Pausable {
		r.waitUntil(ctx, t)
		return
	}
	p := &r.pause
	p.mu.Lock()
	if p.begun == nil {
		p.begun = make(chan struct{})
	}
	begun := p.begun
	p.mu.Unlock()
	if left := t - r.Record.Now(); left > 0 && !r.paused() {
		sched.WaitFor(ctx, begun, left)
	}
}

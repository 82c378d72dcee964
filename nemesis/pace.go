package nemesis

import (
	"context"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
)

// turnTime is how much longer than usual the first fault of a kind waits for a node that other
// faults have taken. Few generated faults last longer.
const turnTime = 6 * time.Second

// pacing is the state of a Runner that postpones faults.
type pacing struct {
	mu      sync.Mutex
	begun   int             // faults that are between their turn and the end of their heal
	quiet   time.Duration   // when the last of them was healed
	delay   time.Duration   // of all rests that have ended
	resting chan struct{}   // closed when the current rest ends; nil if there is none
	since   time.Duration   // when the current rest began
	waiters int             // for which the current rest lasts
	free    chan struct{}   // closed when the exclusive fault that has its turn is healed; see Runner.Serial
	calm    chan struct{}   // closed when begun is next 0; nil if nothing waits for that
	hadTurn map[string]bool // kinds of which a fault has begun
}

// Delay returns by how much the plan has been postponed so far.
func (r *Runner) Delay() time.Duration {
	p := &r.pacing
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.resting != nil {
		return p.delay + r.Record.Now() - p.since
	}
	return p.delay
}

// LastHeal returns when Run or Arm last healed a fault, or 0 if they have not.
func (r *Runner) LastHeal() time.Duration {
	r.pacing.mu.Lock()
	defer r.pacing.mu.Unlock()
	return r.pacing.quiet
}

// awaitTurn waits until a fault that is planned for a time of the run may begin. If it returns
// true, the caller must call endTurn when the fault is healed. A fault with a trigger only gets
// its turn to wait; it calls countTurn when it is injected.
func (r *Runner) awaitTurn(ctx context.Context, f history.PlannedFault, at time.Duration) bool {
	p := &r.pacing
	for r.waitUntil(ctx, at+r.Delay()) {
		p.mu.Lock()
		resting, due := p.resting, r.Record.Now() >= at+p.delay
		if resting == nil && due {
			defer p.mu.Unlock()
			return r.beginTurn(ctx, f)
		}
		p.mu.Unlock()
		if resting != nil { // another lane's
			sched.Join(ctx, resting)
		}
	}
	return false
}

// beginTurn waits for an exclusive fault that is late, and lets the system rest if no fault is in
// force. It is called with the lock held, and releases it meanwhile.
func (r *Runner) beginTurn(ctx context.Context, f history.PlannedFault) bool {
	p := &r.pacing
	if t := f.Trigger; t != nil && (t.Stage == history.StageRecovery || t.Stage == "" && t.On == history.OnPoint) {
		return true // a rest would wait until its events are over
	}
	if isRoutine(f) {
		return true
	}
	if free := p.free; free != nil {
		r.postpone(func() {
			sched.Join(ctx, free)
			r.waitUntil(ctx, r.Record.Now()+turnGap)
		})
	}
	if f.InStorm() && !rages(f) && p.begun > 0 {
		r.postpone(func() { r.awaitCalm(ctx) })
	}
	if quiet := p.quiet; r.Rest != nil && p.begun == 0 && quiet > 0 && ctx.Err() == nil && (!f.InStorm() || f.Lane == history.TourLane) {
		r.postpone(func() { r.Rest(ctx, quiet) })
	}
	if ctx.Err() != nil {
		return false
	}
	if f.Trigger != nil {
		return true
	}
	if p.begun++; r.Serial && exclusive(f) {
		p.free = make(chan struct{})
	}
	return true
}

// awaitCalm waits until the faults that have begun are healed.
func (r *Runner) awaitCalm(ctx context.Context) {
	p := &r.pacing
	p.mu.Lock()
	if p.begun > 0 && p.calm == nil {
		p.calm = make(chan struct{})
	}
	calm := p.calm
	if p.mu.Unlock(); calm != nil {
		sched.Wait(ctx, calm)
	}
}

// count adds n to the number of faults that have begun. The caller must hold the lock.
func (p *pacing) count(n int) {
	if p.begun += n; p.begun == 0 && p.calm != nil {
		close(p.calm)
		p.calm = nil
	}
}

// isRoutine reports whether a fault is an admin operation that may overlap any other fault.
func isRoutine(f history.PlannedFault) bool {
	return Admin(f.Kind) && f.Trigger == nil && f.Lane != history.ProvokeLane
}

// postpone stops the plan's clock while wait runs. It releases the lock meanwhile. Several calls
// may overlap.
func (r *Runner) postpone(wait func()) {
	p := &r.pacing
	if p.waiters++; p.waiters == 1 {
		p.resting, p.since = make(chan struct{}), r.Record.Now()
	}
	p.mu.Unlock()
	wait()
	p.mu.Lock()
	if p.waiters--; p.waiters == 0 {
		close(p.resting)
		p.resting, p.delay = nil, p.delay+r.Record.Now()-p.since
	}
}

// countTurn adds n to the number of faults that have begun.
func (r *Runner) countTurn(n int) {
	r.pacing.mu.Lock()
	defer r.pacing.mu.Unlock()
	r.pacing.count(n)
}

func (r *Runner) endTurn(f history.PlannedFault) {
	if isRoutine(f) {
		return
	}
	p := &r.pacing
	p.mu.Lock()
	defer p.mu.Unlock()
	p.quiet = r.Record.Now()
	p.count(-1)
	if r.Serial && exclusive(f) && f.Trigger == nil {
		close(p.free)
		p.free = nil
	}
}

// extraWait returns how much longer than usual a fault may wait for a target, so that every kind of
// a paced plan gets a turn.
func (r *Runner) extraWait(f history.PlannedFault) time.Duration {
	p := &r.pacing
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.Rest == nil || p.hadTurn[f.Kind] || f.InStorm() {
		return 0
	}
	if p.hadTurn == nil {
		p.hadTurn = make(map[string]bool)
	}
	p.hadTurn[f.Kind] = true
	return turnTime
}

//go:build linux

package lossyfs

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"rift/internal/base/sched"
)

// A Trap catches one call at a point, and blocks it until Release or until the caller is killed.
// Other calls continue, as far as the kernel's locks on the same file or directory allow.
type Trap struct {
	points   *points
	filter   Filter
	skip     map[Point]Skip
	set      time.Time
	entered  bool          // one of the filter's stages has begun since then
	caught   chan struct{} // closed when it catches a call
	missed   chan struct{} // closed when it no longer can; see Filter.OneStay
	released chan struct{} // closed by Release
	over     chan struct{} // closed when that call is no longer blocked

	// Guarded by the mutex of points.
	matched int
	call    passed
	process uint32 // see Follow
	fail    bool
	outcome Outcome
}

// SetTrap sets a trap. It stays across power failures, and the caller must release it. If several
// traps match a call, the earliest catches it.
func (f *FS) SetTrap(filter Filter) *Trap {
	t := &Trap{
		points: &f.points, filter: filter, skip: make(map[Point]Skip), set: f.options.now(), fail: filter.Fail,
		caught: make(chan struct{}), missed: make(chan struct{}), released: make(chan struct{}), over: make(chan struct{}),
	}
	for _, s := range filter.Skip {
		t.skip[s.Point] = s
	}
	f.points.mu.Lock()
	defer f.points.mu.Unlock()
	f.points.traps = append(f.points.traps, t)
	return t
}

// Await waits until the trap has caught a call. It returns [ErrStageOver] once that cannot happen.
func (t *Trap) Await(ctx context.Context) (Passage, error) {
	sched.WaitAny(ctx, math.MaxInt64, t.caught, t.missed)
	t.points.mu.Lock()
	defer t.points.mu.Unlock()
	switch {
	case t.sprung():
		return t.points.describe(t.call), nil
	case sched.Closed(t.missed):
		return Passage{}, ErrStageOver
	}
	return Passage{}, ctx.Err()
}

// enter notes that the disk begins a stage. The points are locked.
func (t *Trap) enter(stage string) {
	if slices.Contains(t.filter.Stages, stage) {
		t.entered = true
	} else if t.filter.OneStay && t.entered && !sched.Closed(t.missed) {
		close(t.missed)
	}
}

// Follow names the process that uses the disk. The kernel's write-back of a mapped file has no
// caller, but a killed process cannot exit before it is done. So a trap lets such a call continue
// when this process is killed.
func (t *Trap) Follow(pid int) {
	t.points.mu.Lock()
	defer t.points.mu.Unlock()
	t.process = uint32(pid)
}

// Release removes the trap, and lets its call continue. With fail, a call that has not made its
// change yet fails instead. A second Release only returns the same outcome.
func (t *Trap) Release(fail bool) Outcome {
	p := t.points
	p.mu.Lock()
	if at := slices.Index(p.traps, t); at >= 0 {
		p.traps, t.fail = slices.Delete(p.traps, at, at+1), t.fail || fail
		close(t.released)
	}
	caught := t.sprung()
	p.mu.Unlock()
	if caught {
		sched.Join(p.options.context(), t.over)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return t.outcome
}

// clear releases all traps.
func (p *points) clear() {
	p.mu.Lock()
	all := slices.Clone(p.traps)
	p.mu.Unlock()
	for _, t := range all {
		t.Release(false)
	}
}

// sprung reports whether the trap has caught a call. The points are locked.
func (t *Trap) sprung() bool { return t.outcome.Caught }

// stalls reports whether other calls must wait until the trap's own continues. The points are
// locked.
func (t *Trap) stalls() bool { return t.filter.Stall && t.sprung() }

// awaitsReads reports whether the trap may yet catch a read. The points are locked.
func (t *Trap) awaitsReads() bool {
	return !t.sprung() && (t.filter.Call == CallRead || t.filter.Reads)
}

// catches reports whether the trap catches a call, which must then call hold. The points are
// locked.
func (t *Trap) catches(c *fileCall, at passed) bool {
	f := &t.filter
	switch {
	case t.sprung(), sched.Closed(t.missed), f.Call != "" && f.Call != c.name, f.Before && at.point.After, f.After && !at.point.After:
		return false
	case c.name == CallRead && !t.awaitsReads():
		return false
	case !slices.Contains(f.Stages, at.point.Stage), f.OnlyListed && t.skip[at.point].Point != at.point:
		return false
	case at.tally.last.Sub(t.set) < t.skip[at.point].For, at.tally.inStage <= t.skip[at.point].Calls:
		return false
	case f.Path != "" && !matchesFile(f.Path, c.file, c.general) && (c.to == "" || !matchesFile(f.Path, c.to, c.toGeneral)):
		return false
	}
	narrow := !c.straddles && (c.name == CallWrite || c.name == CallSync)
	if t.matched++; t.matched < f.Nth || narrow && t.matched < max(f.Nth, 1)+f.Straddle {
		return false
	}
	t.call, t.outcome.Caught = at, true
	close(t.caught)
	return true
}

// matchesFile reports whether a pattern matches a path or its generalized form.
func matchesFile(pattern, file, general string) bool {
	return Matches(pattern, file) || Matches(pattern, general)
}

// hold blocks the call that the trap has caught, and returns the status with which it must fail, if
// any.
func (t *Trap) hold(c *fileCall, unmounted <-chan struct{}) fuse.Status {
	defer close(t.over)
	elapsed := sched.Stopwatch(t.points.options.context())
	dead := !t.filter.Fail && t.awaitRelease(c, unmounted)
	t.points.mu.Lock()
	defer t.points.mu.Unlock()
	t.outcome.Held, t.outcome.Killed = elapsed(), dead
	switch {
	case dead && c.caller != 0:
		return fuse.EINTR
	case !dead && t.fail && !t.call.point.After:
		t.outcome.Failed = true
		return t.filter.Failure.status(c)
	}
	return fuse.OK // a kill does not lose the pages of a write-back
}

// status returns the status with which a call fails. It is OK for a write that is cut short.
func (f Failure) status(c *fileCall) fuse.Status {
	switch {
	case f == ShortWrite && c.shorten != nil:
		c.shorten()
		return fuse.OK
	case f == ShortWrite || f == NoSpace:
		return fuse.Status(unix.ENOSPC)
	}
	return fuse.EIO
}

// awaitRelease waits for Release, and reports whether the call's process was killed.
func (t *Trap) awaitRelease(c *fileCall, unmounted <-chan struct{}) (dead bool) {
	if ctx := t.points.options.virtual; ctx != nil {
		sched.WaitAny(ctx, math.MaxInt64, t.released, unmounted, c.cancel)
		return sched.Closed(unmounted) || c.killed()
	}
	poll := time.NewTicker(5 * time.Millisecond)
	defer poll.Stop()
	for cancel := c.cancel; ; {
		select {
		case <-t.released:
			return t.callerKilled(c)
		case <-unmounted:
			return true
		case <-cancel: // the kernel reports only the first signal
			cancel = nil
		case <-poll.C:
		}
		if t.callerKilled(c) {
			return true
		}
	}
}

func (t *Trap) callerKilled(c *fileCall) bool {
	if c.caller != 0 {
		return c.killed()
	}
	t.points.mu.Lock()
	process := t.process
	t.points.mu.Unlock()
	return process != 0 && killed(process)
}

package clocks

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"rift/nemesis/internal/fault"
	"rift/nemesis/vdso"
)

// timetable has the courses of a clock fault, and how far they have come on one machine.
type timetable struct {
	// by node. Each node has its own course, but the segments of all begin at the same times.
	courses map[string]course
	// when the courses began, on the host's monotonic clock: restarts of a node do not change it
	began   time.Duration
	current atomic.Int32 // index of the last segment that processes are given
}

// advance makes a segment the current one, unless a later one is.
func (t *timetable) advance(segment int32) {
	for old := t.current.Load(); old < segment; old = t.current.Load() {
		t.current.CompareAndSwap(old, segment)
	}
}

// begin makes a segment the current one, shortly before its time comes. From then on skewProcess
// gives it to processes. The first segment begins at once.
func (t *timetable) begin(ctx context.Context, segment int) error {
	if segment > 0 && !t.waitFor(ctx, segment) {
		return fmt.Errorf("wait for the clocks to be skewed: %w", ctx.Err())
	}
	t.current.Store(int32(segment))
	return nil
}

// waitFor waits until a segment has to be given to the processes. It returns false if the context
// ended first.
func (t *timetable) waitFor(ctx context.Context, segment int) bool {
	left, err := t.timeUntil(segment)
	return err == nil && fault.Wait(ctx, left-segmentLead)
}

// timeUntil returns the time until a segment begins, which is the same for all nodes.
func (t *timetable) timeUntil(segment int) (time.Duration, error) {
	now, err := vdso.Now()
	for _, course := range t.courses {
		return t.began + course[segment].from - now, err
	}
	return 0, err
}

// nodes returns the names of the skewed nodes, sorted.
func (t *timetable) nodes() []string { return slices.Sorted(maps.Keys(t.courses)) }

// segments returns the number of segments, which is the same for all nodes.
func (t *timetable) segments() int {
	for _, course := range t.courses {
		return len(course)
	}
	return 0
}

// untilNext returns a context that ends when the segment after the given one has to be given to the
// processes. If there is none, the context ends with ctx.
func (t *timetable) untilNext(ctx context.Context, segment int) (context.Context, context.CancelFunc) {
	if segment+1 >= t.segments() {
		return context.WithCancel(ctx)
	}
	left, err := t.timeUntil(segment + 1)
	if err != nil {
		left = 0
	}
	return context.WithTimeout(ctx, left-segmentLead)
}

// skewProcess gives a process the segment that is in force, and those after it up to the current
// one. It reads the number of the current segment again after each, so it misses none that begins
// in the meantime.
func (t *timetable) skewProcess(p *vdso.Process, node string) error {
	now, err := vdso.Now()
	if err != nil {
		return err
	}
	course := t.courses[node]
	for i := course.index(now - t.began); ; i++ {
		if err := p.SetAt(course[i].skew, t.began+course[i].from); err != nil {
			return err
		}
		if i >= int(t.current.Load()) {
			return nil
		}
	}
}

// prove measures whether a process has the clocks of the current segment. If the segment ends
// before that is certain, prove continues with the next one.
func (t *timetable) prove(ctx context.Context, p *vdso.Process, node string) (fault.Proof, error) {
	for {
		i := int(t.current.Load())
		measuring, cancel := t.untilNext(ctx, i)
		proof, err := t.courses[node][i].prove(measuring, p, t.began)
		cancel()
		if err != nil || proof.Proven || ctx.Err() != nil || !t.awaitNext(ctx, i) {
			return proof, err
		}
	}
}

// awaitNext waits until the segment after the given one is the current one. It returns false if
// there is none, or if the context ended first. The caller knows that the next one is about to
// begin.
func (t *timetable) awaitNext(ctx context.Context, segment int) bool {
	if segment+1 >= t.segments() {
		return false
	}
	for int(t.current.Load()) == segment {
		if !fault.Wait(ctx, time.Millisecond) {
			return false
		}
	}
	return true
}

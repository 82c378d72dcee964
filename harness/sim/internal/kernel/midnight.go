//go:build linux && amd64

package kernel

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A test may fail if the second or the day changes between two readings of the clock. That window
// is too small to hit by chance. So this file lists the readings, and a second run can then begin
// so late that midnight follows one of them.

// maxWatchedReadings limits the readings that stop a thread.
const maxWatchedReadings = 2000

// readingLog has a command's first readings of the wall clock.
type readingLog struct {
	left  int // that may still stop
	times []time.Duration
}

// WatchReadings makes the world list the readings of the wall clock by a program's own code.
func (w *World) WatchReadings() { w.readings.left = maxWatchedReadings }

// Readings returns the times of those so far.
func (w *World) Readings() []time.Duration { return slices.Clone(w.readings.times) }

// readsWatchedClock reports whether the current call has stopped only to be listed.
func (t *thread) readsWatchedClock() bool {
	return t.world.readings.left > 0 && t.nr == unix.SYS_CLOCK_GETTIME && isWallClock(t.int(0))
}

func (t *thread) noteReading() {
	log := &t.world.readings
	if log.left--; t.readsForOwnCode() {
		log.times = append(log.times, t.world.now)
	}
}

// readsForOwnCode reports whether the program's own code has probably asked for the time, rather
// than its runtime or a test runner. In an interpreter, it cannot tell.
func (t *thread) readsForOwnCode() bool {
	const words, goFrames = 32, 3
	x := t.process.text
	if x.virtual {
		return x.runtime.java != nil || x.runtime.entries == nil || x.runtime.isPython()
	}
	callers := tracee.ReadAll[uint64](t.Thread, t.Regs.Rsp, words)
	if t.process.monitor.exists { // Go has switched to another stack
		callers = nil
		for frame := t.Regs.Rbp; len(callers) < goFrames; frame = load[uint64](t, frame) {
			callers = append(callers, load[uint64](t, frame+tracee.WordSize))
		}
	}
	return slices.ContainsFunc(x.images, func(i *image) bool {
		return slices.ContainsFunc(callers, func(at uint64) bool {
			function, ok := i.Enclosing(at - i.shift)
			return ok && i.Functions[function].Own
		})
	})
}

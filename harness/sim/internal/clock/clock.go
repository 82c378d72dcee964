// Package clock simulates the clocks of one machine, which a fault may skew. Both engines of the
// simulation use it.
package clock

import (
	"time"

	"rift/nemesis"
)

// A Clock says how far a machine's clocks are from the true time, which its methods take as now.
// They run on while the machine's processes are down. The zero value is correct.
type Clock struct {
	path   *nemesis.ClockPath // of the current fault; nil: none
	since  time.Duration      // when that fault was injected
	behind time.Duration      // 0 or negative: how far earlier faults have left the monotonic clock behind
}

// State is what a fault needs to know of a clock.
type State struct {
	Skewed          bool          // a fault is active
	Wall, Monotonic time.Duration // how far ahead the clocks are
}

// At returns the state of the clock.
func (c *Clock) At(now time.Duration) State {
	if c.path == nil {
		return State{Monotonic: c.behind}
	}
	return State{true, c.path.Wall(now - c.since), c.behind + c.path.Monotonic(now-c.since)}
}

// Follow makes the clocks follow a fault's path from now on. A nil path ends the fault: the wall
// clock is right again, and the monotonic clock continues from its current value.
func (c *Clock) Follow(now time.Duration, p *nemesis.ClockPath) {
	c.behind, c.path, c.since = c.At(now).Monotonic, p, now
}

// Span converts a duration of the monotonic clock into true time. The result is exact if the
// clock's rate stays the same.
func (c *Clock) Span(now, d time.Duration) time.Duration {
	if c.path == nil {
		return d + 1
	}
	return time.Duration(float64(d)/c.path.Rate(now-c.since)) + 1
}

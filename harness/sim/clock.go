package sim

import "time"

// epoch is the wall-clock time at the beginning of a world: 2001-09-09T01:46:40Z.
const epoch = 1_000_000_000 * time.Second

// glance is the virtual time that reading a clock takes. Without it, a program that polls the clock
// in a loop would never see time pass.
const glance = 300 * time.Nanosecond

// monotonic returns the time of the machine's monotonic clock. It always increases.
func (m *machine) monotonic() time.Duration {
	m.shown = max(m.world.now+m.clock.At(m.world.now).Monotonic, m.shown+glance)
	return m.shown
}

// wallTime returns the time of the machine's wall clock, since 1970.
func (m *machine) wallTime() time.Duration {
	return epoch + m.world.now + m.clock.At(m.world.now).Wall
}

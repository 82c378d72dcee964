// Package vdso skews the clocks of a single running process. The host and other processes keep the
// right time.
//
// Programs get the time from the vDSO: a few functions that the kernel maps into every process.
// Attach redirects clock_gettime, gettimeofday and time to a small shim, which calls the original
// function and adds a skew. The shim is in the unused end of the vDSO's pages, or in a new page if
// there is no room. Writing through /proc/PID/mem makes a private copy of these pages, so other
// processes are not affected. It works on sealed pages too (mseal(2)), and the kernel updates the
// processors' instruction caches. The program needs no preparation. It can be a static Go binary in
// an empty container, C, Python, redis or a JVM.
//
// Some things cannot be skewed: a clock_gettime system call that a program makes directly, the
// processor's counter, and waits in the kernel until an absolute time. Timeouts in the kernel
// always use the real time. In Go, a skewed wall clock changes time.Now, but not timers and
// time.Since, which are monotonic. Do not skew the monotonic clock of a JVM or a C++ program, since
// waits that compare it with the kernel's clock may hang.
//
// If a program skews the clocks of its own children, it must wait for them with AwaitEnd first.
//
// A forked child inherits the skew. After an exec, and so after a restart, the clocks are right:
// attach again.
//
// The package supports Linux on amd64 and arm64. It only relies on ptrace(2), proc(5) and vdso(7),
// and needs CAP_SYS_PTRACE.
package vdso

import (
	"errors"
	"fmt"
	"math"
	"time"
)

// The limits of a Clock.
const (
	MaxOffset     = 20 * 365 * 24 * time.Hour
	MinRate       = 0.01
	MaxRate       = 100.0
	MinHalfPeriod = time.Millisecond
)

// MaxLead is how far in the future a skew may begin with SetAt.
const MaxLead = time.Second

var (
	// ErrUnsupported means that the clocks of a machine or process cannot be skewed. Its text lists
	// the requirements.
	ErrUnsupported = errors.New("clocks can be skewed only in 64-bit processes on linux/amd64 and linux/arm64; on other platforms, leave the clock faults out of the plan")
	// ErrGone means that the process has exited or called exec since Attach.
	ErrGone = errors.New("the process has exited or called exec; attach to the new one")
)

// Clock says how a process's clock differs from the host's. The zero value is a right clock.
type Clock struct {
	// Offset is from -MaxOffset to MaxOffset. For the wall clock, it is the difference from the
	// host's clock. For the monotonic clock, it is a jump forward from the process's current time,
	// so it must not be negative.
	Offset time.Duration
	// Rate is how many seconds the clock advances in one real second, from MinRate to MaxRate. For
	// the monotonic clock, the max is 1. 0 means 1.
	Rate float64
	// Strobe makes the wall clock jump back and forth.
	Strobe Strobe
}

// Strobe adds Amplitude (0 to MaxOffset) to a clock for HalfPeriod, subtracts it for the next
// HalfPeriod, and so on. If Amplitude is not 0, the min of HalfPeriod is MinHalfPeriod.
type Strobe struct {
	Amplitude, HalfPeriod time.Duration
}

// Skew says how both clocks of a process differ from the host's. The zero value is a right wall
// clock, and a monotonic clock that continues from its current time at the right rate.
type Skew struct {
	Wall      Clock // CLOCK_REALTIME, its coarse form and CLOCK_TAI; gettimeofday and time
	Monotonic Clock // CLOCK_MONOTONIC, its coarse and raw forms, and CLOCK_BOOTTIME
}

// Reading compares a process's clocks, as the process sees them, with the host's. The two clocks
// were read some microseconds apart.
type Reading struct {
	At        time.Duration // the time of the reading, on the host's monotonic clock
	Wall      time.Duration // the process's wall clock minus the host's
	Monotonic time.Duration // the process's monotonic clock minus the host's
	// max error of the two differences, and of the times at which they were measured
	Error time.Duration
}

// Within returns the max error of a difference at the time At, for a clock with the given rate.
func (r Reading) Within(rate float64) time.Duration {
	return r.Error + time.Duration(math.Abs(rate-1)*float64(r.Error))
}

// View has a process's clocks at one moment, computed from the data of its shim.
type View struct {
	At        time.Duration // the time of the view, on the host's monotonic clock
	Changed   time.Duration // when the skew last changed, on the same clock; 0: never
	Wall      Course
	Monotonic Course
}

// Course compares a clock with the host's.
type Course struct {
	// the process's clock minus the host's; with a strobe, the middle of its jumps
	Offset time.Duration
	Rate   float64       // seconds that the clock advances in one real second
	Swing  time.Duration // the strobe's amplitude; 0: no strobe
}

// Validate returns an error if a field is out of range.
func (s Skew) Validate() error {
	if err := s.Wall.validate("Wall"); err != nil {
		return err
	}
	if err := s.Monotonic.validate("Monotonic"); err != nil {
		return err
	}
	// The kernel promises that a monotonic clock never steps back. If the clock ran too fast, waits
	// would seem too long to the process, since timeouts in the kernel use the real time.
	switch m := s.Monotonic; {
	case m.Offset < 0:
		return fmt.Errorf("invalid Monotonic.Offset %v: must not be negative, since a monotonic clock never steps back", m.Offset)
	case m.Rate > 1:
		return fmt.Errorf("invalid Monotonic.Rate %v: must be at most 1; to make a node fast, slow down the others", m.Rate)
	case m.Strobe.Amplitude != 0:
		return fmt.Errorf("invalid Monotonic.Strobe.Amplitude %v: must be 0, since a monotonic clock never steps back", m.Strobe.Amplitude)
	}
	return nil
}

func (c Clock) validate(name string) error {
	switch {
	case c.Offset < -MaxOffset || c.Offset > MaxOffset:
		return fmt.Errorf("invalid %s.Offset %v: must be from -%v to %v", name, c.Offset, MaxOffset, MaxOffset)
	case c.Rate != 0 && !(c.Rate >= MinRate && c.Rate <= MaxRate):
		return fmt.Errorf("invalid %s.Rate %v: must be from %v to %v", name, c.Rate, MinRate, MaxRate)
	case c.Strobe.Amplitude < 0 || c.Strobe.Amplitude > MaxOffset:
		return fmt.Errorf("invalid %s.Strobe.Amplitude %v: must be from 0 to %v", name, c.Strobe.Amplitude, MaxOffset)
	case c.Strobe.Amplitude != 0 && c.Strobe.HalfPeriod < MinHalfPeriod:
		return fmt.Errorf("invalid %s.Strobe.HalfPeriod %v: must be at least %v", name, c.Strobe.HalfPeriod, MinHalfPeriod)
	}
	return nil
}

// excess returns how much faster than real time the clock runs, in units of 2^-32.
func (c Clock) excess() int64 {
	if c.Rate == 0 {
		return 0
	}
	return int64(math.Round((c.Rate - 1) * (1 << 32)))
}

//go:build linux && (amd64 || arm64)

package vdso

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"golang.org/x/sys/unix"
)

// clockID has the clock of the host for each timeline.
var clockID = [timelines]int32{
	wall: unix.CLOCK_REALTIME, tai: unix.CLOCK_TAI,
	monotonic: unix.CLOCK_MONOTONIC, raw: unix.CLOCK_MONOTONIC_RAW, boot: unix.CLOCK_BOOTTIME,
}

// Read measures the process's clocks as the process sees them. It stops the process for about a
// millisecond, and makes one of its threads call the vDSO's clock_gettime, as the program
// does. It compares the result with the host's clocks, which it reads just before and after with
// system calls. It does this three times for each clock, and returns the result with the smallest
// error.
//
// As after any stop by a signal, blocked system calls of the process may return EINTR (signal(7)).
// If this program is killed during one of the calls, which take some microseconds each, the process
// ends, too.
func (p *Process) Read() (Reading, error) {
	var r Reading
	err := whileStopped(p.pid, func(s *stopped) error {
		if !p.in(s) {
			return ErrGone
		}
		for try := range 3 { // a delay in between makes a measurement inexact
			one, err := p.compare(s)
			if err != nil {
				return err
			}
			if try == 0 || one.Error < r.Error {
				r = one
			}
		}
		return nil
	})
	if err != nil {
		return Reading{}, fmt.Errorf("read the clocks of process %d: %w", p.pid, err)
	}
	return r, nil
}

// compare reads both clocks of the process once, and the host's clocks before and after each.
func (p *Process) compare(s *stopped) (Reading, error) {
	var off [timelines]time.Duration
	began, err := hostClock(monotonic)
	if err != nil {
		return Reading{}, err
	}
	for timeline := range off {
		before, err := hostClock(timeline)
		if err != nil {
			return Reading{}, err
		}
		answer, err := s.call(p.function, p.shim.trap, uint64(clockID[timeline]))
		if err != nil {
			return Reading{}, err
		}
		after, err := hostClock(timeline)
		if err != nil {
			return Reading{}, err
		}
		seen := int64(binary.LittleEndian.Uint64(answer[:8]))*1e9 + int64(binary.LittleEndian.Uint64(answer[8:]))
		off[timeline] = time.Duration(seen - before - (after-before)/2)
	}
	ended, err := hostClock(monotonic)
	half := time.Duration(ended-began) / 2
	return Reading{At: time.Duration(began) + half, Wall: off[wall], Monotonic: off[monotonic], Error: half}, err
}

// Now returns the time of the host's monotonic clock.
func Now() (time.Duration, error) {
	now, err := hostClock(monotonic)
	return time.Duration(now), err
}

// hostClock returns the host's time for a timeline, in ns. It asks the kernel, not the vDSO.
func hostClock(timeline int) (int64, error) {
	var t unix.Timespec
	if err := unix.ClockGettime(clockID[timeline], &t); err != nil {
		return 0, fmt.Errorf("read the host's clock %d: %w", clockID[timeline], err)
	}
	return t.Nano(), nil
}

// hostClocks returns the host's times for all timelines at one moment. It reads them several times,
// and returns the fastest reading, which had the shortest delays between the clocks.
func hostClocks() (now [timelines]int64, err error) {
	const quick, tries = time.Microsecond, 8
	shortest := time.Duration(math.MaxInt64)
	for range tries {
		var read [timelines]int64
		began := time.Now()
		for i := range read {
			if read[i], err = hostClock(i); err != nil {
				return now, err
			}
		}
		if took := time.Since(began); took < shortest {
			shortest, now = took, read
		}
		if shortest <= quick {
			break
		}
	}
	return now, nil
}

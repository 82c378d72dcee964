//go:build linux && (amd64 || arm64)

package vdso

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// Set skews the clocks from now on. It replaces the previous skew, but the monotonic clock keeps
// the time that it has lost or gained. Set returns when the skew is in force. If it slows the
// monotonic clock, that takes switchLead, and the process is stopped for a moment. With
// proc_mem.force_override=ptrace, as in Debian 14's kernel, every Set stops it. If a value is out
// of range, Set returns an error and changes nothing.
func (p *Process) Set(s Skew) error {
	now, err := Now()
	if err != nil {
		return err
	}
	return p.SetAt(s, now)
}

// SetAt is like Set, but the skew begins at the given time of the host's monotonic clock. With the
// same time, the clocks of several processes agree to the nanosecond. The time may be up to MaxLead
// in the future; SetAt returns when it has come. If the time is in the past, the wall clock behaves
// as if it had been skewed since then. The monotonic clock must not step back, so its skew begins
// now.
func (p *Process) SetAt(s Skew, at time.Duration) error {
	err := s.Validate()
	if err == nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		err = p.set(s, at)
	}
	if err != nil {
		return fmt.Errorf("skew the clocks of process %d: %w", p.pid, err)
	}
	return nil
}

// switchLead is how long before its beginning a slower monotonic clock is written to the process.
// If a thread read it too late, it would see the clock step back.
const switchLead = 10 * time.Millisecond

// set writes the inactive block, and then the sequence number that activates it. A thread that
// reads the blocks meanwhile sees the new number, and reads again. (It would only miss a change if
// it paused for exactly 256 changes.)
func (p *Process) set(s Skew, at time.Duration) error {
	if ahead, err := until(at); err != nil {
		return err
	} else if ahead > MaxLead {
		return fmt.Errorf("invalid start %v from now: must be at most %v ahead", ahead, MaxLead)
	}
	sequence, current, err := p.blocks()
	if err != nil {
		return err
	}
	begin, slows, err := p.prepare(sequence+1, current, s, at)
	activate := func() error { return poke(p.mem, p.shim.base+sequenceAt, []byte{sequence + 1}) }
	switch {
	case err == nil && !slows:
		err = activate()
	case err == nil, errors.Is(err, unix.EIO): // some kernels let only a tracer write to code
		err = p.changeStopped(slows, func() (_ time.Duration, err error) {
			begin, _, err = p.prepare(sequence+1, current, s, at)
			return begin, err
		}, activate)
	}
	if err != nil {
		return err
	}
	left, err := until(begin)
	time.Sleep(left)
	return err
}

// changeStopped prepares and activates a skew as the process's tracer. The process is stopped
// meanwhile, so it does not matter how long that takes, even if the skew slows the monotonic clock.
// A process that cannot be stopped is changed while it runs.
func (p *Process) changeStopped(slows bool, prepare func() (begin time.Duration, err error), activate func() error) error {
	return whileSeized(p.pid, func(_ *stopped, running error) error {
		if slows && running != nil {
			return activateInTime(prepare, activate)
		}
		if _, err := prepare(); err != nil {
			return err
		}
		return activate()
	})
}

// activateInTime activates a slower clock before it begins, or returns an error.
func activateInTime(prepare func() (begin time.Duration, err error), activate func() error) error {
	for {
		begin, err := prepare()
		if err != nil {
			return err
		}
		if left, err := until(begin); err != nil {
			return err
		} else if left < switchLead/2 {
			continue // this program was delayed: try again with a later time
		}
		if err := activate(); err != nil {
			return err
		}
		left, err := until(begin)
		if left < 0 {
			return fmt.Errorf("the slower clock was written up to %v late, so it may have stepped back", -left)
		}
		return err
	}
}

// prepare writes the inactive block. It returns when the new skew begins: at the given time or now,
// but if it slows the monotonic clock, not before switchLead has passed.
func (p *Process) prepare(sequence byte, current block, s Skew, at time.Duration) (begin time.Duration, slows bool, err error) {
	start, err := hostClocks()
	if err != nil {
		return 0, false, err
	}
	now := start[monotonic]
	ahead := int64(at) - now
	start[wall] += ahead
	start[tai] += ahead
	next := current.turn(start, s)
	if slows = next.slows(); slows {
		ahead = max(ahead, int64(switchLead))
	}
	if ahead > 0 {
		for _, i := range []int{monotonic, raw, boot} {
			start[i] += ahead
		}
		next = current.turn(start, s)
	}
	words, err := binary.Append(nil, binary.LittleEndian, next)
	if err != nil {
		return 0, false, err
	}
	return time.Duration(now + max(ahead, 0)), slows, poke(p.mem, p.blockAt(sequence), words)
}

// until returns the duration until a time of the monotonic clock.
func until(instant time.Duration) (time.Duration, error) {
	now, err := hostClock(monotonic)
	return instant - time.Duration(now), err
}

// Heal makes the wall clock right again, and sets the monotonic clock to the right rate. The
// monotonic clock keeps the time that it has lost or gained, since it must not step back. Heal is
// Set with the zero Skew.
func (p *Process) Heal() error {
	return p.Set(Skew{})
}

// blocks reads the sequence number and the active block.
func (p *Process) blocks() (sequence byte, b block, err error) {
	head := make([]byte, sequenceAt+1)
	if err := peek(p.mem, p.shim.base, head); err != nil {
		return 0, b, err
	}
	if !bytes.HasPrefix(head, []byte(magic)) {
		return 0, b, ErrGone
	}
	words := make([]byte, blockSize)
	if err := peek(p.mem, p.blockAt(head[sequenceAt]), words); err != nil {
		return 0, b, err
	}
	_, err = binary.Decode(words, binary.LittleEndian, &b)
	return head[sequenceAt], b, err
}

func (p *Process) blockAt(sequence byte) uint64 {
	return p.shim.base + blocksAt + uint64(sequence%2)*blockSize
}

//go:build linux && (amd64 || arm64)

package vdso

import (
	"fmt"
	"slices"
	"time"
)

// Restore removes the shim from a process. Its vDSO is then the original one, and its clocks are
// right. If the monotonic clock is behind the host's, it jumps forward. If it is ahead, it would
// have to step back, so Restore only heals the shim, and returns an error that says to restart the
// process. Restore does nothing if the process has no shim.
func Restore(pid int) error {
	p, img, err := open(pid)
	if err == nil {
		defer p.Close()
		err = p.restore(&img)
	}
	if err != nil {
		return fmt.Errorf("restore the clocks of process %d: %w", pid, err)
	}
	return nil
}

func (p *Process) restore(img *image) error {
	if p.shim.base == 0 {
		return nil
	}
	now, err := Now()
	if err != nil {
		return err
	}
	if err := p.set(Skew{}, now); err != nil {
		return err
	}
	_, current, err := p.blocks()
	if err != nil {
		return err
	}
	if ahead := current[monotonic].After.Skew; ahead > 0 {
		return fmt.Errorf("its monotonic clock is %v ahead and must not step back; restart the process", time.Duration(ahead))
	}
	// A jump is one instruction, so no thread can be inside it or return there from a signal.
	// Threads in the shim can still finish.
	return whileStopped(p.pid, func(s *stopped) error {
		if !p.in(s) {
			return ErrGone
		}
		for _, entry := range slices.Backward(img.entry[:]) {
			if err := poke(s.mem, entry, img.at(entry)[:jumpSize]); err != nil {
				return err
			}
		}
		return nil
	})
}

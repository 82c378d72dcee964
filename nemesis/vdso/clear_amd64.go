//go:build linux

package vdso

import (
	"encoding/binary"
	"errors"
)

// clear moves threads away from code that the jumps will overwrite, to the same instructions of the
// moved function. A thread in a signal handler may return to such code, so clear also changes the
// return addresses in signal frames.
func (s *stopped) clear(img *image, code shim) error {
	moved := func(rip uint64) (uint64, bool) {
		for i, entry := range img.entry {
			if rip > entry && rip < entry+jumpSize {
				return code.moved[i] + rip - entry, true
			}
		}
		return 0, false
	}
	stack := make([]byte, 64<<10)
	for _, t := range s.threads {
		if !t.stopped {
			continue
		}
		regs, err := t.registers()
		if errors.Is(err, ErrGone) {
			continue
		}
		if err != nil {
			return err
		}
		if rip, inside := moved(regs.Rip); inside {
			regs.Rip = rip
			if err := t.setRegisters(regs); err != nil {
				return err
			}
		}
		n, _ := s.mem.ReadAt(stack, int64(regs.Rsp&^7)) // may be short at the stack's end
		for at, rip := range signalReturns(stack[:n], moved) {
			if err := poke(s.mem, regs.Rsp&^7+uint64(at), binary.LittleEndian.AppendUint64(nil, rip)); err != nil {
				return err
			}
		}
	}
	return nil
}

// signalReturns finds the saved instruction pointers on a stack that must be changed, with their
// new values. In a signal frame, the pointer is followed by the flags and the code segment, which
// is always 0x33 in 64-bit programs (struct sigcontext).
func signalReturns(stack []byte, moved func(uint64) (uint64, bool)) map[int]uint64 {
	found := make(map[int]uint64)
	for at := 0; at+24 <= len(stack); at += 8 {
		rip, inside := moved(binary.LittleEndian.Uint64(stack[at:]))
		if inside && binary.LittleEndian.Uint16(stack[at+16:]) == 0x33 {
			found[at] = rip
		}
	}
	return found
}

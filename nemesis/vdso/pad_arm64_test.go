//go:build linux

package vdso

import (
	"cmp"
	"errors"
	"fmt"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/need"
)

// A kernel may begin its functions with any landing pad, and have the processor enforce them.
func TestLandingPads(t *testing.T) {
	for _, landing := range pads {
		t.Run(decode([]byte(landing.code)).String(), func(t *testing.T) {
			c := startChild(t, "idle")
			addPads(t, c.pid(), landing)
			const protectBranches = 0x10 // PROT_BTI
			if err := onVDSO(t, c.pid(), unix.SYS_MPROTECT, unix.PROT_READ|unix.PROT_EXEC|protectBranches); err != nil {
				need.Kernel(t, fmt.Errorf("branch protection: %w", err))
			}
			checkRight(t, c)
			p := c.attach()
			set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
			checkSkewed(t, c, p)
			r := read(t, p)
			checkOffset(t, "the wall clock", r.Wall, time.Hour, r.Error)
			if err := Restore(c.pid()); err != nil {
				t.Fatal(err)
			}
			checkRight(t, c)
		})
	}
}

// addPads begins the clock_gettime of a process's vDSO with a landing pad. The pad is followed by a
// jump to code that undoes it and then runs the two instructions that were replaced.
func addPads(t *testing.T, pid int, landing pad) {
	t.Helper()
	img := imageOf(t, pid)
	first, second, at := img.function[0], img.function[0]+instructionSize, spareRoom(t, img)
	const nop = "\x1f\x20\x03\xd5"
	code := []byte(cmp.Or(landing.undo, nop))
	for _, from := range []uint64{first, second} {
		moved, err := relocate(img.at(from), from, at+uint64(len(code)))
		if err != nil {
			t.Fatal(err)
		}
		code = append(code, moved...)
	}
	// The first instruction continues at the second, which has moved too.
	for i := 0; i < len(code); i += instructionSize {
		if target, jumps := jumpTarget(code[i:], at+uint64(i)); jumps && target == second {
			copy(code[i:], nop)
		}
	}
	err := whileStopped(pid, func(s *stopped) error {
		return errors.Join(poke(s.mem, at, code), poke(s.mem, first, append([]byte(landing.code), jump(second, at)...)))
	})
	if err != nil {
		t.Fatal(err)
	}
}

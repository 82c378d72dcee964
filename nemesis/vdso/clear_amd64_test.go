//go:build linux

package vdso

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"rift/harness/need"
)

// A signal handler that runs while the process is patched may return to the replaced bytes.
func TestSignalInsideFunction(t *testing.T) {
	img := selfImage(t)
	const pushRBP = 0x55
	if img.at(img.entry[0])[0] != pushRBP {
		need.Kernel(t, fmt.Errorf("the test needs a clock_gettime that begins with push rbp; this one begins with % x", img.at(img.entry[0])[:5]))
	}
	program := compile(t, "inside")
	c := startProcess(t, exec.Command(program, fmt.Sprint(img.entry[0]-img.start)))
	p := c.attach() // the child waits in its handler now
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
	before, _ := hostClock(wall)
	seconds, err := strconv.ParseInt(strings.TrimSpace(c.ask("go on")), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	// The call began before the patch, so its result is the host's time.
	after, _ := hostClock(wall)
	if seconds < before/1e9 || seconds > after/1e9 {
		t.Errorf("the function returned %d s, want %d to %d", seconds, before/1e9, after/1e9)
	}
}

// A thread that was stopped inside the replaced bytes continues at the same instruction of the
// moved function.
func TestThreadInsideFunction(t *testing.T) {
	c := startChild(t, "idle")
	p, img, err := open(c.pid())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	code, err := newShim(&img, img.start+uint64(img.used+63)&^63)
	if err != nil {
		t.Fatal(err)
	}
	err = whileStopped(c.pid(), func(s *stopped) error {
		thread, own, err := s.caller()
		if err != nil {
			return err
		}
		for i, entry := range img.entry {
			for inside := uint64(0); inside <= jumpSize; inside++ {
				regs, want := own, entry+inside
				if inside > 0 && inside < jumpSize {
					want = code.moved[i] + inside
				}
				regs.Rip = entry + inside
				if err := errors.Join(thread.setRegisters(regs), s.clear(&img, code)); err != nil {
					return err
				}
				if regs, err = thread.registers(); err != nil {
					return err
				}
				if regs.Rip != want {
					t.Errorf("a thread %d bytes inside %s continues at %#x, want %#x", inside, hooked[i], regs.Rip, want)
				}
			}
		}
		return thread.setRegisters(own)
	})
	if err != nil {
		t.Fatal(err)
	}
	checkRight(t, c)
}

func TestSignalReturns(t *testing.T) {
	moved := func(rip uint64) (uint64, bool) { return rip + 1000, rip == 77 }
	stack := make([]byte, 0, 80)
	for _, word := range []uint64{77, 0x246, 0x10, 77, 0x246, 0x2b_0000_0000_0033, 77, 78, 0x33, 77} {
		stack = binary.LittleEndian.AppendUint64(stack, word)
	}
	found := signalReturns(stack, moved)
	if len(found) != 2 || found[24] != 1077 || found[48] != 1077 {
		t.Errorf("found %v", found)
	}
}

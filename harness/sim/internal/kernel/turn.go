//go:build linux && amd64

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/x86"
	"rift/internal/debugger"
)

// A turn is one Run of a thread, which a debugger takes in parts. The simulation sees only the stop
// at its end, and none of the debugger's breakpoints, so the run does not change.
type turn struct {
	*thread
	signal unix.Signal // that it has yet to deliver

	entered bool            // the thread has left the kernel
	end     *tracee.Stop    // nil until then
	moves   []debugger.Move // so far
	steps   int             // since the start of the turn, or of its last move with breakpoints
}

// maxSteps limits the steps of a turn, which may be a loop that only a probe ends.
const maxSteps = 300_000

// canStep reports whether the turn has a further step.
func (c *turn) canStep() bool { return c.end == nil && c.steps < maxSteps }

// registers returns those of the thread. After a breakpoint of the simulation, it stands at that.
func (c *turn) registers() unix.PtraceRegs {
	r := c.View()
	if c.end != nil && c.trapped(*c.end) {
		r.Rip--
	}
	return r
}

func (c *turn) trapped(s tracee.Stop) bool {
	return s.Event == tracee.Signaled && s.Status.StopSignal() == unix.SIGTRAP && c.SignalInfo().Code == fromKernel
}

// isAt reports whether the thread's next instruction is at one of some addresses.
func (c *turn) isAt(addresses []uint64) bool {
	visible := c.entered && (c.end == nil || c.trapped(*c.end))
	return len(addresses) > 0 && visible && slices.Contains(addresses, c.registers().Rip)
}

// step executes one instruction. The first step of a turn only leaves the kernel.
func (c *turn) step() {
	c.world.debugging.watchTime(false)
	if c.steps++; len(c.moves) == 0 || c.moves[len(c.moves)-1].Steps == 0 {
		c.moves = append(c.moves, debugger.Move{})
	}
	c.moves[len(c.moves)-1].Steps++
	var stop tracee.Stop
	var stopped, done bool
	next := c.View().Rip
	if !c.entered {
		stop, stopped, done = c.Deliver(c.signal)
	} else if after, ok := c.Unsteppable(); ok {
		next = after
	} else {
		stop, stopped = c.Advance()
		done = true
	}
	if !done {
		c.runTo([]uint64{next})
	} else if c.entered, c.signal = true, 0; stopped {
		c.end = &stop
	}
}

// move runs the thread to one of some addresses, or to the end of the turn.
func (c *turn) move(until []uint64) {
	if c.end == nil {
		c.moves, c.steps = append(c.moves, debugger.Move{Until: until}), 0
		c.runTo(until)
	}
}

// runTo is move without the record.
func (c *turn) runTo(addresses []uint64) {
	c.world.debugging.watchTime(true)
	replaced := make(map[uint64]byte)
	for _, at := range addresses {
		if word, mapped := c.Peek(at); mapped && word[0] != x86.Trap {
			replaced[at] = word[0]
			c.Patch(at, []byte{x86.Trap})
		}
	}
	stop := c.Run(c.signal)
	if c.entered, c.signal, c.end = true, 0, &stop; stop.Event == tracee.Exited {
		return
	}
	for at, original := range replaced {
		if word, mapped := c.Peek(at); mapped && word[0] == x86.Trap {
			c.Patch(at, []byte{original})
		}
	}
	if _, ours := replaced[c.registers().Rip]; ours && c.trapped(stop) {
		c.Regs, c.end = c.registers(), nil
		c.RegsChanged()
	}
}

// repeat makes the moves of an earlier replay.
func (c *turn) repeat(moves []debugger.Move) {
	for _, m := range moves {
		if m.Steps == 0 {
			c.move(m.Until)
		}
		for i := 0; i < m.Steps && c.end == nil; i++ {
			c.step()
		}
	}
}

// gone reports whether the turn has ended the process.
func (c *turn) gone() bool { return c.end != nil && c.end.Event == tracee.Exited }

//go:build linux && amd64

package kernel

import (
	"slices"

	"rift/harness/sim/internal/code"
	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/x86"
)

// A thread may wait for another in a loop that counts, or changes other state. It can be stopped at
// the same iteration in every run only by a breakpoint in that loop. So a run that meets such a
// loop ends, and begins again with the breakpoint.
//
// The breakpoint would make a long computation look like a hang. So if a node's thread is not
// released soon, the run begins again without it, and with the patience to wait for the result.
// Only a loop that outlasts that too gets its breakpoint back.

// A Loop is an instruction in a loop without a system call.
type Loop struct {
	Sum    string // of its file
	Offset uint64
}

// Stuck returns the loop in which a thread has computed for too long, or nil. The run may get past
// it if Config.Loops has it.
func (w *World) Stuck() *Loop { return w.stuck }

// NeedsPatience reports whether the run has ended at what may be a long computation. It may get
// past that with Config.Patient, and without Config.Loops.
func (w *World) NeedsPatience() bool { return w.needsPatience }

func (t *thread) trapKnownLoops(m tracee.Mapping, sum string) {
	for _, l := range t.world.Loops {
		if at := m.Start + l.Offset - m.Offset; l.Sum == sum && m.Start <= at && at < m.End {
			t.trapLoop(at)
		}
	}
}

// trapRuntimeLoops saves a new beginning in the most common case: Go's sweeper calls this function
// while it waits for one on another processor.
func (t *thread) trapRuntimeLoops(i *image) {
	if !i.Go || t.world.temper.processors == 1 {
		return
	}
	if at := slices.IndexFunc(i.Functions, func(f code.Function) bool { return f.Name == "runtime.freeSomeWbufs" }); at >= 0 && i.Contains(i.Functions[at].Start) {
		t.trapLoop(i.Functions[at].Entry() + i.shift)
	}
}

func (t *thread) trapLoop(at uint64) {
	if loops := t.process.text.loops; loops[at] == 0 {
		loops[at] = load[byte](t, at)
		t.Patch(at, []byte{x86.Trap})
	}
}

// lap counts an iteration of a loop, and reports whether the thread must let the others run. One
// that Go has preempted in a long spin does so at once.
func (t *thread) lap() bool {
	const patience = 100
	t.laps++
	s := t.process.spin
	return t.laps%patience == 0 || s.length > longSpin && s.resumes(t)
}

// findLoop steps through the loop in which a stopped thread computes. It returns the first of its
// instructions in the outermost function, which does not depend on where the thread was stopped. It
// returns nil if there is no such loop in a file.
func (t *thread) findLoop() *Loop {
	const steps, iterations = 20_000, 4
	type state struct{ at, stack uint64 }
	visits := make(map[state]int)
	for range steps {
		t.LoadRegs()
		visits[state{t.Regs.Rip, t.Regs.Rsp}]++
		if next := load[[16]byte](t, t.Regs.Rip); x86.Decode(next[:]).Kind == x86.Special || !t.Step() {
			return nil
		}
	}
	var first state
	for s, n := range visits {
		if n >= iterations && (s.stack > first.stack || s.stack == first.stack && s.at < first.at) {
			first = s
		}
	}
	for _, m := range t.Mappings() {
		if m.Start <= first.at && first.at < m.End && m.Inode != 0 {
			if p, err := t.world.Scans.Scan(m.Path); err == nil {
				return &Loop{p.Sum, first.at - m.Start + m.Offset}
			}
		}
	}
	return nil
}

//go:build linux && amd64

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/x86"
)

// Java asks for the processor's features from code that it generates at its start, where no scan
// can find CPUID. So the first generated code of a program runs one instruction at a time. Until
// then its memory is not executable, so that each entry stops the thread.

// How much generated code of a program is watched. Java 17 has its answers after 3 entries and
// 300 steps.
const (
	watchedEntries = 16
	watchedSteps   = 2000
)

const (
	writable  = unix.PROT_READ | unix.PROT_WRITE
	generates = writable | unix.PROT_EXEC // the protection of memory for generated code
)

// generated is the state of a program's generated code.
type generated struct {
	spans          []tracee.Span // that are watched, and therefore not executable
	entries, steps int
	fault          *tracee.SignalInfo // of an instruction that a thread is about to repeat
}

func (g *generated) watching() bool { return g.entries < watchedEntries && g.steps < watchedSteps }

func (g *generated) contains(at uint64) bool {
	return slices.ContainsFunc(g.spans, func(s tracee.Span) bool { return at-s.Addr < s.Len })
}

// mapsGenerated reports whether the current call is an mmap for generated code.
func (t *thread) mapsGenerated() bool {
	return t.nr == unix.SYS_MMAP && t.args[2] == generates && t.args[3]&(unix.MAP_SHARED|unix.MAP_ANONYMOUS) == unix.MAP_ANONYMOUS
}

func (t *thread) mapGenerated() int64 {
	g := &t.process.text.generated
	if !g.watching() {
		return pass
	}
	t.args[2] = writable
	start := t.execute()
	if start >= 0 {
		g.spans = append(slices.Clip(g.spans), tracee.Span{Addr: uint64(start), Len: t.args[1]}) // a child has the same array
	}
	return start
}

// forgetGenerated stops watching before the current call changes watched memory.
func (t *thread) forgetGenerated() {
	g := &t.process.text.generated
	changes := t.nr == unix.SYS_MPROTECT || t.nr == unix.SYS_MREMAP
	if changes && slices.ContainsFunc(g.spans, func(s tracee.Span) bool { return s.Addr < t.args[0]+t.args[1] && t.args[0] < s.Addr+s.Len }) {
		t.protectGenerated(generates)
		g.spans, t.replaced = nil, true
	}
}

// protectGenerated sets the protection of the watched memory, unless that has been unmapped.
func (t *thread) protectGenerated(protection uint64) {
	all := t.Mappings()
	for _, s := range t.process.text.generated.spans {
		for _, m := range all {
			if from, to := max(m.Start, s.Addr), min(m.End, s.Addr+s.Len); from < to && m.Inode == 0 && m.Mode[:2] == "rw" {
				t.InjectAnywhere(unix.SYS_MPROTECT, from, to-from, protection)
			}
		}
	}
}

// enterGenerated handles a segmentation fault, if the thread has entered watched code. It returns
// the signal that the thread must take instead, or 0.
func (t *thread) enterGenerated(info tracee.SignalInfo) (sig unix.Signal, entered bool) {
	g := &t.process.text.generated
	if !g.contains(info.Address()) {
		return 0, false
	}
	if t.LoadRegs(); info.Address() != t.Regs.Rip {
		return 0, false
	}
	if fault := g.fault; fault != nil {
		g.fault = nil
		t.SetSignalInfo(*fault)
		return unix.Signal(fault.Signal), true
	}
	t.protectGenerated(generates)
	if g.entries++; t.stepThrough(g) && g.watching() {
		t.protectGenerated(writable)
	} else {
		g.spans, g.fault, g.steps = nil, nil, watchedSteps
	}
	return 0, true
}

// stepThrough runs watched code until the thread leaves it or faults. It returns false if it has to
// stop before that.
func (t *thread) stepThrough(g *generated) bool {
	const pushFlags, trapFlag = 0x9c, 1 << 8
	for ; g.contains(t.Regs.Rip); g.steps++ {
		code := load[[3]byte](t, t.Regs.Rip)
		if op, ok := x86.At(code[:]); ok && code[0] != x86.Trap {
			t.emulateOp(op, t.Regs.Rip)
			continue
		}
		if g.steps >= watchedSteps || code[0] == x86.Trap || code[0] == 0x0f && code[1] == 0x05 { // SYSCALL
			return false
		}
		stepped := t.Step()
		if t.LoadRegs(); t.Regs.Eflags&trapFlag != 0 { // POPF has made it the program's own
			t.Regs.Eflags &^= trapFlag
			t.RegsChanged()
		}
		if !stepped {
			g.fault = new(t.SignalInfo())
			return true
		}
		if code[0] == pushFlags {
			store(t, t.Regs.Rsp, load[uint64](t, t.Regs.Rsp)&^trapFlag)
		}
	}
	return true
}

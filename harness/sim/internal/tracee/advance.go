//go:build linux && amd64

package tracee

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file lets a debugger look at a thread and move it, without changing what it does.

// View returns the general registers with which the thread will continue.
func (t *Thread) View() (r unix.PtraceRegs) {
	if r = t.Regs; !t.dirty {
		t.ptrace(unix.PTRACE_GETREGS, 0, unsafe.Pointer(&r))
	}
	return r
}

// MathRegisters returns the registers of x87 and SSE, as FXSAVE stores them.
func (t *Thread) MathRegisters() (r [512]byte) {
	t.ptrace(unix.PTRACE_GETFPREGS, 0, unsafe.Pointer(&r))
	return r
}

// Deliver delivers a signal if it has a handler, and stops before the first instruction of that.
// stopped means that the thread has stopped for another reason, as [Thread.Run] would report it.
func (t *Thread) Deliver(sig unix.Signal) (s Stop, stopped, handled bool) {
	if sig == 0 || !t.handles(sig) {
		return s, false, false
	}
	s, stopped = t.enterHandler(sig)
	return s, stopped, true
}

// An Interruption is the general registers that a signal has interrupted, as in a sigcontext.
type Interruption struct {
	R8, R9, R10, R11, R12, R13, R14, R15        uint64
	Rdi, Rsi, Rbp, Rbx, Rdx, Rax, Rcx, Rsp, Rip uint64
}

// Interruption returns the registers that rt_sigreturn restores, given its stack pointer.
func (t *Thread) Interruption(stack uint64) Interruption {
	const contextOffset = 5 * WordSize // in a ucontext
	return Read[Interruption](t, stack+contextOffset)
}

// Unsteppable reports whether the thread's next instruction would copy the processor's trap flag
// during a step. It returns where the thread continues after it, for a breakpoint.
func (t *Thread) Unsteppable() (next uint64, ok bool) {
	const pushFlags = 0x9c
	r := t.View()
	switch code := Read[[2]byte](t, r.Rip); {
	case code[0] == pushFlags:
		return r.Rip + 1, true
	case string(code[:]) != syscallCode:
		return 0, false
	case r.Rax == unix.SYS_RT_SIGRETURN:
		return t.Interruption(r.Rsp).Rip, true
	}
	return r.Rip + syscallSize, true
}

// Advance executes one instruction that is not [Thread.Unsteppable]. stopped is as for Deliver.
func (t *Thread) Advance() (s Stop, stopped bool) {
	const traceTrap = 2 // TRAP_TRACE
	mask, trap := t.Mask(), uint64(1)<<(unix.SIGTRAP-1)
	if t.spun = false; mask&trap != 0 { // see findLoop
		t.SetMask(mask &^ trap)
		defer t.SetMask(mask)
	}
	for {
		t.resume(unix.PTRACE_SINGLESTEP, 0)
		if s = Wait(t.ID); s.Event == Signaled && s.Status.StopSignal() == unix.SIGSTOP && t.probed {
			t.probed = false
			continue
		}
		return s, s.Event != Signaled || s.Status.StopSignal() != unix.SIGTRAP || t.SignalInfo().Code != traceTrap
	}
}

//go:build linux

package vdso

import "golang.org/x/sys/unix"

const (
	svc = "\x01\x00\x00\xd4" // svc #0
	brk = "\x00\x00\x20\xd4" // brk #0

	// systemCallCode makes a system call and then stops.
	systemCallCode = svc + brk

	// branchType is the field of the processor's state that is set right after an indirect branch.
	// With branch protection, the next instruction must then be a landing pad.
	branchType = 3 << 10

	// ptraceSysemu resumes a thread until its next system call, which the kernel then skips.
	ptraceSysemu = 31
)

func stackPointer(regs unix.PtraceRegs) uint64 { return regs.Sp }

// returned returns the result of a call, and the address of the breakpoint that followed it.
func returned(regs unix.PtraceRegs) (value, to uint64) { return regs.Regs[0], regs.Pc }

// inSystemCall reports whether the thread with regs is next to a system call. Before it stops a
// thread, the kernel has either ended the call, or moved the thread back to repeat it.
func (s *stopped) inSystemCall(regs unix.PtraceRegs) bool {
	return s.isSystemCall(regs.Pc) || s.isSystemCall(regs.Pc-instructionSize)
}

func (s *stopped) isSystemCall(address uint64) bool {
	code := make([]byte, instructionSize)
	return peek(s.mem, address, code) == nil && string(code) == svc
}

// functionCall returns regs, changed to call a function that returns to trap. The call's stack
// begins below the address in the second argument. The instruction before trap calls x16.
func (s *stopped) functionCall(regs unix.PtraceRegs, function, trap uint64, args [2]uint64) (unix.PtraceRegs, error) {
	regs.Pstate &^= branchType
	regs.Pc, regs.Regs[16], regs.Sp = trap-instructionSize, function, args[1]
	copy(regs.Regs[:], args[:])
	return regs, nil
}

// systemCall returns regs, changed to make a system call with the systemCallCode at an address.
func systemCall(regs unix.PtraceRegs, address, number uint64, args [6]uint64) unix.PtraceRegs {
	regs.Pstate &^= branchType
	regs.Pc, regs.Regs[8] = address, number
	copy(regs.Regs[:], args[:])
	return regs
}

// suspendSystemCall makes sure that an interrupted system call resumes with the registers own, and
// not with call.
//
// To resume a sleep with the time that is left, the kernel changes the call's number to that of
// restart_syscall(2). But it does so only after the stop, and only if the thread has not been
// moved. So suspendSystemCall lets the thread get as far as the call, and notes the number.
// Otherwise, the sleep would start over.
func (s *stopped) suspendSystemCall(t *thread, call, own *unix.PtraceRegs) error {
	if !s.isSystemCall(own.Pc) {
		return nil
	}
	entered, err := t.runToTrap(s.pid, ptraceSysemu)
	if err == nil {
		own.Regs[8] = entered.Regs[8]
	}
	return err
}

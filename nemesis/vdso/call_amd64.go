//go:build linux

package vdso

import (
	"encoding/binary"

	"golang.org/x/sys/unix"
)

// systemCallCode makes a system call and then stops: syscall; int3.
const systemCallCode = "\x0f\x05\xcc"

func stackPointer(regs unix.PtraceRegs) uint64 { return regs.Rsp }

// returned returns the result of a call, and the address of the breakpoint that followed it.
func returned(regs unix.PtraceRegs) (value, to uint64) { return regs.Rax, regs.Rip - 1 }

// inSystemCall reports whether the stop has interrupted a system call of the thread with regs.
func (s *stopped) inSystemCall(regs unix.PtraceRegs) bool { return int64(regs.Orig_rax) >= 0 }

// functionCall returns regs, changed to call a function that returns to trap. The call's stack
// begins below the address in the second argument.
func (s *stopped) functionCall(regs unix.PtraceRegs, function, trap uint64, args [2]uint64) (unix.PtraceRegs, error) {
	const directionFlag = 1 << 10
	regs.Eflags &^= directionFlag
	regs.Rip, regs.Rdi, regs.Rsi, regs.Rsp = function, args[0], args[1], args[1]-8
	return regs, poke(s.mem, regs.Rsp, binary.LittleEndian.AppendUint64(nil, trap))
}

// systemCall returns regs, changed to make a system call with the systemCallCode at an address.
func systemCall(regs unix.PtraceRegs, address, number uint64, args [6]uint64) unix.PtraceRegs {
	regs.Rip, regs.Rax = address, number
	regs.Rdi, regs.Rsi, regs.Rdx, regs.R10, regs.R8, regs.R9 = args[0], args[1], args[2], args[3], args[4], args[5]
	return regs
}

// suspendSystemCall makes sure that an interrupted system call resumes with the registers own, and
// not with call. The kernel decides that by the registers alone.
func (s *stopped) suspendSystemCall(t *thread, call, own *unix.PtraceRegs) error {
	call.Orig_rax = ^uint64(0)
	return nil
}

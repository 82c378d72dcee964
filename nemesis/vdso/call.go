//go:build linux && (amd64 || arm64)

package vdso

import (
	"errors"
	"fmt"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// callDepth is how many bytes of the stack a called function may use. Functions of the vDSO use a
// quarter of it.
const callDepth = 1024

// caller chooses the thread for calls. It prefers one that waits in a system call, since that
// cannot be inside a restartable sequence (rseq(2)), which a call would break.
func (s *stopped) caller() (*thread, unix.PtraceRegs, error) {
	var chosen *thread
	var regs unix.PtraceRegs
	for _, t := range s.threads {
		r, err := t.registers()
		if !t.stopped || err != nil {
			continue
		}
		waits := s.inSystemCall(r)
		if chosen == nil || waits {
			chosen, regs = t, r
		}
		if waits && t.signal.number == 0 {
			break
		}
	}
	if chosen == nil {
		return nil, regs, fmt.Errorf("no thread of process %d is stopped: %w", s.pid, ErrGone)
	}
	return chosen, regs, nil
}

// call makes a thread call the function at an address with two arguments. The second is the address
// of a 16-byte result. The function returns to trap, a breakpoint. It runs on the thread's own
// stack, and call restores the bytes that it overwrites. No other thread can notice, since all
// are stopped. (The memory below a stack may have other data: a goroutine's stack is small.)
func (s *stopped) call(function, trap, argument uint64) (result [16]byte, err error) {
	t, regs, err := s.caller()
	if err != nil {
		return result, err
	}
	const redZone = 128 // bytes below the stack pointer that the thread may use
	at := (stackPointer(regs)-redZone)&^15 - uint64(len(result))
	below := make([]byte, callDepth)
	if err := peek(s.mem, at-callDepth+16, below); err != nil {
		return result, err
	}
	defer func() { err = errors.Join(err, poke(s.mem, at-callDepth+16, below)) }()

	call, err := s.functionCall(regs, function, trap, [2]uint64{argument, at})
	if err != nil {
		return result, err
	}
	after, err := s.run(t, call, regs)
	if err != nil {
		return result, err
	}
	if value, to := returned(after); int32(value) != 0 || to != trap {
		return result, fmt.Errorf("the call at %#x returned %d to %#x", function, int32(value), to)
	}
	return result, peek(s.mem, at, result[:])
}

// mmap makes a thread map a readable and executable page at an unused address. For scratch, see
// syscall.
func (s *stopped) mmap(address, scratch uint64) error {
	const flags, noFile = unix.MAP_PRIVATE | unix.MAP_ANONYMOUS | unix.MAP_FIXED_NOREPLACE, ^uint64(0)
	args := [6]uint64{address, uint64(os.Getpagesize()), unix.PROT_READ | unix.PROT_EXEC, flags, noFile, 0}
	mapped, err := s.syscall(scratch, unix.SYS_MMAP, args)
	if err == nil && mapped != address {
		err = fmt.Errorf("map a page at %#x in process %d: %w", address, s.pid, unix.Errno(-int64(mapped)))
	}
	return err
}

// syscall makes a thread make a system call, and returns the result. It temporarily writes the
// call over the code at scratch, which no thread may be about to run.
func (s *stopped) syscall(scratch, number uint64, args [6]uint64) (result uint64, err error) {
	t, regs, err := s.caller()
	if err != nil {
		return 0, err
	}
	under := make([]byte, len(systemCallCode))
	if err := peek(s.mem, scratch, under); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, poke(s.mem, scratch, under)) }()
	if err := poke(s.mem, scratch, []byte(systemCallCode)); err != nil {
		return 0, err
	}
	after, err := s.run(t, systemCall(regs, scratch, number, args), regs)
	result, _ = returned(after)
	return result, err
}

// run lets one thread run with the registers call until it reaches a breakpoint, and then restores
// its own registers. It returns the registers at the breakpoint. Meanwhile, the thread gets no
// signals, except for its own faults.
func (s *stopped) run(t *thread, call, own unix.PtraceRegs) (after unix.PtraceRegs, err error) {
	mask := ^uint64(0)
	for _, fault := range []unix.Signal{unix.SIGTRAP, unix.SIGSEGV, unix.SIGBUS, unix.SIGILL, unix.SIGFPE} {
		mask &^= 1 << (fault - 1)
	}
	var ownMask uint64
	if err := ptrace(unix.PTRACE_GETSIGMASK, t.tid, 8, uintptr(unsafe.Pointer(&ownMask))); err != nil {
		return after, fmt.Errorf("read the signal mask of thread %d: %w", t.tid, gone(err))
	}
	signal := t.signal
	defer func() {
		if !t.stopped {
			return // it has ended
		}
		err = errors.Join(err, t.setRegisters(own), ptrace(unix.PTRACE_SETSIGMASK, t.tid, 8, uintptr(unsafe.Pointer(&ownMask))))
		if t.signal = signal; signal.number != 0 {
			err = errors.Join(err, ptrace(unix.PTRACE_SETSIGINFO, t.tid, 0, uintptr(unsafe.Pointer(&signal))))
		}
	}()
	if err := ptrace(unix.PTRACE_SETSIGMASK, t.tid, 8, uintptr(unsafe.Pointer(&mask))); err != nil {
		return after, fmt.Errorf("block the signals of thread %d: %w", t.tid, gone(err))
	}
	if err := s.suspendSystemCall(t, &call, &own); err != nil {
		return after, err
	}
	if err := t.setRegisters(call); err != nil {
		return after, err
	}
	return t.runToTrap(s.pid, unix.PTRACE_CONT)
}

// runToTrap resumes a thread with a ptrace request, and waits until it stops with SIGTRAP. It has
// no timeout, since the process may be frozen. If it released the thread during the call, the
// process would crash.
func (t *thread) runToTrap(pid, request int) (after unix.PtraceRegs, err error) {
	for {
		t.stopped = false
		if err := ptrace(request, t.tid, 0, 0); err != nil {
			return after, fmt.Errorf("run thread %d: %w", t.tid, gone(err))
		}
		for try := 0; !t.stopped; try++ {
			if err := t.poll(pid); err != nil {
				return after, err
			}
			if t.ended {
				return after, fmt.Errorf("run thread %d: %w", t.tid, ErrGone)
			}
			pause(try)
		}
		switch unix.Signal(t.signal.number) {
		case 0: // the whole process is being stopped, which takes effect when we release the thread
		case unix.SIGSTOP: // cannot be blocked: send it again after the call
			defer unix.Kill(t.tid, unix.SIGSTOP)
		case unix.SIGTRAP:
			return t.registers()
		default:
			return after, fmt.Errorf("a call made in thread %d ended in %v", t.tid, unix.Signal(t.signal.number))
		}
	}
}

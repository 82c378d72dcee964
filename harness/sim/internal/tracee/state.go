//go:build linux && amd64

package tracee

import (
	"bytes"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Registers holds all that ptrace reads and writes of a thread.
type Registers struct {
	General unix.PtraceRegs
	vectors []byte
	mask    uint64
}

// Registers reads the thread's registers and its signal mask.
func (t *Thread) Registers() (r Registers) {
	var buffer [16 << 10]byte
	v := unix.Iovec{Base: &buffer[0], Len: uint64(len(buffer))}
	t.ptrace(unix.PTRACE_GETREGS, 0, unsafe.Pointer(&r.General))
	t.ptrace(unix.PTRACE_GETREGSET, unix.NT_X86_XSTATE, unsafe.Pointer(&v))
	r.vectors, r.mask = bytes.Clone(buffer[:v.Len]), t.Mask()
	return r
}

// SetRegisters writes them.
func (t *Thread) SetRegisters(r Registers) {
	v := unix.Iovec{Base: &r.vectors[0], Len: uint64(len(r.vectors))}
	t.ptrace(unix.PTRACE_SETREGS, 0, unsafe.Pointer(&r.General))
	t.ptrace(unix.PTRACE_SETREGSET, unix.NT_X86_XSTATE, unsafe.Pointer(&v))
	t.SetMask(r.mask)
}

// A State is what the real kernel knows of a thread, and fork does not copy.
type State struct {
	ID      int
	ClearID uint64 // see set_tid_address(2)

	registers Registers
	atCall    bool // a seccomp stop; the end of a call can stand for all other stops
	altStack  struct{ start, flags, size uint64 }
	robust    struct{ head, size uint64 }
	name      []byte
	pending   []SignalInfo // for the thread
	shared    []SignalInfo // for its process
}

// Suspend returns the state of a thread, and a Remote for it. [Remote.Resume] must follow.
func (t *Thread) Suspend(clearID uint64) (*State, *Remote) {
	r, s := Control(t.ID), &State{ID: t.ID, ClearID: clearID}
	if info := r.SignalInfo(); info.Signal == int32(unix.SIGTRAP) && info.Code&0xff == int32(unix.SIGTRAP) {
		switch info.Code >> 8 {
		case unix.PTRACE_EVENT_SECCOMP:
			s.atCall = true
		case unix.PTRACE_EVENT_CLONE, unix.PTRACE_EVENT_FORK, unix.PTRACE_EVENT_VFORK:
			r.step() // the call does not have its result yet
		}
	}
	s.registers = r.Registers()
	r.SetMask(^uint64(0))
	r.Call(unix.SYS_SIGALTSTACK, 0, Scratch) // this also takes the signal of a probe that came too late
	t.probed = false
	s.altStack = Read[struct{ start, flags, size uint64 }](t, Scratch)
	_, _, errno := unix.RawSyscall(unix.SYS_GET_ROBUST_LIST, uintptr(t.ID), uintptr(unsafe.Pointer(&s.robust.head)), uintptr(unsafe.Pointer(&s.robust.size)))
	name, err := os.ReadFile(t.Proc("comm"))
	if errno != 0 || err != nil {
		Failf("thread %d was killed from outside the simulation", t.ID)
	}
	s.name, s.pending, s.shared = name, t.queued(0), t.queued(unix.PTRACE_PEEKSIGINFO_SHARED)
	return s, r
}

// Become gives a new thread of a process a saved state. [Remote.Resume] must follow.
func (r *Remote) Become(s *State, process int) {
	const onStack, disabled = 1, 2
	if stack := s.altStack; stack.flags&disabled == 0 {
		stack.flags &^= onStack
		Write(&r.Thread, Scratch, stack)
		r.Call(unix.SYS_SIGALTSTACK, Scratch, 0)
	}
	if s.robust.head != 0 {
		r.Call(unix.SYS_SET_ROBUST_LIST, s.robust.head, s.robust.size)
	}
	if r.ID == process && s.ClearID != 0 {
		r.Call(unix.SYS_SET_TID_ADDRESS, s.ClearID)
	}
	if name, _ := os.ReadFile(r.Proc("comm")); !bytes.Equal(name, s.name) { // cheaper than a call
		r.Store(Scratch, append(bytes.Clone(bytes.TrimSuffix(s.name, []byte("\n"))), 0))
		r.Call(unix.SYS_PRCTL, unix.PR_SET_NAME, Scratch)
	}
	for _, info := range s.pending { // only the thread itself may send them with all their fields
		Write(&r.Thread, Scratch, info)
		r.Call(unix.SYS_RT_TGSIGQUEUEINFO, uint64(process), uint64(r.ID), uint64(info.Signal), Scratch)
	}
}

// QueueShared sends the signals that were waiting for the process of a saved thread. r must be the
// first thread of the new process.
func (r *Remote) QueueShared(s *State) {
	for _, info := range s.shared {
		Write(&r.Thread, Scratch, info)
		r.Call(unix.SYS_RT_SIGQUEUEINFO, uint64(r.ID), uint64(info.Signal), Scratch)
	}
}

// Resume leaves the thread at a stop that the tracer cannot tell from the saved one.
func (r *Remote) Resume(s *State) {
	if s.atCall {
		r.prepareCall(unix.SYS_SCHED_YIELD, nil) // any call at which the filter stops
		if r.resume(unix.PTRACE_CONT, 0); Wait(r.ID).Event != Call {
			Failf("thread %d has not stopped at a call", r.ID)
		}
	}
	r.SetRegisters(s.registers)
}

// Seize stops a thread that is not traced yet. [Thread.Release] must follow.
func Seize(id int) *Thread {
	t := &Thread{ID: id}
	if _, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_SEIZE, uintptr(id), 0, unix.PTRACE_O_TRACESYSGOOD, 0, 0); errno != 0 {
		Failf("trace thread %d: %w", id, errno)
	}
	for {
		t.ptrace(unix.PTRACE_INTERRUPT, 0, nil)
		s := Wait(id)
		if s.Event == Exited {
			Failf("thread %d has exited", id)
		}
		if s.Status>>16 == unix.PTRACE_EVENT_STOP {
			return t
		}
		t.resume(unix.PTRACE_CONT, s.Status.StopSignal()) // a signal came first
	}
}

// Release lets a seized thread continue untraced, unless it has exited.
func (t *Thread) Release() { _ = unix.PtraceDetach(t.ID) }

// Restarted returns the registers of a seized thread with which it repeats the call that has been
// interrupted, if any, whatever the real kernel remembers by then.
func (r Registers) Restarted() Registers {
	switch x := &r.General; {
	case int64(x.Orig_rax) < 0:
	case int64(x.Rax) == lastRestart: // a timed wait, which may end early
		x.Rax = ^uint64(unix.EINTR) + 1
	case lastRestart < int64(x.Rax) && int64(x.Rax) <= RestartIfAllowed:
		x.Rax, x.Rip = x.Orig_rax, x.Rip-syscallSize
	}
	r.General.Orig_rax = ^uint64(0)
	return r
}

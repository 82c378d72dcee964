//go:build linux && amd64

// Package tracee controls threads with ptrace: it runs them from one system call to the next, makes
// calls in their name, and reads and writes their memory.
//
// Everything in it must be used on the one operating system thread that is the tracer. If ptrace
// fails, the tracer has lost control of a thread, and the function panics with an [Error].
package tracee

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Error is the value of this package's panics.
type Error struct{ error }

// Failf panics with an Error.
func Failf(format string, args ...any) { panic(Error{fmt.Errorf(format, args...)}) }

// Catch turns a panic with an Error into *err. It must be deferred.
func Catch(err *error) {
	switch p := recover().(type) {
	case nil:
	case Error:
		*err = p
	default:
		panic(p)
	}
}

// A Thread is a traced thread. It is stopped, except during the methods that run it.
type Thread struct {
	ID    int
	Regs  unix.PtraceRegs // as of its last system call or trap
	dirty bool            // Regs must be written before the thread continues
	place place

	running bool // Run is waiting for it
	probed  bool // the signal of a Probe is on its way
	halting bool // that signal is of a Halt
	spun    bool // its last stop was Spinning
}

// place is where a thread stands, relative to its last system call.
type place int

const (
	elsewhere  place = iota
	beforeCall       // the kernel has yet to execute the call
	afterCall        // the call has been executed, or replaced by another
)

// An Event is the reason for a thread's stop.
type Event int

// The events.
const (
	Call     Event = iota // it is about to make a system call
	Signaled              // it is about to take a signal
	Cloned                // it has created a thread or a process
	Executed              // it has replaced its program
	Exited                // it, or another thread, is gone
	Spinning              // it is in a loop that only another thread can end; see Probe
	Halted                // it has been stopped at an arbitrary instruction; see Halt
	returned              // a system call has begun or ended
)

// A Stop is what a wait has reported.
type Stop struct {
	ID     int // of the thread
	Event  Event
	Status unix.WaitStatus
}

// Any stands for all threads in a wait. The first thread of a dying process is not reported before
// the others.
const Any = -1

// Interrupted, if not nil, is called when a signal interrupts a wait for a thread, or for Any.
var Interrupted func(id int)

// Wait waits until a thread stops or exits.
func Wait(id int) (s Stop) {
	for {
		// The Go scheduler is not told: it would hand the processor to another thread at each stop.
		got, _, errno := unix.RawSyscall6(unix.SYS_WAIT4, uintptr(id), uintptr(unsafe.Pointer(&s.Status)), unix.WALL, 0, 0, 0)
		if errno == 0 {
			s.ID, s.Event = int(got), eventOf(s.Status)
			return s
		}
		if errno != unix.EINTR {
			Failf("wait for thread %d: %w", id, errno)
		}
		if Interrupted != nil {
			Interrupted(id)
		}
	}
}

func eventOf(s unix.WaitStatus) Event {
	switch {
	case !s.Stopped():
		return Exited
	case s>>16 == unix.PTRACE_EVENT_SECCOMP:
		return Call
	case s>>16 == unix.PTRACE_EVENT_EXEC:
		return Executed
	case s>>16 != 0:
		return Cloned
	case s.StopSignal() == unix.SIGTRAP|0x80:
		return returned
	}
	return Signaled
}

// adopt waits for the first stop of a new thread, given the ID of the one that has created it.
func adopt(id, creator int) *Thread {
	if Wait(id).Event == Exited {
		Failf("thread %d exited before its first instruction", id)
	}
	locate(id, creator)
	return &Thread{ID: id}
}

func (t *Thread) ptrace(request int, addr uintptr, data unsafe.Pointer) {
	if _, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(t.ID), addr, uintptr(data), 0, 0); errno != 0 {
		Failf("ptrace request %d for thread %d: %w", request, t.ID, errno)
	}
}

func (t *Thread) resume(request int, sig unix.Signal) {
	if t.dirty {
		t.ptrace(unix.PTRACE_SETREGS, 0, unsafe.Pointer(&t.Regs))
	}
	t.dirty, t.place = false, elsewhere
	if _, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(t.ID), 0, uintptr(sig), 0, 0); errno != 0 {
		Failf("resume thread %d: %w", t.ID, errno)
	}
}

// LoadRegs reads the registers.
func (t *Thread) LoadRegs() { t.ptrace(unix.PTRACE_GETREGS, 0, unsafe.Pointer(&t.Regs)) }

// RegsChanged makes the thread continue with Regs.
func (t *Thread) RegsChanged() { t.dirty = true }

// Jump makes the thread continue with other registers, and without the call at which it may stand.
func (t *Thread) Jump(r unix.PtraceRegs) {
	t.Regs, t.dirty = r, true
	t.Regs.Orig_rax = ^uint64(0)
}

// Run lets the thread continue, with a signal unless that is 0, until its next stop. If it stands
// before a system call, the kernel executes that.
func (t *Thread) Run(sig unix.Signal) Stop {
	s, stopped := Stop{}, false
	if t.spun && sig == 0 { // it probably still is
		s, stopped = t.findLoop()
	} else if sig != 0 && t.handles(sig) {
		s, stopped = t.enterHandler(sig)
		sig = 0
	}
	if !stopped {
		t.resume(unix.PTRACE_CONT, sig)
		id := t.ID
		if sig != 0 {
			id = Any
		}
		s = t.await(id)
	}
	t.spun = s.Event == Spinning
	if s.Event == Call {
		t.LoadRegs()
		t.place = beforeCall
	}
	return s
}

// Step executes one instruction, which must not be a system call, and lets no signal come first. It
// returns false if the instruction has faulted instead.
func (t *Thread) Step() bool {
	const faults = 1<<(unix.SIGTRAP-1) | 1<<(unix.SIGSEGV-1) | 1<<(unix.SIGBUS-1) | 1<<(unix.SIGFPE-1) | 1<<(unix.SIGILL-1)
	defer t.SetMask(t.Mask())
	t.SetMask(^uint64(faults)) // the kernel would remove the handler of a blocked one
	for {
		t.resume(unix.PTRACE_SINGLESTEP, 0)
		switch s := Wait(t.ID); {
		case s.Event == Exited:
			Failf("thread %d was killed from outside the simulation", t.ID)
		case s.Status.StopSignal() == unix.SIGSTOP: // of a probe that came too late
			t.probed = false
		default:
			return s.Status.StopSignal() == unix.SIGTRAP
		}
	}
}

// Exit lets the kernel execute a call that ends the thread. The caller must wait for that.
func (t *Thread) Exit(nr int) {
	t.Regs.Orig_rax, t.dirty = uint64(nr), true
	t.resume(unix.PTRACE_CONT, 0)
}

// Args returns the number and the arguments of the system call at which the thread has stopped.
func (t *Thread) Args() (nr int, args [6]uint64) {
	r := &t.Regs
	return int(int64(r.Orig_rax)), [6]uint64{r.Rdi, r.Rsi, r.Rdx, r.R10, r.R8, r.R9}
}

// The results with which the kernel restarts a call after a signal; see errno.h of Linux.
const (
	RestartIfAllowed   = -512 // unless a handler without SA_RESTART has run
	RestartAlways      = -513
	RestartIfUnhandled = -514 // unless any handler has run
	lastRestart        = -516
)

// Return ends the thread's system call with a result.
func (t *Thread) Return(result int64) {
	if restart := lastRestart <= result && result <= RestartIfAllowed; !restart {
		t.Regs.Orig_rax = ^uint64(0)
	} else if t.place == beforeCall { // the kernel restarts only calls that it has executed
		t.Inject(unix.SYS_GETPID)
	}
	t.Regs.Rax, t.dirty = uint64(result), true
}

// Inject makes a system call in the thread, in place of the one at which it has stopped, or after
// it. The call must not block.
func (t *Thread) Inject(nr int, args ...uint64) int64 {
	saved, r := t.Regs, &t.Regs
	var a [6]uint64
	copy(a[:], args)
	r.Orig_rax, r.Rdi, r.Rsi, r.Rdx, r.R10, r.R8, r.R9 = uint64(nr), a[0], a[1], a[2], a[3], a[4], a[5]
	t.dirty = t.dirty || *r != saved
	if t.place != beforeCall {
		defer t.SetMask(t.Mask())
		t.SetMask(^uint64(0)) // no handler may run in between
		r.Orig_rax, r.Rax, r.Rip, t.dirty = ^uint64(0), uint64(nr), r.Rip-syscallSize, true
		t.step() // to the start of the call
	}
	t.step()
	t.LoadRegs()
	result := int64(r.Rax)
	t.Regs, t.dirty, t.place = saved, true, afterCall
	return result
}

// Injected reports whether another call has taken the place of the one at which the thread stopped.
func (t *Thread) Injected() bool { return t.place == afterCall }

// InjectAnywhere is like Inject, for a thread that may have stopped for a signal instead. It drops
// that signal. Regs must be current.
func (t *Thread) InjectAnywhere(nr int, args ...uint64) int64 {
	if t.place != beforeCall {
		defer func(at uint64) { t.Regs.Rip = at }(t.Regs.Rip)
		t.Regs.Rip = afterSyscall
	}
	return t.Inject(nr, args...)
}

// step runs the thread until a system call begins or ends.
func (t *Thread) step() {
	for {
		t.resume(unix.PTRACE_SYSCALL, 0)
		switch Wait(t.ID).Event {
		case returned:
			return
		case Exited:
			Failf("thread %d was killed from outside the simulation", t.ID)
		}
	}
}

// Clone executes clone in place of the call at which the thread has stopped, with that call's other
// arguments. A new process becomes a child of the tracer. Clone returns the new thread, which has
// the given ID, or nil if the call has failed. Either way, the call has its result.
func (t *Thread) Clone(flags, stack uint64, id int) (child *Thread) {
	const ignored = unix.CSIGNAL | unix.CLONE_DETACHED // by clone, for such a child; clone3 refuses them
	saved := t.Regs
	args := cloneArgs{flags: uint64(uint32(flags)) &^ ignored, parentID: saved.Rdx, childID: saved.R10, tls: saved.R8, id: int32(id)}
	if flags&unix.CLONE_THREAD == 0 {
		args.flags |= unix.CLONE_PARENT
	}
	if stack != 0 {
		args.stack, args.stackSize = stack-1, 1
	}
	Write(t, Scratch, args.at(Scratch))
	t.Regs.Orig_rax, t.Regs.Rdi, t.Regs.Rsi, t.dirty = unix.SYS_CLONE3, Scratch, cloneArgsSize, true
	t.resume(unix.PTRACE_SYSCALL, 0)
	if Wait(t.ID).Event == Cloned {
		child = adopt(id, t.ID)
	}
	for _, u := range []*Thread{t, child} {
		if u != nil { // a program may keep values in the registers of the arguments
			u.LoadRegs()
			u.Regs.Orig_rax, u.Regs.Rdi, u.Regs.Rsi = saved.Orig_rax, saved.Rdi, saved.Rsi
			u.ptrace(unix.PTRACE_SETREGS, 0, unsafe.Pointer(&u.Regs))
		}
	}
	return child
}

// Exec lets the kernel execute execve, and reports whether that has succeeded. Either way, the call
// has its result. After a success the thread is the only one of its process, and has its ID.
func (t *Thread) Exec() bool {
	t.resume(unix.PTRACE_SYSCALL, 0)
	for {
		switch s := Wait(Any); s.Event {
		case returned:
			return false
		case Executed:
			t.ID = s.ID
			t.step()
			return true
		}
	}
}

// Mask returns the signals that the thread blocks. Bit 0 is signal 1.
func (t *Thread) Mask() (mask uint64) {
	t.ptrace(unix.PTRACE_GETSIGMASK, unsafe.Sizeof(mask), unsafe.Pointer(&mask))
	return mask
}

// SetMask sets the signals that the thread blocks.
func (t *Thread) SetMask(mask uint64) {
	t.ptrace(unix.PTRACE_SETSIGMASK, unsafe.Sizeof(mask), unsafe.Pointer(&mask))
}

// Pending returns the signals that wait for the thread or for its process, like [Thread.Mask].
func (t *Thread) Pending() (set uint64) {
	for _, info := range t.PendingInfo() {
		set |= 1 << (info.Signal - 1)
	}
	return set
}

// PendingInfo describes the signals that wait for the thread or for its process.
func (t *Thread) PendingInfo() []SignalInfo {
	return append(t.queued(0), t.queued(unix.PTRACE_PEEKSIGINFO_SHARED)...)
}

// queued returns the signals in one of the thread's queues.
func (t *Thread) queued(queue uint32) (all []SignalInfo) {
	for {
		var next [8]SignalInfo
		part := struct {
			offset       uint64
			queue, count uint32
		}{uint64(len(all)), queue, uint32(len(next))}
		n, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_PEEKSIGINFO, uintptr(t.ID),
			uintptr(unsafe.Pointer(&part)), uintptr(unsafe.Pointer(&next)), 0, 0)
		if errno != 0 {
			Failf("read the signals of thread %d: %w", t.ID, errno)
		}
		if all = append(all, next[:n]...); int(n) < len(next) {
			return all
		}
	}
}

// SignalInfo is a siginfo_t, with the fields of SIGCHLD.
type SignalInfo struct {
	Signal, Errno, Code, _ int32
	PID, UID, Status, _    int32
	UserTime, SystemTime   int64
	_                      [80]byte
}

// Address returns the address of a fault, which takes the place of the PID and the UID.
func (i SignalInfo) Address() uint64 { return uint64(uint32(i.PID)) | uint64(i.UID)<<32 }

// SignalInfo describes the signal that the thread is about to take.
func (t *Thread) SignalInfo() (info SignalInfo) {
	t.ptrace(unix.PTRACE_GETSIGINFO, 0, unsafe.Pointer(&info))
	return info
}

// SetSignalInfo replaces the description of the signal that the thread is about to take.
func (t *Thread) SetSignalInfo(info SignalInfo) {
	t.ptrace(unix.PTRACE_SETSIGINFO, 0, unsafe.Pointer(&info))
}

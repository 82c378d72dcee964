//go:build linux && amd64

package tracee

import (
	"slices"

	"golang.org/x/sys/unix"
)

// A Remote makes system calls in a thread at any kind of stop, and leaves it at the end of the last
// one. The thread must block all signals.
type Remote struct {
	Thread
	at uint64 // of a SYSCALL instruction
}

// syscallSize is the length of that instruction.
const syscallSize = 2

// Control returns a Remote for a stopped thread of a program.
func Control(id int) *Remote { return ControlAt(id, afterSyscall-syscallSize) }

// ControlAt returns a Remote for a stopped thread that has a SYSCALL instruction at an address.
func ControlAt(id int, at uint64) *Remote {
	r := &Remote{Thread{ID: id}, at}
	r.LoadRegs()
	return r
}

func (r *Remote) prepareCall(nr int, args []uint64) {
	var a [6]uint64
	copy(a[:], args)
	x := &r.Regs
	x.Orig_rax, x.Rax, x.Rip = ^uint64(0), uint64(nr), r.at
	x.Rdi, x.Rsi, x.Rdx, x.R10, x.R8, x.R9 = a[0], a[1], a[2], a[3], a[4], a[5]
	r.dirty = true
}

// Try makes a call, and returns its result.
func (r *Remote) Try(nr int, args ...uint64) int64 {
	r.prepareCall(nr, args)
	for stops := 0; stops < 2; { // its beginning and its end, but not the end of a call that it replaces
		r.step()
		if r.LoadRegs(); r.Regs.Rip == r.at+syscallSize {
			stops++
		}
	}
	return int64(r.Regs.Rax)
}

// Call makes a call that must succeed.
func (r *Remote) Call(nr int, args ...uint64) uint64 {
	result := r.Try(nr, args...)
	if result < 0 {
		Failf("system call %d in thread %d: %w", nr, r.ID, unix.Errno(-result))
	}
	return uint64(result)
}

// Fork copies the thread's process into a new child of the tracer, which gets an ID.
func (r *Remote) Fork(id int) *Remote {
	return r.spawn(cloneArgs{flags: unix.CLONE_PARENT, id: int32(id)})
}

// NewThread adds a thread with an ID to the process. Its exit clears the word at an address, unless
// that is 0.
func (r *Remote) NewThread(id int, clearID uint64) *Remote {
	const shared = unix.CLONE_VM | unix.CLONE_FS | unix.CLONE_FILES | unix.CLONE_SIGHAND | unix.CLONE_SYSVSEM
	return r.spawn(cloneArgs{flags: shared | unix.CLONE_THREAD | unix.CLONE_CHILD_CLEARTID, childID: clearID, id: int32(id)})
}

func (r *Remote) spawn(args cloneArgs) *Remote {
	Write(&r.Thread, Scratch, args.at(Scratch))
	return Control(adopt(int(r.Call(unix.SYS_CLONE3, Scratch, cloneArgsSize)), r.ID).ID)
}

// Quit makes the thread exit, and waits for that.
func (r *Remote) Quit() {
	r.prepareCall(unix.SYS_EXIT, nil)
	for r.resume(unix.PTRACE_CONT, 0); Wait(r.ID).Event != Exited; {
		r.resume(unix.PTRACE_CONT, 0)
	}
}

// Receive gives the first thread of a process some of the tracer's descriptors. It calls use for
// each, with its index and its number in that process, and closes it there afterwards.
func (r *Remote) Receive(fds []int, use func(i int, fd uint64)) {
	const control, most = Scratch + unix.SizeofMsghdr, 128
	if len(fds) == 0 {
		return
	}
	r.Call(unix.SYS_SOCKETPAIR, unix.AF_UNIX, unix.SOCK_DGRAM, 0, Scratch)
	ends := Read[[2]int32](&r.Thread, Scratch)
	sender, i := Borrow(r.ID, int(ends[0])), 0
	defer unix.Close(sender)
	for part := range slices.Chunk(fds, most) {
		if err := unix.Sendmsg(sender, nil, unix.UnixRights(part...), nil, 0); err != nil {
			Failf("pass descriptors to process %d: %w", r.ID, err)
		}
		Write(&r.Thread, Scratch, [7]uint64{4: control, 5: uint64(unix.CmsgLen(4 * len(part)))}) // a msghdr
		r.Call(unix.SYS_RECVMSG, uint64(ends[1]), Scratch, unix.MSG_DONTWAIT)
		if Read[uint64](&r.Thread, control) != uint64(unix.CmsgLen(4*len(part))) {
			Failf("process %d has too many open files", r.ID)
		}
		for _, fd := range ReadAll[int32](&r.Thread, control+unix.SizeofCmsghdr, len(part)) {
			use(i, uint64(fd))
			r.Call(unix.SYS_CLOSE, uint64(fd))
			i++
		}
	}
	r.Call(unix.SYS_CLOSE, uint64(ends[0]))
	r.Call(unix.SYS_CLOSE, uint64(ends[1]))
}

// Borrow returns a descriptor of the tracer for one of a process.
func Borrow(process, fd int) int {
	handle, err := unix.PidfdOpen(process, 0)
	if err == nil {
		defer unix.Close(handle)
		fd, err = unix.PidfdGetfd(handle, fd, 0)
	}
	if err != nil {
		Failf("copy a descriptor of process %d: %w", process, err)
	}
	return fd
}

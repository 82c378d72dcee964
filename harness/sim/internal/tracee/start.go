//go:build linux && amd64

package tracee

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Command describes a program to start.
type Command struct {
	Root      string // its root directory, to which Path and Dir are relative
	Path, Dir string
	Args, Env []string
}

// Start starts a program with an ID, and with /dev/null as its standard streams. It stops before
// its first instruction, and must then be prepared.
func Start(c Command, id int) (*Thread, error) {
	null, err := os.OpenFile(c.Root+os.DevNull, os.O_RDWR, 0) // its own mount is read-only, unlike ours
	if err != nil {
		return nil, err
	}
	defer null.Close()
	if err := c.spawn(id, null.Fd()); err != nil {
		return nil, err
	}
	t := adopt(id, 0)
	const options = unix.PTRACE_O_TRACESYSGOOD | unix.PTRACE_O_TRACESECCOMP | unix.PTRACE_O_EXITKILL |
		unix.PTRACE_O_TRACECLONE | unix.PTRACE_O_TRACEFORK | unix.PTRACE_O_TRACEVFORK | unix.PTRACE_O_TRACEEXEC
	if err := unix.PtraceSetOptions(id, options); err != nil {
		Failf("trace process %d: %w", id, err)
	}
	t.SetMask(0)
	return t, nil
}

// spawn is like [syscall.ForkExec], which cannot choose an ID.
func (c Command) spawn(id int, streams uintptr) error {
	var pinned runtime.Pinner
	defer pinned.Unpin()
	texts, err := syscall.SlicePtrFromStrings([]string{c.Root, cmp.Or(c.Dir, "/"), c.Path})
	args, badArg := syscall.SlicePtrFromStrings(c.Args)
	env, badVariable := syscall.SlicePtrFromStrings(c.Env)
	if err := cmp.Or(err, badArg, badVariable); err != nil {
		return err
	}
	address := func(p unsafe.Pointer) uintptr {
		pinned.Pin(p)
		return uintptr(p)
	}
	calls := []childCall{
		{unix.SYS_CHROOT, address(unsafe.Pointer(texts[0]))},
		{unix.SYS_CHDIR, address(unsafe.Pointer(texts[1]))},
		{unix.SYS_DUP2, streams, 0},
		{unix.SYS_DUP2, streams, 1},
		{unix.SYS_DUP2, streams, 2},
		{unix.SYS_PTRACE, unix.PTRACE_TRACEME},
		{unix.SYS_EXECVE, address(unsafe.Pointer(texts[2])), address(unsafe.Pointer(&args[0])), address(unsafe.Pointer(&env[0]))},
	}
	clone := &cloneArgs{flags: unix.CLONE_VM | unix.CLONE_VFORK, exitSignal: uint64(unix.SIGCHLD), id: int32(id)}
	*clone = clone.at(uint64(address(unsafe.Pointer(clone))))
	var failure int64
	if result := spawn(clone, &calls[0], &failure); result < 0 {
		return fmt.Errorf("clone3: %w", unix.Errno(-result))
	} else if failure < 0 {
		Wait(id)
		return unix.Errno(-failure)
	}
	return nil
}

// A childCall is the number of a system call, and its arguments.
type childCall [4]uintptr

//lint:ignore U1000 the assembly of spawn uses them
const sysClone3, sysExit = unix.SYS_CLONE3, unix.SYS_EXIT

// spawn calls clone3. The child makes some calls, of which the last must be execve. If one fails,
// the child stores its result in failure, and exits.
func spawn(args *cloneArgs, calls *childCall, failure *int64) int64

// Setup says how to prepare a program.
type Setup struct {
	Pages     string    // the file of CreatePages, as the program sees it
	Random    [16]byte  // replaces the random bytes that the kernel gives every program
	User      [2]uint64 // the IDs of its user and its group
	Features  uint32    // of the processor, as CPUID reports them in EDX
	Privilege Privilege
	Filter    []unix.SockFilter // selects the calls at which it stops; nil if it has inherited one
}

// usedBelow is how much of the stack Prepare uses, below what the kernel has put there.
const usedBelow = 2 * pageSize

// Prepare prepares a program that is about to execute its first instruction.
func (t *Thread) Prepare(s Setup) {
	t.LoadRegs()
	start := t.Regs
	start.Orig_rax = ^uint64(0)
	code := Read[[2]byte](t, start.Rip)
	t.Patch(start.Rip, []byte{0x0f, 0x05}) // SYSCALL, for Inject
	t.Regs.Rip += uint64(len(code))
	free := start.Rsp - usedBelow
	t.Store(free, append([]byte(s.Pages), 0))
	fd := t.must("open the shared pages", unix.SYS_OPEN, free, unix.O_RDWR)
	t.must("map the vDSO", unix.SYS_MMAP, vdsoAddress, pageSize, unix.PROT_READ|unix.PROT_EXEC, unix.MAP_PRIVATE|unix.MAP_FIXED, fd, 0)
	t.must("map the shared memory", unix.SYS_MMAP, sharedAddress, sharedSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_FIXED, fd, pageSize)
	t.must("close the shared pages", unix.SYS_CLOSE, fd)
	t.Patch(start.Rip, code[:])
	t.Regs.Rip = afterSyscall // the program's own code may move
	moved := t.fixLayout()
	if s.Filter != nil {
		const header = 16 // a sock_fprog
		Write(t, free, [2]uint64{uint64(len(s.Filter)), free + header})
		t.Store(free+header, Bytes(s.Filter))
		t.must("give up privileges", unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1)
		t.must("install a seccomp filter", unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW, free)
		t.Inject(unix.SYS_PRCTL, unix.PR_SET_TSC, unix.PR_TSC_SIGSEGV) // for generated code; not all machines do it
	}
	start.Rip, start.Rsp = moved(start.Rip), t.rewriteStack(start.Rsp, s, moved)
	if s.Privilege != Privileged {
		t.SetPrivilege(s.Privilege)
	}
	t.Regs, t.dirty, t.place = start, true, elsewhere
}

// Privilege says whether a thread may ignore the permissions of files, as root may. To the real
// kernel all programs have the same user, and differ only in this.
type Privilege int

// The levels of privilege. A program starts with the highest, unless its parent had the lowest.
const (
	Unprivileged Privilege = iota // for good
	Suspended
	Privileged
)

// SetPrivilege sets the privilege of a thread that has stopped at a system call.
func (t *Thread) SetPrivilege(p Privilege) {
	var capabilities struct {
		header unix.CapUserHeader
		sets   [2]unix.CapUserData
	}
	capabilities.header.Version = unix.LINUX_CAPABILITY_VERSION_3
	const always = 1 << (IDCapability - 32)
	capabilities.sets[1] = unix.CapUserData{Effective: always, Permitted: always, Inheritable: always}
	if p >= Suspended {
		capabilities.sets[0].Permitted, capabilities.sets[0].Inheritable = 1<<unix.CAP_DAC_OVERRIDE, 1<<unix.CAP_DAC_OVERRIDE
	}
	if p == Privileged {
		capabilities.sets[0].Effective = 1 << unix.CAP_DAC_OVERRIDE
	}
	Write(t, Scratch, capabilities)
	t.Inject(unix.SYS_CAPSET, Scratch, Scratch+8) // it fails only to restore what is gone for good
}

func (t *Thread) must(what string, nr int, args ...uint64) uint64 {
	result := t.Inject(nr, args...)
	if result < 0 {
		Failf("%s: %w", what, unix.Errno(-result))
	}
	return uint64(result)
}

//go:build linux && amd64

package tracee

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// Command describes a program to start.
type Command struct {
	Root      string // its root directory, to which Path and Dir are relative
	Path, Dir string
	Args, Env []string
}

// maxFiles is every program's limit on open files. Linux allows at least as many.
const maxFiles = 4096

// Start starts a program in a new session, with /dev/null as its standard streams. It stops before
// its first instruction, and must then be prepared.
func Start(c Command) (*Thread, error) {
	null, err := os.OpenFile(c.Root+os.DevNull, os.O_RDWR, 0) // its own mount is read-only, unlike ours
	if err != nil {
		return nil, err
	}
	defer null.Close()
	id, err := syscall.ForkExec(c.Path, c.Args, &syscall.ProcAttr{
		Dir: c.Dir, Env: c.Env, Files: []uintptr{null.Fd(), null.Fd(), null.Fd()},
		Sys: &syscall.SysProcAttr{Chroot: c.Root, Ptrace: true, Setsid: true},
	})
	if err != nil {
		return nil, err
	}
	t := Adopt(id)
	const options = unix.PTRACE_O_TRACESYSGOOD | unix.PTRACE_O_TRACESECCOMP | unix.PTRACE_O_EXITKILL |
		unix.PTRACE_O_TRACECLONE | unix.PTRACE_O_TRACEFORK | unix.PTRACE_O_TRACEVFORK | unix.PTRACE_O_TRACEEXEC
	if err := unix.PtraceSetOptions(id, options); err != nil {
		Failf("trace process %d: %w", id, err)
	}
	if err := unix.Prlimit(id, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: maxFiles, Max: maxFiles}, nil); err != nil {
		Failf("allow %d open files, as `ulimit -Hn %[1]d` would: %w", maxFiles, err)
	}
	t.SetMask(0)
	return t, nil
}

// Setup says how to prepare a program.
type Setup struct {
	Pages     string    // the file of CreatePages, as the program sees it
	Random    [16]byte  // replaces the random bytes that the kernel gives every program
	User      [2]uint64 // the IDs of its user and its group
	Privilege Privilege
	Filter    []unix.SockFilter // selects the calls at which it stops; nil if it has inherited one
}

// Prepare prepares a program that is about to execute its first instruction.
func (t *Thread) Prepare(s Setup) {
	t.LoadRegs()
	start := t.Regs
	start.Orig_rax = ^uint64(0)
	code := Read[[2]byte](t, start.Rip)
	t.Patch(start.Rip, []byte{0x0f, 0x05}) // SYSCALL, for Inject
	t.Regs.Rip += uint64(len(code))
	free := start.Rsp - 2*pageSize // the stack below its top is not in use yet
	t.Store(free, append([]byte(s.Pages), 0))
	fd := t.must("open the shared pages", unix.SYS_OPEN, free, unix.O_RDWR)
	t.must("map the vDSO", unix.SYS_MMAP, vdsoAddress, pageSize, unix.PROT_READ|unix.PROT_EXEC, unix.MAP_PRIVATE|unix.MAP_FIXED, fd, 0)
	t.must("map the shared memory", unix.SYS_MMAP, sharedAddress, sharedSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_FIXED, fd, pageSize)
	t.must("close the shared pages", unix.SYS_CLOSE, fd)
	if s.Filter != nil {
		const header = 16 // a sock_fprog
		Write(t, free, [2]uint64{uint64(len(s.Filter)), free + header})
		t.Store(free+header, Bytes(s.Filter))
		t.must("give up privileges", unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1)
		t.must("install a seccomp filter", unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW, free)
		t.Inject(unix.SYS_PRCTL, unix.PR_SET_TSC, unix.PR_TSC_SIGSEGV) // for generated code; not all machines do it
	}
	if s.Privilege != Privileged {
		t.SetPrivilege(s.Privilege)
	}
	t.Patch(start.Rip, code[:])
	t.Regs, t.dirty, t.place = start, true, elsewhere
	t.rewriteVector(s)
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

// Keys of the auxiliary vector; see getauxval(3).
const (
	atEnd, atUID, atEffectiveUID, atGID, atEffectiveGID = 0, 11, 12, 13, 14
	atRandom, atVDSO                                    = 25, 33
)

// rewriteVector changes what the kernel has told the program on its stack.
func (t *Thread) rewriteVector(s Setup) {
	const word = 8
	at := t.Regs.Rsp + word*(Read[uint64](t, t.Regs.Rsp)+2) // past the arguments
	for ; Read[uint64](t, at) != 0; at += word {            // and the environment
	}
	for at += word; ; at += 2 * word {
		switch entry := Read[[2]uint64](t, at); entry[0] {
		case atEnd:
			return
		case atUID, atEffectiveUID:
			Write(t, at+word, s.User[0])
		case atGID, atEffectiveGID:
			Write(t, at+word, s.User[1])
		case atRandom:
			Write(t, entry[1], s.Random)
		case atVDSO:
			Write(t, at+word, uint64(vdsoAddress))
		}
	}
}

// A runtime extends its heap with a writable mapping that has HeapFlags, in memory that it has
// reserved before. The filter ignores those that are smaller than a huge page.
const (
	HeapFlags    = unix.MAP_ANONYMOUS | unix.MAP_FIXED
	hugePageSize = 2 << 20
)

// Filter returns a seccomp filter that stops a thread at every call but the allowed ones. It also
// allows the calls that only ask for a descriptor's flags or terminal, and stops at mmap only for
// shared memory, for the code of a file and for a heap. Calls of other architectures fail.
func Filter(allowed []int) []unix.SockFilter {
	const number, architecture, arguments = 0, 4, 16                                    // offsets in a seccomp_data
	const length, protection, flags = arguments + 1*8, arguments + 2*8, arguments + 3*8 // of mmap
	load := func(offset uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_ABS, K: offset}
	}
	skip := func(test uint16, k uint32, then, otherwise uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | test, K: k, Jt: then, Jf: otherwise}
	}
	allow := unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}
	stop := unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_TRACE}
	f := []unix.SockFilter{
		load(architecture), skip(unix.BPF_JEQ, unix.AUDIT_ARCH_X86_64, 1, 0),
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)},
		load(number),
	}
	for _, nr := range allowed {
		f = append(f, skip(unix.BPF_JEQ, uint32(nr), 0, 1), allow)
	}
	for _, query := range [][2]uint32{{unix.SYS_FCNTL, unix.F_GETFD}, {unix.SYS_FCNTL, unix.F_GETFL}, {unix.SYS_IOCTL, unix.TCGETS}} {
		f = append(f, skip(unix.BPF_JEQ, query[0], 0, 4), load(arguments+1*8), skip(unix.BPF_JEQ, query[1], 0, 1), allow, load(number))
	}
	return append(f,
		skip(unix.BPF_JEQ, unix.SYS_MMAP, 1, 0), stop,
		load(flags), skip(unix.BPF_JSET, unix.MAP_SHARED, 0, 1), stop,
		skip(unix.BPF_JSET, unix.MAP_ANONYMOUS, 4, 0), load(protection), skip(unix.BPF_JSET, unix.PROT_EXEC, 0, 1), stop, allow,
		skip(unix.BPF_JSET, unix.MAP_FIXED, 1, 0), allow,
		load(protection), skip(unix.BPF_JSET, unix.PROT_WRITE, 1, 0), allow,
		load(length), skip(unix.BPF_JGE, hugePageSize, 0, 1), stop, allow)
}

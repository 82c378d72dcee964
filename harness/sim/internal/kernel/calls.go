//go:build linux && amd64

package kernel

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// unwatched lists the calls that run without a stop. They never wait for another thread, and have
// the same result if all that came before was the same.
var unwatched = []int{
	unix.SYS_RT_SIGPROCMASK, unix.SYS_RT_SIGRETURN, unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPENDING, unix.SYS_SIGALTSTACK,
	unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MADVISE, unix.SYS_MREMAP, unix.SYS_BRK, unix.SYS_MINCORE, unix.SYS_MEMBARRIER,
	unix.SYS_ARCH_PRCTL, unix.SYS_SET_ROBUST_LIST, unix.SYS_RESTART_SYSCALL, unix.SYS_MEMFD_CREATE,
	unix.SYS_GETPID, unix.SYS_GETTID, unix.SYS_GETPPID, unix.SYS_SETSID, unix.SYS_GETSID, unix.SYS_SETPGID, unix.SYS_GETPGID, unix.SYS_GETPGRP,
	unix.SYS_GETRLIMIT, unix.SYS_SETRLIMIT, unix.SYS_PRLIMIT64, unix.SYS_CAPGET, unix.SYS_SCHED_GET_PRIORITY_MAX, unix.SYS_SCHED_GET_PRIORITY_MIN,
	unix.SYS_SCHED_GETPARAM, unix.SYS_SCHED_GETSCHEDULER,
	unix.SYS_LSEEK, unix.SYS_FADVISE64, unix.SYS_READAHEAD, unix.SYS_SYNC_FILE_RANGE, unix.SYS_GETDENTS, unix.SYS_GETDENTS64,
	unix.SYS_ACCESS, unix.SYS_FACCESSAT, unix.SYS_FACCESSAT2, unix.SYS_READLINK, unix.SYS_READLINKAT,
	unix.SYS_GETCWD, unix.SYS_CHDIR, unix.SYS_FCHDIR, unix.SYS_CHMOD, unix.SYS_FCHMOD, unix.SYS_FCHMODAT,
	unix.SYS_SHMGET, unix.SYS_SHMDT, unix.SYS_SHMCTL,
}

var filter = tracee.Filter(unwatched)

// A call says how to serve a system call.
type call struct {
	handle func(*thread) int64
	waits  bool // it is one with which idle threads wait
}

// calls holds the calls by their numbers.
var calls [512]call

func callFor(nr int) call {
	switch {
	case nr == exchangeCall:
		return call{handle: (*thread).exchange}
	case uint(nr) >= uint(len(calls)) || calls[nr].handle == nil:
		return call{handle: (*thread).unsupported}
	}
	return calls[nr]
}

func serve(handle func(*thread) int64, numbers ...int) {
	for _, nr := range numbers {
		calls[nr].handle = handle
	}
}

func init() {
	serveWaits()
	for nr := range calls {
		calls[nr].waits = calls[nr].handle != nil
	}
	serveProcesses()
	serveMachine()
	serveDescriptors()
	serveFiles()
	serveTrivially()
}

func serveWaits() {
	serve((*thread).futexCall, unix.SYS_FUTEX)
	serve((*thread).nanosleep, unix.SYS_NANOSLEEP)
	serve((*thread).clockNanosleep, unix.SYS_CLOCK_NANOSLEEP)
	serve((*thread).schedYield, unix.SYS_SCHED_YIELD)
	serve((*thread).epollWait, unix.SYS_EPOLL_WAIT, unix.SYS_EPOLL_PWAIT, unix.SYS_EPOLL_PWAIT2)
}

func serveProcesses() {
	serve((*thread).clone, unix.SYS_CLONE, unix.SYS_FORK, unix.SYS_VFORK)
	serve((*thread).exec, unix.SYS_EXECVE, unix.SYS_EXECVEAT)
	serve((*thread).exitThread, unix.SYS_EXIT)
	serve((*thread).exit, unix.SYS_EXIT_GROUP)
	serve((*thread).wait4, unix.SYS_WAIT4)
	serve((*thread).waitid, unix.SYS_WAITID)
	serve((*thread).setTIDAddress, unix.SYS_SET_TID_ADDRESS)
	serve((*thread).prctl, unix.SYS_PRCTL)
	serve((*thread).mmap, unix.SYS_MMAP)
	serve((*thread).shmat, unix.SYS_SHMAT)
	serve((*thread).kill, unix.SYS_KILL, unix.SYS_RT_SIGQUEUEINFO)
	serve((*thread).killThread, unix.SYS_TKILL, unix.SYS_TGKILL, unix.SYS_RT_TGSIGQUEUEINFO)
	serve((*thread).suspend, unix.SYS_PAUSE, unix.SYS_RT_SIGSUSPEND)
	serve((*thread).awaitSignal, unix.SYS_RT_SIGTIMEDWAIT)
	serve((*thread).signalfd, unix.SYS_SIGNALFD4)
}

func serveMachine() {
	serve((*thread).clockGettime, unix.SYS_CLOCK_GETTIME)
	serve((*thread).clockGetres, unix.SYS_CLOCK_GETRES)
	serve((*thread).gettimeofday, unix.SYS_GETTIMEOFDAY)
	serve((*thread).time, unix.SYS_TIME)
	serve((*thread).alarm, unix.SYS_ALARM)
	serve((*thread).setitimer, unix.SYS_SETITIMER)
	serve((*thread).getitimer, unix.SYS_GETITIMER)
	serve((*thread).getrandom, unix.SYS_GETRANDOM)
	serve((*thread).uname, unix.SYS_UNAME)
	serve((*thread).sysinfo, unix.SYS_SYSINFO)
	serve((*thread).getrusage, unix.SYS_GETRUSAGE)
	serve((*thread).times, unix.SYS_TIMES)
	serve((*thread).getaffinity, unix.SYS_SCHED_GETAFFINITY)
	serve((*thread).getcpu, unix.SYS_GETCPU)
	serve((*thread).getID, unix.SYS_GETUID, unix.SYS_GETEUID, unix.SYS_GETGID, unix.SYS_GETEGID)
	serve((*thread).getIDs, unix.SYS_GETRESUID, unix.SYS_GETRESGID)
	serve((*thread).setID, unix.SYS_SETUID, unix.SYS_SETGID, unix.SYS_SETREUID, unix.SYS_SETREGID, unix.SYS_SETRESUID, unix.SYS_SETRESGID)
	serve((*thread).setUmask, unix.SYS_UMASK)
}

func serveDescriptors() {
	serve((*thread).close, unix.SYS_CLOSE)
	serve((*thread).closeRange, unix.SYS_CLOSE_RANGE)
	serve((*thread).dup, unix.SYS_DUP, unix.SYS_DUP2, unix.SYS_DUP3)
	serve((*thread).fcntl, unix.SYS_FCNTL)
	serve((*thread).ioctl, unix.SYS_IOCTL)
	serve((*thread).receive, unix.SYS_READ, unix.SYS_READV, unix.SYS_PREAD64, unix.SYS_PREADV, unix.SYS_PREADV2, unix.SYS_RECVFROM, unix.SYS_RECVMSG)
	serve((*thread).transmit, unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_PWRITE64, unix.SYS_PWRITEV, unix.SYS_PWRITEV2, unix.SYS_SENDTO, unix.SYS_SENDMSG)
	serve((*thread).pollCall, unix.SYS_POLL, unix.SYS_PPOLL)
	serve((*thread).selectCall, unix.SYS_SELECT, unix.SYS_PSELECT6)
	serve((*thread).epollCreate, unix.SYS_EPOLL_CREATE, unix.SYS_EPOLL_CREATE1)
	serve((*thread).epollControl, unix.SYS_EPOLL_CTL)
	serve((*thread).pipe, unix.SYS_PIPE, unix.SYS_PIPE2)
	serve((*thread).eventfd, unix.SYS_EVENTFD, unix.SYS_EVENTFD2)
	serve((*thread).timerfdCreate, unix.SYS_TIMERFD_CREATE)
	serve((*thread).timerfdSettime, unix.SYS_TIMERFD_SETTIME)
	serve((*thread).socket, unix.SYS_SOCKET)
	serve((*thread).socketpair, unix.SYS_SOCKETPAIR)
	serve(onSocket((*thread).bind), unix.SYS_BIND)
	serve(onSocket((*thread).listen), unix.SYS_LISTEN)
	serve(onSocket((*thread).connect), unix.SYS_CONNECT)
	serve(onSocket((*thread).accept), unix.SYS_ACCEPT, unix.SYS_ACCEPT4)
	serve(onSocket((*thread).shutdown), unix.SYS_SHUTDOWN)
	serve(onSocket((*thread).socketName), unix.SYS_GETSOCKNAME, unix.SYS_GETPEERNAME)
	serve(onSocket((*thread).getsockopt), unix.SYS_GETSOCKOPT)
	serve(onSocket((*thread).setsockopt), unix.SYS_SETSOCKOPT)
}

func serveFiles() {
	serve((*thread).open, unix.SYS_OPEN, unix.SYS_OPENAT, unix.SYS_CREAT)
	serve((*thread).stat, unix.SYS_STAT, unix.SYS_LSTAT, unix.SYS_FSTAT, unix.SYS_NEWFSTATAT)
	serve((*thread).statfs, unix.SYS_STATFS, unix.SYS_FSTATFS)
	serve((*thread).setTimes, unix.SYS_UTIME, unix.SYS_UTIMES, unix.SYS_UTIMENSAT)
	serve((*thread).flock, unix.SYS_FLOCK)
	serve((*thread).mkdir, unix.SYS_MKDIR, unix.SYS_MKDIRAT)
	serve((*thread).unlink, unix.SYS_UNLINK, unix.SYS_UNLINKAT, unix.SYS_RMDIR)
	serve((*thread).rename, unix.SYS_RENAME, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2)
	serve((*thread).link, unix.SYS_LINK, unix.SYS_LINKAT)
	serve((*thread).symlink, unix.SYS_SYMLINK, unix.SYS_SYMLINKAT)
	serve((*thread).truncate, unix.SYS_TRUNCATE)
	serve((*thread).ftruncate, unix.SYS_FTRUNCATE)
	serve((*thread).fallocate, unix.SYS_FALLOCATE)
	serve((*thread).fsync, unix.SYS_FSYNC, unix.SYS_FDATASYNC)
	serve((*thread).msync, unix.SYS_MSYNC)
	serve((*thread).syncAll, unix.SYS_SYNC, unix.SYS_SYNCFS)
}

// serveTrivially adds the calls that have no effect, and those that programs can do without, since
// older kernels and containers lack them too.
func serveTrivially() {
	constant := func(result int64) func(*thread) int64 { return func(*thread) int64 { return result } }
	refused := func(errno unix.Errno) func(*thread) int64 {
		return func(t *thread) int64 { return t.refuse(callName(t.nr), errno) }
	}
	const usualPriority = 20
	serve(constant(usualPriority), unix.SYS_GETPRIORITY)
	serve(constant(0), unix.SYS_SETPRIORITY, unix.SYS_SCHED_SETAFFINITY, unix.SYS_SCHED_SETSCHEDULER, unix.SYS_SCHED_SETPARAM,
		unix.SYS_IOPRIO_SET, unix.SYS_IOPRIO_GET, unix.SYS_MLOCK, unix.SYS_MLOCK2, unix.SYS_MUNLOCK, unix.SYS_MLOCKALL, unix.SYS_MUNLOCKALL,
		unix.SYS_CHOWN, unix.SYS_FCHOWN, unix.SYS_LCHOWN, unix.SYS_FCHOWNAT, unix.SYS_GETGROUPS, unix.SYS_SETGROUPS,
		unix.SYS_SETFSUID, unix.SYS_SETFSGID, unix.SYS_CAPSET)
	serve(constant(failure(unix.ENOSYS)), unix.SYS_CLONE3, unix.SYS_RSEQ, unix.SYS_STATX, unix.SYS_OPENAT2, unix.SYS_FCHMODAT2,
		unix.SYS_PIDFD_OPEN, unix.SYS_PIDFD_SEND_SIGNAL, unix.SYS_COPY_FILE_RANGE, unix.SYS_SENDMMSG, unix.SYS_RECVMMSG,
		unix.SYS_GET_MEMPOLICY, unix.SYS_SET_MEMPOLICY, unix.SYS_MBIND, unix.SYS_SCHED_GETATTR, unix.SYS_SCHED_SETATTR,
		unix.SYS_PKEY_ALLOC, unix.SYS_KEYCTL, unix.SYS_NAME_TO_HANDLE_AT, unix.SYS_MAP_SHADOW_STACK, unix.SYS_MSEAL)
	serve(constant(failure(unix.EINVAL)), unix.SYS_SENDFILE, unix.SYS_SPLICE, unix.SYS_TEE)
	serve(constant(failure(unix.ENOTSUP)), unix.SYS_GETXATTR, unix.SYS_LGETXATTR, unix.SYS_FGETXATTR, unix.SYS_SETXATTR, unix.SYS_LSETXATTR,
		unix.SYS_FSETXATTR, unix.SYS_LISTXATTR, unix.SYS_LLISTXATTR, unix.SYS_FLISTXATTR, unix.SYS_REMOVEXATTR, unix.SYS_LREMOVEXATTR, unix.SYS_FREMOVEXATTR)
	serve(refused(unix.ENOSYS), unix.SYS_IO_SETUP, unix.SYS_IO_URING_SETUP, unix.SYS_INOTIFY_INIT, unix.SYS_INOTIFY_INIT1,
		unix.SYS_TIMER_CREATE, unix.SYS_PERF_EVENT_OPEN, unix.SYS_USERFAULTFD, unix.SYS_SECCOMP, unix.SYS_ADJTIMEX, unix.SYS_CLOCK_ADJTIME)
	serve(refused(unix.EPERM), unix.SYS_PTRACE, unix.SYS_UNSHARE, unix.SYS_SETNS, unix.SYS_MOUNT, unix.SYS_CHROOT, unix.SYS_BPF,
		unix.SYS_PROCESS_VM_READV, unix.SYS_PROCESS_VM_WRITEV, unix.SYS_MKNOD, unix.SYS_MKNODAT, unix.SYS_PERSONALITY)
}

// refuse fails an optional call, and notes that for the error of a node that does not start.
func (t *thread) refuse(what string, errno unix.Errno) int64 {
	if what = fmt.Sprintf("%s (%s)", what, t.process.program); !t.machine.Harness && !slices.Contains(t.world.refused, what) {
		t.world.refused = append(t.world.refused, what)
	}
	return failure(errno)
}

// unsupported ends the run, since an error might make the store fail through no fault of its own.
func (t *thread) unsupported() int64 { return t.giveUp("the system call " + callName(t.nr)) }

func (t *thread) giveUp(what string) int64 {
	t.world.Fail(fmt.Errorf("%s uses %s, which is not simulated; configure it to do without that, or use `rift run`", t, what))
	return failure(unix.ENOSYS)
}

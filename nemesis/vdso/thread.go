//go:build linux && (amd64 || arm64)

package vdso

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// thread is a thread that ptrace has seized.
type thread struct {
	tid     int
	first   bool // whether it is the first thread of its process
	stopped bool
	ended   bool
	reaped  bool    // whether its end was collected, so that the kernel has forgotten it
	signal  siginfo // its pending signal when it was stopped; zero: none
}

// siginfo is the kernel's description of a signal.
type siginfo struct {
	number, errno, code int32
	_                   [29]int32
}

// poll checks whether a thread has stopped or ended.
//
// It does not use a wait call. Any thread of this program can receive the reports of all traced
// threads. So a goroutine that waits for the end of a child might get the report instead.
func (t *thread) poll(pid int) error {
	var info siginfo
	switch err := ptrace(unix.PTRACE_GETSIGINFO, t.tid, 0, uintptr(unsafe.Pointer(&info))); err {
	case nil:
		t.stopped, t.signal = true, info
		if info.code>>8 == unix.PTRACE_EVENT_STOP {
			t.signal = siginfo{} // caused by this program, or a stop of the whole process
		}
	case unix.ESRCH: // it has not stopped, or has ended
		t.stopped = false
		t.ended = hasEnded(pid, t.tid)
		t.reaped = t.ended && !t.first && reap(t.tid)
	default:
		return fmt.Errorf("ask thread %d for its signal: %w", t.tid, err)
	}
	return nil
}

// reap reaps an ended thread, which only its tracer can do. It must not be the first thread of its
// process, which the process's parent reaps. reap returns false if there was nothing to do.
func reap(tid int) bool {
	var info unix.Siginfo
	err := unix.Waitid(unix.P_PID, tid, &info, unix.WEXITED|unix.WALL|unix.WNOHANG, nil)
	return err == nil && info.Signo != 0
}

// hasEnded reports whether a thread has ended.
func hasEnded(pid, tid int) bool {
	return strings.Contains("ZX?", threadState(pid, tid))
}

// registers returns the registers of a stopped thread.
func (t *thread) registers() (unix.PtraceRegs, error) {
	var regs unix.PtraceRegs
	if err := unix.PtraceGetRegs(t.tid, &regs); err != nil {
		return regs, fmt.Errorf("read the registers of thread %d: %w", t.tid, gone(err))
	}
	return regs, nil
}

func (t *thread) setRegisters(regs unix.PtraceRegs) error {
	if err := unix.PtraceSetRegs(t.tid, &regs); err != nil {
		return fmt.Errorf("set the registers of thread %d: %w", t.tid, gone(err))
	}
	return nil
}

// threadState returns the letter for a thread's state in proc(5), or "?" if the thread does not
// exist.
func threadState(pid, tid int) string {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/stat", pid, tid))
	if at := bytes.LastIndexByte(stat, ')'); err == nil && at+2 < len(stat) {
		return string(stat[at+2])
	}
	return "?"
}

// onOwnThread runs do on a locked operating-system thread. If do returns false, the thread is
// ended, so that the kernel releases everything that it traced. Otherwise it is kept, since its end
// would kill children that it started with a parent-death signal. The first thread of a process
// cannot be ended, so do never runs there.
func onOwnThread(do func() (clean bool)) {
	runtime.LockOSThread()
	if unix.Gettid() == unix.Getpid() {
		elsewhere := make(chan struct{})
		go func() {
			defer close(elsewhere)
			onOwnThread(do)
		}()
		<-elsewhere
		runtime.UnlockOSThread()
		return
	}
	if do() {
		runtime.UnlockOSThread()
	}
}

// pause waits between polls, longer after each try. Polling is necessary, since no wait call
// supports several threads and a deadline. pause blocks the operating-system thread. time.Sleep
// does not, but it is slow to resume a goroutine that is locked to a thread.
func pause(try int) {
	if try > 50 {
		d := unix.NsecToTimespec(int64(min(time.Duration(try)*time.Microsecond, time.Millisecond)))
		unix.Nanosleep(&d, nil)
	}
}

// ptrace makes requests for which package unix has no function.
func ptrace(request, tid int, address, data uintptr) error {
	if _, _, errno := unix.Syscall6(unix.SYS_PTRACE, uintptr(request), uintptr(tid), address, data, 0, 0); errno != 0 {
		return errno
	}
	return nil
}
